package disk

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"
)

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

func isBefore(a, b row) bool {
	if a.bucket != b.bucket {
		return a.bucket < b.bucket
	}
	return bytes.Compare(a.key, b.key) < 0
}

// table holds rows sorted by bucket and key. One goroutine changes it, while others read its snapshots without locks.
//
// Nothing is ever removed from a table. A row keeps its earlier values, each stamped with the generation in which it
// was set, so a snapshot copies nothing: it just ignores later generations. A checkpoint replaces the whole table.
type table struct {
	*skipList
	generation uint64 // values from later generations are invisible
	size       int    // memory that the rows use, including their earlier values, in bytes
}

const (
	// skipLevels is enough for a million rows, since each level has a quarter as many nodes as the level below.
	skipLevels = 10
	hashChains = 1 << 16 // a full table has one or two rows per chain
	pathSlots  = 256     // remembered insertion points; an OSD has about 100 PGs
)

// skipList links a table's nodes in key order. It also links them in hash chains, because most accesses are lookups of
// a single key.
type skipList struct {
	head   node
	chains [hashChains]atomic.Pointer[node]

	paths [pathSlots]path // where recent rows were inserted; see pathTo

	nodes     slab[node]
	links     slab[atomic.Pointer[node]]
	revisions slab[revision]
}

// slab allocates values in bulk. This wastes no memory in a table, because all of a table's contents become garbage at
// the same time.
type slab[T any] []T

// slabBytes is the size of a slab's allocations.
const slabBytes = 16 << 10

// take returns n zero values.
func (s *slab[T]) take(n int) []T {
	if len(*s) < n {
		bulk := slabBytes / int(unsafe.Sizeof(*new(T)))
		if n > bulk/16 { // limits the space that is wasted at the end of an allocation
			return make([]T, n)
		}
		*s = make([]T, bulk)
	}
	taken := (*s)[:n:n]
	*s = (*s)[n:]
	return taken
}

// node is a key with all its values.
type node struct {
	bucket byte
	hash   uint32
	prefix prefix
	key    []byte
	newest atomic.Pointer[revision]
	chain  *node                  // next node in the same hash chain
	next   []atomic.Pointer[node] // next node on each level

	// These fields store the level 0 link and the row's first value inline, for cache locality.
	low   [1]atomic.Pointer[node] // backs next if the node has one level
	first revision
}

// revision is one value of a row. It is immutable.
type revision struct {
	value      []byte
	generation uint64
	older      *revision
}

func newTable() *table {
	return &table{skipList: &skipList{head: node{next: make([]atomic.Pointer[node], skipLevels)}}}
}

// snapshot returns a read-only table that later changes to t do not affect.
func (t *table) snapshot() *table {
	frozen := *t
	t.generation++
	return &frozen
}

func (t *table) isEmpty() bool { return t.size == 0 }

var tableSeed = maphash.MakeSeed()

// find returns the node for a key (nil if there is none) and the key's hash.
func (l *skipList) find(bucket byte, key []byte) (n *node, hash uint64) {
	hash = maphash.Bytes(tableSeed, key)
	n = l.chains[hash%hashChains].Load()
	for n != nil && (n.hash != uint32(hash) || n.bucket != bucket || !bytes.Equal(n.key, key)) {
		n = n.chain
	}
	return n, hash
}

// path holds, for each level, the last node that precedes a row, or the list's head if no node does.
type path [skipLevels]*node

// before searches for the path to a row.
func (l *skipList) before(r row) (p path) {
	p.descend(&l.head, skipLevels-1, r)
	return p
}

// descend updates the path to a row, from a level down. It starts at a node on that level which precedes the row.
func (p *path) descend(at *node, level int, r row) {
	limit, start := (*node)(nil), prefixOf(r.key)
	for ; level >= 0; level-- {
		next := at.next[level].Load()
		for next != nil && next != limit && next.isBefore(r, start) {
			at, next = next, next.next[level].Load()
		}
		p[level], limit = at, next
	}
}

// prefix is the start of a key, padded with zeros. It includes the object's hash, so comparing prefixes usually avoids
// the cache miss of reading a node's full key.
type prefix [2]uint64

