package disk

import (
	"bytes"

	"github.com/tidwall/btree"
)

// tableIterator is a position in a table.
type tableIterator = btree.IterG[row]

// row is a row that changed since the last checkpoint, so the index does not have it yet.
type row struct {
	bucket byte   // first and only letter of the bucket's name
	key    []byte // not changed any more, like value
	value  []byte // in its stored form; nil: the row was deleted
}

// rowOverhead is roughly how much memory a row uses apart from its key and value, in bytes.
const rowOverhead = 100

// bytes returns roughly how much memory the row uses.
func (r row) bytes() int { return len(r.key) + len(r.value) + rowOverhead }

// table contains rows, sorted by bucket and key. A copy takes no time, and the two then change
// independently. A copy that does not change can be read by any number of goroutines.
type table struct {
	tree *btree.BTreeG[row]
	size int // memory that the rows use, in bytes
}

// tableDegree is small because the first change after a copy copies the nodes above the row.
const tableDegree = 8

func newTable() *table {
	return &table{tree: btree.NewBTreeGOptions(isBefore, btree.Options{Degree: tableDegree, NoLocks: true})}
}

func isBefore(a, b row) bool {
	if a.bucket != b.bucket {
		return a.bucket < b.bucket
	}
	return bytes.Compare(a.key, b.key) < 0
}

func (t *table) copy() *table { return &table{t.tree.Copy(), t.size} }

func (t *table) set(r row) {
	before, replaced := t.tree.Set(r)
	if t.size += r.bytes(); replaced {
		t.size -= before.bytes()
	}
}

// get returns a row. A deleted one has no value.
func (t *table) get(bucket, key []byte) (row, bool) {
	return t.tree.Get(row{bucket: bucket[0], key: key})
}
