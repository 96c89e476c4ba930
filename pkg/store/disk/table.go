package disk

import (
	"bytes"

	"github.com/tidwall/btree"
)

// tableIterator is a position in a table.
type tableIterator = btree.IterG[row]

// row is a key-value pair that has changed since the last checkpoint and is not in the index yet.
type row struct {
	bucket byte   // the bucket's one-letter name
	key    []byte // key and value are immutable
	value  []byte // in its stored form; nil for a deletion
}

// rowOverhead is a row's approximate memory use in bytes, excluding its key and value.
const rowOverhead = 100

// bytes returns the row's approximate memory use.
func (r row) bytes() int { return len(r.key) + len(r.value) + rowOverhead }

// table holds rows sorted by bucket and key. Copies are cheap (copy-on-write) and independent. A copy that is not
// modified is safe for concurrent reads.
type table struct {
	tree *btree.BTreeG[row]
	size int // memory that the rows use, in bytes
}

// tableDegree is the B-tree's degree. It is small because the first change to a copied table has to clone every node on
// the path to the row.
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

// get returns a row. A deleted row has a nil value.
func (t *table) get(bucket, key []byte) (row, bool) {
	return t.tree.Get(row{bucket: bucket[0], key: key})
}