func prefixOf(key []byte) prefix {
	var b [16]byte
	copy(b[:], key)
	return prefix{binary.BigEndian.Uint64(b[:]), binary.BigEndian.Uint64(b[8:])}
}

// isBefore reports whether the node sorts before a row whose key has the given prefix.
func (n *node) isBefore(r row, start prefix) bool {
	if n.bucket == r.bucket && n.prefix != start {
		return slices.Compare(n.prefix[:], start[:]) < 0
	}
	return isBefore(row{bucket: n.bucket, key: n.key}, r)
}

// pathTo returns the insertion path for a new row, valid for the given number of levels. A PG appends to its log and to
// its other rows in key order, so the search can usually resume from the path of its previous insertion.
func (l *skipList) pathTo(r row, levels int) *path {
	p := &l.paths[0]
	if (r.bucket == bucketLog[0] || r.bucket == bucketRows[0]) && len(r.key) >= pgKeyBytes {
		p = &l.paths[maphash.Bytes(tableSeed, r.key[:pgKeyBytes])%pathSlots]
	}
	start := prefixOf(r.key)
	if p[0] == nil || !p[0].isBefore(r, start) {
		*p = l.before(r)
		return p
	}
	level := levels - 1
	for ; level < skipLevels-1; level++ { // climb until the next node is past the row
		if next := p[level].next[level].Load(); next == nil || !next.isBefore(r, start) {
			break
		}
	}
	p.descend(p[level], level, r)
	return p
}

func (t *table) set(r row) {
	t.size += r.bytes()
	n, hash := t.find(r.bucket, r.key)
	if n != nil {
		newest := &t.revisions.take(1)[0]
		*newest = revision{r.value, t.generation, n.newest.Load()}
		n.newest.Store(newest)
		return
	}
	chain := &t.chains[hash%hashChains]
	n = &t.nodes.take(1)[0]
	n.bucket, n.hash, n.prefix, n.key, n.chain = r.bucket, uint32(hash), prefixOf(r.key), r.key, chain.Load()
	n.first = revision{value: r.value, generation: t.generation}
	n.newest.Store(&n.first)
	n.next = n.low[:]
	if levels := min(skipLevels, 1+bits.LeadingZeros64(hash)/2); levels > 1 {
		n.next = t.links.take(levels)
	}
	p := t.pathTo(r, len(n.next))
	for level := range n.next { // link the lowest level first, so that a reader can always descend from the node
		n.next[level].Store(p[level].next[level].Load())
		p[level].next[level].Store(n)
		p[level] = n
	}
	chain.Store(n)
}

// rowOf returns a node's row. It reports false if the row was first set after the snapshot was taken.
func (t *table) rowOf(n *node) (row, bool) {
	for r := n.newest.Load(); r != nil; r = r.older {
		if r.generation <= t.generation {
			return row{n.bucket, n.key, r.value}, true
		}
	}
	return row{}, false
}

// get returns a row. A deleted row has a nil value.
func (t *table) get(bucket, key []byte) (row, bool) {
	if n, _ := t.find(bucket[0], key); n != nil {
		return t.rowOf(n)
	}
	return row{}, false
}

// tableCursor is a position in a table.
type tableCursor struct {
	table *table
	at    *node // nil if there is no current row
	row   row
}

// seek returns a cursor at the first row at or after r.
func (t *table) seek(r row) tableCursor {
	c := tableCursor{table: t, at: t.before(r)[0]}
	c.next() // Nodes inserted since the search are invisible to this snapshot, so the cursor cannot land before r.
	return c
}

// seekBefore returns a cursor at the last row before r.
func (t *table) seekBefore(r row) tableCursor {
	for n := t.before(r)[0]; n != &t.head; n = t.before(row{bucket: n.bucket, key: n.key})[0] {
		if found, ok := t.rowOf(n); ok {
			return tableCursor{t, n, found}
		}
	}
	return tableCursor{table: t}
}

// next moves to the next row.
func (c *tableCursor) next() {
	for visible := false; !visible; c.row, visible = c.table.rowOf(c.at) {
		if c.at = c.at.next[0].Load(); c.at == nil {
			return
		}
	}
}
