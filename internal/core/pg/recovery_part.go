package pg

import (
	"bytes"
	"cmp"
	"errors"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// partRead is the result of reading one part of an object from a store.
type partRead struct {
	absent    bool           // the store does not have the object at the needed version
	corrupt   bool           // the entire part is corrupt
	exists    bool           // if absent: the store has another version, or a copy without one
	have      wire.PGVersion // if exists: that version
	truncated bool           // the part was cut short by corruption
	data      []byte
	attrs     []wire.Pair
	rows      []wire.Pair
	offset    uint64 // offset of data within the object
	next      part   // position of the next part
	last      bool   // this is the object's last part
	size      uint64 // size of the whole object
	modified  osdmap.UnixMilli
}

// partReader returns a function that reads a part of an object, of the given size or else the default one.
func (h *host) partReader(k store.Key, need wire.PGVersion, at part, size int) func(store.Reader) any {
	pool, max := h.poolType, cmp.Or(size, h.settings.PushBytes)
	return func(r store.Reader) any { return pool.readPart(r, k, need, at, max) }
}

// readPart reads one part of an object. The first part carries the attributes; data comes next, and the omap last. It
// does I/O, so it runs outside the state machine.
//
// A part ends just before any corruption, and always on a block boundary. As a result, replicas that are corrupt in
// different places can be combined into an intact object.
func readPart(r store.Reader, k store.Key, need wire.PGVersion, at part, max int) *partRead {
	got := &partRead{offset: at.offset, next: part{at.number + 1, at.offset, at.row}}
	var info store.Info
	var err error
	if at.number == 0 {
		var attrs []store.Attr
		attrs, info, err = r.Attrs(k)
		for _, a := range attrs {
			got.attrs = append(got.attrs, wire.Pair{Name: a.Name, Value: a.Value})
		}
		got.check(info, err, need)
		if got.absent || got.corrupt {
			return got
		}
	}
	first := at.number == 0
	got.data, info, err = readData(r, k, at.offset, wholeBlocks(at.offset, max))
	if err != nil && first && isCorrupt(err) {
		got.truncated = true // only the attributes are intact
		return got
	}
	got.check(info, err, need)
	if got.absent || got.corrupt {
		return got
	}
	got.next.offset += uint64(len(got.data))
	if got.next.offset < info.Size {
		got.truncated = got.next.offset < at.offset+wholeBlocks(at.offset, max)
		return got
	}
	if got.last = info.OmapRows == 0; got.last {
		return got
	}
	rows, more, err := readRows(r, k, at.row)
	switch {
	case err == nil:
	case len(got.data) > 0 || first:
		got.truncated = true // everything except the omap is intact
		return got
	default:
		got.corrupt = true // treat any error as corruption; if the store has failed, the OSD exits anyway
		return got
	}
	got.addRows(rows, more)
	return got
}

// addRows adds a page of the omap to the part. The part is the last one unless more entries follow.
func (g *partRead) addRows(rows []store.Row, more bool) {
	for _, row := range rows {
		g.rows = append(g.rows, wire.Pair{Name: row.Key, Value: row.Value})
		g.next.row = store.AfterRow(row.Key)
	}
	g.last = !more
}

// check interprets the result of a store read. It sets g.absent or g.corrupt if the needed version could not be read,
// and records the object's size otherwise.
func (g *partRead) check(info store.Info, err error, need wire.PGVersion) {
	isOtherVersion := err == nil && wire.PGVersion(info.Version) != need
	switch {
	case errors.Is(err, store.ErrNotFound) || isOtherVersion:
		*g = partRead{absent: true, exists: err == nil, have: wire.PGVersion(info.Version)}
	case err != nil:
		*g = partRead{corrupt: true} // treat any error as corruption; if the store has failed, the OSD exits anyway
	default:
		g.size, g.modified = info.Size, info.Modified
	}
}

func isCorrupt(err error) bool {
	var corruption *store.CorruptError
	return errors.As(err, &corruption)
}

// wholeBlocks returns a length close to max such that a read from off ends on a block boundary.
func wholeBlocks(off uint64, max int) uint64 {
	end := (off + uint64(max)) / store.BlockSize * store.BlockSize
	if end <= off {
		end = off/store.BlockSize*store.BlockSize + store.BlockSize
	}
	return end - off
}

// readData reads object data up to the first corrupt block. If the returned buffer is sent in a message, the runtime
// may recycle it afterwards.
func readData(r store.Reader, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	data, info, err := store.ReadOnce(r, nil, k, off, n)
	var corruption *store.CorruptError
	if errors.As(err, &corruption) && corruption.Part == store.PartData && corruption.Off > off {
		return store.ReadOnce(r, nil, k, off, corruption.Off-off)
	}
	return data, info, err
}

// readRows reads a page of omap entries, up to the first corrupt one.
func readRows(r store.Reader, k store.Key, from string) ([]store.Row, bool, error) {
	rows, more, err := r.Omap(k, from, "", 0)
	if corruption, ok := errors.AsType[*store.CorruptError](err); !ok || corruption.Unlocated {
		return rows, more, err
	}
	for rows = nil; len(rows) < fewRows; {
		one, more, err := r.Omap(k, from, "", 1)
		if err != nil && len(rows) == 0 {
			return nil, false, err
		}
		if err != nil {
			break
		}
		rows = append(rows, one...)
		if !more {
			return rows, false, nil
		}
		from = store.AfterRow(one[0].Key)
	}
	return rows, true, nil
}

// fewRows limits how many omap entries readRows reads one at a time when a page contains a corrupt entry.
const fewRows = 64

// fill copies the part into a push message, except for its data.
func (g *partRead) fill(p *wire.PGPush) {
	p.Offset, p.Attrs, p.Rows, p.Last = g.offset, g.attrs, g.rows, g.last
	p.Size, p.Modified, p.NextRow = g.size, g.modified, g.next.row
	p.Absent, p.Damaged, p.Have = g.absent, g.corrupt, g.have
}

// addPart adds a part's writes to a transaction. The first part replaces what is stored under k.
func addPart(t *store.Txn, k store.Key, p *wire.PGPush, bulk []byte, shard uint8) {
	if p.Part == 0 {
		t.Remove(k)
		t.Touch(k)
		addAttrs(t, k, p.Attrs)
	}
	end := addData(t, k, p.Offset, bulk)
	if len(p.Rows) > 0 {
		t.SetOmap(k, rowsOf(p.Rows)...)
	}
	if !p.Last {
		return
	}
	if end < p.Size {
		t.Truncate(k, p.Size)
	}
	t.SetShardVersion(k, store.Version(p.Version), p.Modified, shard)
}

// addAttrs sets the attributes of a new object. Setting a few of them individually saves an allocation.
func addAttrs(t *store.Txn, k store.Key, attrs []wire.Pair) {
	if len(attrs) > bundledAttrs {
		t.SetAttrs(k, rowsOf(attrs)...)
		return
	}
	for _, a := range attrs {
		t.SetAttr(k, a.Name, a.Value)
	}
}

func rowsOf(pairs []wire.Pair) []store.Row {
	rows := make([]store.Row, len(pairs))
	for i, p := range pairs {
		rows[i] = store.Row{Key: p.Name, Value: p.Value}
	}
	return rows
}

// zeroBlock is a block of zeros. It is never written to.
var zeroBlock [store.BlockSize]byte

// addData writes data to a new object, except for the blocks that are all zeros, so that holes stay holes (10.10). It
// returns the offset at which its last write ends, or 0 if there is none.
func addData(t *store.Txn, k store.Key, off uint64, data []byte) (end uint64) {
	start := 0 // of the bytes that have yet to be written
	flush := func(upto int) {
		if upto > start {
			t.Write(k, off+uint64(start), data[start:upto])
			end = off + uint64(upto)
		}
	}
	for at := 0; at < len(data); {
		next := min(len(data), at+int(wholeBlocks(off+uint64(at), 1)))
		switch {
		case bytes.Equal(data[at:next], zeroBlock[:next-at]):
			flush(at)
			start = next
		case next-start > store.MaxWrite:
			flush(at)
			start = at
		}
		at = next
	}
	flush(len(data))
	return end
}

// pairsLength returns the total length of the keys and values of omap entries.
func pairsLength(pairs []wire.Pair) (n uint64) {
	for _, p := range pairs {
		n += uint64(len(p.Name) + len(p.Value))
	}
	return n
}
