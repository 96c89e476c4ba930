package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// keptPrefix is the prefix of the keys of kept writes, which sort after the rows of every PG in bucketRows. Because
// they reuse that bucket, upgrading the store's format does not have to change the index. The keys contain no PG id, so
// kept writes follow their objects in a split.
//
//	prefix · object · version        → see keptWrite.encode
//	prefix · object · version · key  → the stored value of a replaced omap entry; empty if the key was new
var keptPrefix = []byte{0xff, 'k'}

// keptWrite holds the object state that a transaction with store.Txn.Keep replaced, so that Undo can restore it.
type keptWrite struct {
	store.KeptWrite
	row     []byte // its key in bucketRows
	corrupt bool   // the row is corrupt or missing, so the fields below are unknown

	existed bool    // the object existed before the write
	record  *record // the object's earlier record; nil if there was none, or if it was corrupt
	// The earlier content of the block groups that the write changed. Group 0 points into record.
	groups  map[uint32]*blockGroup
	entries uint64 // number of saved omap entries

	// exists and version describe the object just after the write. If Undo finds a different state, a newer kept write
	// was lost.
	exists  bool
	version store.Version
}

func keptKey(w store.KeptWrite) []byte {
	return appendVersionKey(appendObject(slices.Clip(keptPrefix), w.Key), w.Version)
}

// keptRange returns the bounds of the keys of a PG's kept writes.
func keptRange(span store.Span) (from, to []byte) {
	first, end := span.Bounds()
	return slices.Concat(keptPrefix, objectBound(first)), slices.Concat(keptPrefix, objectBound(end))
}

func (w *keptWrite) setRecord(r record) {
	w.record = &r
	w.groups = map[uint32]*blockGroup{0: &w.record.blocks}
}

// numbers returns the numbers of the saved groups in ascending order.
func (w *keptWrite) numbers() []uint32 { return slices.Sorted(maps.Keys(w.groups)) }

// Flags in the first field of an encoded kept write.
const (
	keptExisted = 1 << iota
	keptExists
)

// encode returns the row that describes the kept write.
func (w *keptWrite) encode() row {
	b := []byte{0}
	if w.existed {
		b[0] |= keptExisted
	}
	if w.exists {
		b[0] |= keptExists
	}
	b = binary.AppendUvarint(appendVersion(b, w.version), w.entries)
	if w.record != nil {
		b = appendBytes(append(b, w.record.version()), w.record.encode(nil, 0))
		for _, n := range w.numbers()[1:] {
			b = appendBytes(binary.AppendUvarint(b, uint64(n)), w.groups[n].encode(nil))
		}
	}
	return row{bucketRows[0], w.row, sealed(bucketRows, w.row, b)}
}

func (w *keptWrite) decode(value []byte) error {
	payload, err := unsealed(bucketRows, w.row, value)
	if err != nil {
		return err
	}
	s := scanner{rest: payload}
	flags := s.uint()
	w.existed, w.exists = flags&keptExisted != 0, flags&keptExists != 0
	w.version, w.entries = s.version(), s.uint()
	if len(s.rest) > 0 {
		r, err := decodeRecord(byte(s.uint()), s.bytes())
		if err != nil {
			return err
		}
		r.attrs = r.copyAttrs()
		w.setRecord(r)
	}
	for len(s.rest) > 0 && !s.failed {
		g := new(blockGroup)
		w.groups[uint32(s.uint())] = g
		if err := g.decode(s.bytes()); err != nil {
			return err
		}
	}
	return s.end()
}

// readKept reads the kept writes with keys in [from, to), ordered by object. It also returns the malformed keys.
func readKept(v *view, from, to []byte) (kept []*keptWrite, malformed [][]byte, err error) {
	c := v.cursor(bucketRows).until(to)
	for k, value := c.seek(from); k != nil; {
		object, rest, err := splitObject(bytes.TrimPrefix(k, keptPrefix))
		version, versionErr := parseVersion(rest[:min(len(rest), versionBytes)])
		if err != nil || versionErr != nil || !bytes.HasPrefix(k, keptPrefix) {
			malformed = append(malformed, bytes.Clone(k))
			k, value = c.next()
			continue
		}
		id := store.KeptWrite{Version: version, Key: object}
		w := &keptWrite{KeptWrite: id, row: keptKey(id)}
		if len(rest) > versionBytes || w.decode(value) != nil {
			w = &keptWrite{KeptWrite: id, row: w.row, corrupt: true}
		}
		kept = append(kept, w)
		k, value = c.seek(after(w.row))
	}
	return kept, malformed, c.err()
}

