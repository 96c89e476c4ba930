package pg

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// This file has the script commands for erasure-coded pools.

// expand decodes the run-length notation used in scripts: "a*3,b*2" is "aaabb", and "a*2K" is "a" repeated 2,048 times.
func expand(text string) (data []byte) {
	if !strings.Contains(text, "*") {
		return []byte(text)
	}
	for run := range strings.SplitSeq(text, ",") {
		what, count, _ := strings.Cut(run, "*")
		data = append(data, strings.Repeat(what, int(number(count)))...)
	}
	return data
}

// number parses a size or offset, such as 100 or 4K.
func number(text string) uint64 {
	digits, kilo := strings.CutSuffix(text, "K")
	n, _ := strconv.ParseUint(digits, 10, 64)
	return n << (10 * btoi(kilo))
}

// runsOf is the inverse of expand. It shows zeros as 0.
func runsOf(data []byte) string {
	var runs []string
	for len(data) > 0 {
		if len(runs) == 12 {
			return strings.Join(runs, ",") + ",…"
		}
		n := len(data) - len(bytes.TrimLeft(data, string(data[:1])))
		what, count := string(data[:1]), fmt.Sprint(n)
		switch {
		case data[0] == 0:
			what = "0"
		case data[0] < '!' || data[0] > '~':
			what, n = "?", max(1, n)
		}
		if n%1024 == 0 {
			count = fmt.Sprint(n/1024, "K")
		}
		runs, data = append(runs, what+"*"+count), data[n:]
	}
	return strings.Join(runs, ",")
}

// fillPartial builds the request for a command that changes or reads part of an object.
func (op *clientOp) fillPartial(name string, target wire.Target, args []string) bool {
	op.bulk = nil
	var steps []wire.Step
	switch name {
	case "writeat":
		for pair := range slices.Chunk(args[1:], 2) {
			data := expand(pair[1])
			steps = append(steps, wire.Step{Op: wire.StepWrite, Offset: number(pair[0]), Length: uint64(len(data))})
			op.bulk = append(op.bulk, data...)
		}
	case "truncate":
		steps = []wire.Step{{Op: wire.StepTruncate, Offset: number(args[1])}}
	case "zero":
		steps = []wire.Step{{Op: wire.StepZero, Offset: number(args[1]), Length: number(args[2])}}
	case "bigkeys":
		for i := range number(args[1]) {
			key := fmt.Sprintf("%05d", i)
			steps = append(steps, wire.Step{Op: wire.StepSetOmap, Name: key, Length: store.MaxRowValue - 5})
		}
		op.bulk = make([]byte, len(steps)*(store.MaxRowValue-5))
	case "readat":
		steps = []wire.Step{{Op: wire.StepRead, Offset: number(args[1]), Length: number(args[2])}}
		op.read = &wire.Read{Target: target, Steps: steps}
		return true
	default:
		return false
	}
	op.write = &wire.Write{Target: target, Steps: steps}
	return true
}

func (w *world) isErasure() bool { return w.k > 0 }

// showShards prints the shard number, objects and kept writes of every OSD that has the PG, even if it is not running.
func (w *world) showShards() {
	for _, o := range w.osds {
		img := ReadImage(o.store, thePG)
		if img.Err != nil {
			continue
		}
		line := fmt.Sprintf("osd.%d has shard %d:", o.id, img.Info.Shard)
		for _, it := range w.objectsOn(o) {
			line += fmt.Sprintf(" %s %v", it.Key.Name, it.Info.Version)
			if it.Info.Shard != img.Info.Shard {
				line += fmt.Sprintf(" (shard %d)", it.Info.Shard)
			}
		}
		kept, _ := o.store.Kept(thePG)
		for i, k := range kept {
			line += []string{", can undo ", " and "}[min(i, 1)] + k.Version.String()
		}
		w.printf("%s", line)
	}
}

func (w *world) objectsOn(o *testOSD) []store.Item {
	from, to := store.SpanOf(thePG, w.pgNum()).Bounds()
	items, _, err := o.store.List(from, to, 0)
	if err != nil {
		w.t.Fatal(err)
	}
	return items
}

// decode returns an object's data, decoded from the shards on the first k acting OSDs. It also checks that every acting
// OSD's shard is consistent with that data.
func (w *world) decode(acting []osdmap.OSDID, k store.Key) ([]byte, error) {
	pool, _ := w.newest().Pool(1)
	object := erasure.Object{Code: erasure.Code{K: w.k, M: int(pool.Size) - w.k}}
	for _, id := range acting {
		data, info, err := w.osds[id].store.Read(nil, k, 0, store.MaxWrite)
		if err != nil || info.Shard != w.osds[id].pg.own.info.Shard {
			return nil, fmt.Errorf("osd.%d has shard %d of %s: %v", id, info.Shard, k.Name, err)
		}
		object.Size = info.Size
		piece := erasure.Piece{Shard: int(info.Shard), Range: erasure.Range{To: info.Size}, Data: data}
		object.Pieces = append(object.Pieces, piece)
	}
	all, data := object.Pieces, make([]byte, object.Size)
	object.Pieces = all[:w.k]
	object.Read(data, erasure.Range{To: object.Size})
	for i, p := range all {
		want := make([]byte, object.Size)
		object.ReadShard(want, p.Shard, erasure.Range{To: object.Length(p.Shard, object.Size)})
		if !bytes.Equal(want, p.Data) {
			return nil, fmt.Errorf("osd.%d: shard %d of %s does not match", acting[i], p.Shard, k.Name)
		}
	}
	return data, nil
}

// lie changes a byte of a shard without invalidating its checksums.
func (w *world) lie(o *testOSD, k store.Key) {
	var t store.Txn
	t.Xor(k, 0, []byte{1})
	if err := o.store.Submit(&t, func(error) {}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) pgNum() uint32 {
	pool, _ := w.newest().Pool(1)
	return max(1, pool.PGNum)
}
