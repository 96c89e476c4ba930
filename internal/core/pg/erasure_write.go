package pg

import (
	"slices"

	"zeph/internal/core/erasure"
	"zeph/internal/text/units"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, the primary translates a planned write into different steps for each shard (23.4). Some
// writes must first read from the object. That read waits for earlier writes and locks the object against later ones,
// because parity that is computed from stale bytes would be wrong (23.5).

// erasureIO is the ioBackend of an erasure-coded pool.
type erasureIO struct {
	*writer
	gather shardReads
}

// encoding holds the data gathered so far to erasure-code a write. It is valid only for the object version in base.
type encoding struct {
	base     wire.PGVersion
	replaced [][]byte // see erasure.Code.Replaced; nil until the bytes are read
}

// encode sets w.shards, unless the changes are the same for all shards. If the write has to wait afterward, it is
// encoded again later, because its shards are not charged to the memory limit until it is ordered.
func (ws *erasureIO) encode(w *write) outcome {
	o, op, changes, data := w.obj, w.op, w.sub.Steps, w.bulk
	if op.encoding == nil || op.encoding.base != o.proj.version {
		op.encoding = &encoding{base: o.proj.version}
	}
	if !slices.ContainsFunc(changes, changesData) {
		return undecided
	}
	if op.encoding.replaced == nil {
		if ranges := ws.host.code().Replaced(o.proj.size, changes, data); len(ranges) > 0 {
			return ws.readReplaced(o, op, ranges)
		}
	}
	if ws.awaitTargets() || ws.awaitMemory() {
		return waiting
	}
	w.shards = ws.host.code().Encode(o.proj.size, changes, data, op.encoding.replaced, ws.host.buffer)
	for _, shard := range w.shards {
		if err := checkSize(w.key, w.sub.Key, shard.Steps, shard.Bulk); err != nil {
			return ws.queue.failOp(w.op, err)
		}
	}
	return undecided
}

func changesData(s wire.Step) bool {
	return s.Op == wire.StepWrite || s.Op == wire.StepWriteFull || s.Op == wire.StepZero || s.Op == wire.StepTruncate
}

// buffer returns n bytes with undefined contents, which can be recycled later.
func (h *host) buffer(n int) []byte {
	if h.cfg.Buffer != nil {
		return h.cfg.Buffer(n)
	}
	return make([]byte, n)
}

// readReplaced reads the old bytes that a write overwrites in partially modified stripes, and then retries the write.
func (ws *erasureIO) readReplaced(o *object, op *operation, ranges []erasure.Range) outcome {
	sum := uint64(0)
	for _, r := range ranges {
		sum += r.Len()
	}
	if sum > store.MaxWrite {
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the steps change %s in partial stripes, the limit is %s",
			units.SizeText(sum), units.SizeText(store.MaxWrite)))
	}
	if o.writers > 0 {
		return waiting
	}
	o.readers++
	enc := op.encoding
	ws.gather.readRanges(shardedObject{o.key, o.proj.version, o.proj.size}, ranges, func(got *gathered) {
		if got.outcome == gatherComplete {
			for i, r := range ranges {
				enc.replaced = append(enc.replaced, make([]byte, r.Len()))
				got.objects[i].Read(enc.replaced[i], r)
			}
		} else {
			o.known = false
		}
		got.release()
		o.readers--
		ws.queue.run(o)
	})
	return waiting
}

// omapLimit keeps a write small enough to be undone.
func (*erasureIO) omapLimit(k store.Key) (omapSize, string) {
	return omapSize{store.MaxShardOmapRows(k), store.MaxShardOmap},
		" in an erasure-coded pool, where long names lower the number of entries; use a replicated pool"
}

// finalize lets a write settle the earlier ones that all acting OSDs have stored, and replaces its steps and payload
// with those for the primary's own shard. The client's payload has been copied into the shards, so it is released.
func (ws *erasureIO) finalize(w *write) {
	w.sub.Settled = ws.mayBeSettled()
	if w.shards == nil {
		return
	}
	own := w.shards[ws.own.info.Shard-1]
	w.sub.Steps, w.bulk = own.Steps, own.Bulk
	ws.chargeShards(w)
	ws.host.recycle(w.op.bulk)
	w.op.bulk, w.op.encoding = nil, nil
}

// toleratesLack is false with only k members. The next peering then undoes the write along with all later ones, so
// those must not be acknowledged (23.21).
func (ws *erasureIO) toleratesLack() bool { return len(ws.iv.Acting) > ws.host.code().K }

// isPushable keeps a push from being decoded from shards that do not have the write yet.
func (ws *erasureIO) isPushable(w *write) bool {
	return ws.storedOnActing().Compare(w.sub.Version) >= 0
}