var errSavedOmap = errors.New("its omap entries are corrupt or missing")

// savedOmap returns the rows that restore the object's omap, or errSavedOmap.
func (w *keptWrite) savedOmap(v *view) (rows []row, err error) {
	object := objectKey(w.Key)
	c := v.cursor(bucketRows).until(after(w.row))
	for k, value := c.seek(successor(w.row)); k != nil; k, value = c.next() {
		stored, err := unsealed(bucketRows, k, value)
		if err != nil {
			return nil, errSavedOmap
		}
		r := row{bucket: bucketOmap[0], key: slices.Concat(object, k[len(w.row):])}
		if len(stored) > 0 {
			r.value = bytes.Clone(stored)
		}
		rows = append(rows, r)
	}
	if c.err() == nil && uint64(len(rows)) != w.entries {
		return nil, errSavedOmap
	}
	return rows, c.err()
}

// Kept lists the kept writes of a PG, oldest first.
func (s *Store) Kept(id osdmap.PGID) (list []store.KeptWrite, err error) {
	err = s.views.look(func(r *reader) error {
		list = nil
		p, err := r.findPG(id)
		if err != nil {
			return err
		}
		from, to := keptRange(p.state.Span)
		kept, _, err := readKept(r.view, from, to)
		for _, w := range kept {
			list = append(list, w.KeptWrite)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list kept writes: %w", err)
	}
	slices.SortFunc(list, store.KeptWrite.Compare)
	return list, nil
}

// keptIndex holds a store's kept writes in memory, except for their omap entries. There are few, because PGs settle a
// write as soon as all replicas have it. The zero value is empty.
type keptIndex struct {
	byPG   map[osdmap.PGID][]*keptWrite // oldest first
	byHead map[store.Key][]*keptWrite   // the kept writes of an object and of its clones
}

func compareKept(a, b *keptWrite) int { return a.Compare(b.KeptWrite) }

func (x *keptIndex) add(pg osdmap.PGID, w *keptWrite) {
	if x.byPG == nil {
		x.byPG, x.byHead = make(map[osdmap.PGID][]*keptWrite), make(map[store.Key][]*keptWrite)
	}
	at, _ := slices.BinarySearchFunc(x.byPG[pg], w, compareKept)
	x.byPG[pg] = slices.Insert(x.byPG[pg], at, w)
	x.byHead[w.Key.Head()] = append(x.byHead[w.Key.Head()], w)
}

func (x *keptIndex) remove(pg osdmap.PGID, w *keptWrite) {
	removeKept(x.byPG, pg, w)
	removeKept(x.byHead, w.Key.Head(), w)
}

func removeKept[K comparable](lists map[K][]*keptWrite, key K, w *keptWrite) {
	at := slices.Index(lists[key], w)
	if lists[key] = slices.Delete(lists[key], at, at+1); len(lists[key]) == 0 {
		delete(lists, key)
	}
}

// of returns the kept writes of one object.
func (x *keptIndex) of(k store.Key) (kept []*keptWrite) {
	for _, w := range x.byHead[k.Head()] {
		if w.Key == k {
			kept = append(kept, w)
		}
	}
	return kept
}

// split moves the kept writes in a child PG's span from the parent to the child.
func (x *keptIndex) split(parent osdmap.PGID, child store.Span) {
	for _, w := range slices.Clone(x.byPG[parent]) {
		if child.Has(w.Key) {
			x.remove(parent, w)
			x.add(child.PG, w)
		}
	}
}

// all returns all kept writes, ordered by head.
func (x *keptIndex) all() (kept []*keptWrite) {
	for _, head := range slices.SortedFunc(maps.Keys(x.byHead), store.Key.Compare) {
		kept = append(kept, x.byHead[head]...)
	}
	return kept
}
