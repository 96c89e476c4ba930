package disk

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/tidwall/btree"

	"zeph/internal/disk/boltmeta"
)

// A range tombstone deletes any number of adjacent rows for the cost of writing a single row. It hides the rows in
// every layer of a view, and later batches purge them incrementally (see purge.go).
//
// Tombstones never overlap, and never cover a live row: setting a row splits the tombstone around it. Tombstones
// therefore need no sequence numbers. Each is stored as an ordinary row, so it commits atomically with its transaction.
type tombstone struct {
	bucket   byte
	from, to []byte // to is exclusive
}

// tombstones is a view's set of range tombstones, indexed by bucket and end key.
type tombstones struct{ byEnd *btree.BTreeG[row] }

func newTombstones() tombstones {
	return tombstones{btree.NewBTreeGOptions(isBefore, btree.Options{Degree: 8, NoLocks: true})}
}

// copy returns a read-only snapshot. It is cheap, because the tree is copied on write.
func (ts tombstones) copy() tombstones {
	if ts.isEmpty() {
		return tombstones{}
	}
	return tombstones{ts.byEnd.Copy()}
}

func (ts tombstones) isEmpty() bool { return ts.byEnd == nil || ts.byEnd.Len() == 0 }

// from returns the first tombstone that ends at or after a key.
func (ts tombstones) from(bucket byte, key []byte) (t tombstone, ok bool) {
	if !ts.isEmpty() {
		ts.byEnd.Ascend(row{bucket: bucket, key: key}, func(r row) bool {
			t, ok = tombstone{r.bucket, r.value, r.key}, true
			return false
		})
	}
	return t, ok
}

// covering returns the tombstone that hides a key.
func (ts tombstones) covering(bucket byte, key []byte) (tombstone, bool) {
	t, ok := ts.from(bucket, key)
	if ok && bytes.Equal(t.to, key) {
		t, ok = ts.from(bucket, successor(key))
	}
	return t, ok && t.bucket == bucket && bytes.Compare(t.from, key) <= 0
}

// successor returns the smallest key after key.
func successor(key []byte) []byte { return append(slices.Clip(key), 0) }

// tombstonePrefix is the key prefix of tombstones, which are stored in the PG bucket and sort after every PG. They are
// stored there because release 0.2, which does not support tombstones, refuses to open a store with such a key in that
// bucket. In any other bucket, release 0.2 would ignore the tombstone and serve the deleted rows.
var tombstonePrefix = []byte{0xff, 't'}

// key returns the key under which the tombstone is stored. It is derived from the end of the range, so that purging,
// which advances the start of the range, only has to overwrite one row.
func (t tombstone) key() []byte { return slices.Concat(tombstonePrefix, []byte{t.bucket}, t.to) }

// loadTombstones reads all tombstones. A corrupt one is an error, because deleted rows would reappear without it.
func loadTombstones(v *view) (tombstones, error) {
	ts, c := newTombstones(), v.cursor(bucketPGs)
	for k, value := c.seek(tombstonePrefix); k != nil; k, value = c.next() {
		from, err := unsealed(bucketPGs, k, value)
		rest, ok := bytes.CutPrefix(k, tombstonePrefix)
		if err != nil || !ok || len(rest) < 2 {
			return ts, fmt.Errorf("%w: range tombstone %x is corrupt; %s", boltmeta.ErrDamaged, k, replaceAdvice)
		}
		ts.byEnd.Set(row{rest[0], bytes.Clone(rest[1:]), bytes.Clone(from)})
	}
	return ts, c.err()
}

// pgCursor returns a cursor over the PG records.
func (v *view) pgCursor() *cursor { return v.cursor(bucketPGs).until(tombstonePrefix) }

func (b *batch) setTombstone(t tombstone) {
	b.view.tombstones.byEnd.Set(row{t.bucket, t.to, t.from})
	key := t.key()
	b.set(bucketPGs, key, t.from)
}

func (b *batch) dropTombstone(t tombstone) {
	b.view.tombstones.byEnd.Delete(row{bucket: t.bucket, key: t.to})
	b.delete(bucketPGs, t.key())
}

// cover adds a tombstone, merging it with any overlapping or adjacent tombstones.
func (b *batch) cover(t tombstone) {
	for {
		old, ok := b.view.tombstones.from(t.bucket, t.from)
		if !ok || old.bucket != t.bucket || bytes.Compare(old.from, t.to) > 0 {
			break
		}
		b.dropTombstone(old)
		if bytes.Compare(old.from, t.from) < 0 {
			t.from = old.from
		}
		if bytes.Compare(old.to, t.to) > 0 {
			t.to = old.to
		}
	}
	b.setTombstone(t)
}

// uncover splits the tombstone, if any, that covers a row which is about to be set.
func (b *batch) uncover(r row) {
	t, ok := b.view.tombstones.covering(r.bucket, r.key)
	if !ok {
		return
	}
	b.shorten(t, successor(r.key))
	if b.view.mayStore([]byte{t.bucket}, t.from, r.key) {
		b.setTombstone(tombstone{t.bucket, t.from, r.key})
	}
}

// shorten moves the start of a tombstone forward.
func (b *batch) shorten(t tombstone, from []byte) {
	if t.from = from; bytes.Compare(t.from, t.to) < 0 {
		b.setTombstone(t)
	} else {
		b.dropTombstone(t)
	}
}
