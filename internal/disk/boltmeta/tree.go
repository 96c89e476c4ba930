package boltmeta

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sort"
)

// Rows is a callback that reports whether a key-value pair (row) is intact, meaning that its key and value are
// consistent with each other. It can call get to look up the value of another pair; get returns nil if that pair does
// not exist. Repair invokes the callback only for pairs near the corruption.
type Rows func(bucket, key, value []byte, get func(bucket, key []byte) []byte) bool

// tree is the B+tree of nodes in a bbolt file.
type tree struct {
	data  []byte // private copy of the file's content; changes do not reach the file
	size  int    // page size in bytes
	pages uint64 // number of pages in the file as of the last commit
	root  uint64 // page id of the root node
	rows  Rows

	used    []uint64 // bitmap of the pages occupied by the nodes visited so far
	flipped []int    // positions of the repaired bits in data, as 8 × offset + bit

	windows map[int]struct{} // the windows of data that hold the nodes read so far; see windowBytes
}

// position identifies a node and holds the constraints that its ancestors place on its keys.
type position struct {
	id     uint64
	bucket []byte // name of the bucket that contains the node; nil in the top-level tree of buckets
	first  []byte // expected first key; nil if unconstrained
	end    []byte // exclusive upper bound on the keys; nil if there is none
}

// spans reports whether key lies within the bounds of the node at p.
func (p position) spans(key []byte) bool {
	return bytes.Compare(p.first, key) <= 0 && (p.end == nil || bytes.Compare(key, p.end) < 0)
}

func (t *tree) isUsed(id uint64) bool { return t.used[id/64]>>(id%64)&1 == 1 }
func (t *tree) use(id uint64)         { t.used[id/64] |= 1 << (id % 64) }

// node reads the node that starts at the page with the given id.
func (t *tree) node(id uint64) (node, error) {
	if id < 2 || id >= t.pages {
		return node{}, fmt.Errorf("the file has %d pages", t.pages)
	}
	further, err := furtherPages(t.data[int(id)*t.size:], id, t.pages)
	if err != nil {
		return node{}, err
	}
	offset, length := int(id)*t.size, int(1+further)*t.size
	t.noteRead(offset, length)
	return wholeNode(t.data[offset:][:length], t.size)
}

// furtherPages returns the overflow page count from the header of page id.
func furtherPages(header []byte, id, pages uint64) (uint64, error) {
	further := furtherOf(header)
	if own := binary.NativeEndian.Uint64(header); own != id || further >= pages-id {
		return 0, fmt.Errorf("its header names page %d and %d overflow pages", own, further)
	}
	return further, nil
}

// wholeNode parses a node, including its overflow pages.
func wholeNode(body []byte, size int) (node, error) {
	n, used, err := parseNode(body)
	if need := (used - 1) / size; err == nil && need != len(body)/size-1 {
		err = fmt.Errorf("%d overflow pages, expected %d", len(body)/size-1, need)
	}
	if err == nil && n.count == 0 && [unit]byte(n.element(0)) != [unit]byte{} { // bbolt zeroes the pages that it fills
		err = errors.New("its count is 0, but it has an element")
	}
	return n, err
}

// check reads the node at p and validates it against the constraints from its ancestors.
func (t *tree) check(p position) (node, error) {
	n, err := t.node(p.id)
	if err == nil {
		err = n.fits(p)
	}
	for i := 0; err == nil && i < len(n.body)/t.size; i++ {
		if t.isUsed(p.id + uint64(i)) {
			err = errors.New("another node also uses it")
		}
	}
	if err != nil {
		return n, fmt.Errorf("page %d: %w", p.id, err)
	}
	return n, nil
}

// fits checks that a node's keys are sorted and consistent with its position.
func (n node) fits(p position) error {
	if p.first != nil && (n.count == 0 || !bytes.Equal(n.key(0), p.first)) {
		return errors.New("its first key differs from the key in the branch above")
	}
	if p.first == nil && !n.leaf && n.count == 0 {
		return errors.New("a branch without children")
	}
	for i := range n.count {
		if i > 0 && bytes.Compare(n.key(i-1), n.key(i)) >= 0 {
			return fmt.Errorf("keys %d and %d are out of order", i-1, i)
		}
		if n.leaf && n.flags(i) != p.flags() {
			return fmt.Errorf("element %d has the flags %#x", i, n.flags(i))
		}
	}
	if n.count > 0 && p.end != nil && bytes.Compare(n.key(n.count-1), p.end) >= 0 {
		return errors.New("its last key belongs to the next node")
	}
	if n.leaf && p.bucket == nil {
		return n.fitBuckets()
	}
	return nil
}

// isWithin repeats the part of fits that depends on the position's bounds, for a node that has passed it elsewhere.
// A corrupt child pointer can lead to such a node.
func (n node) isWithin(p position) bool {
	if p.first == nil {
		return true // a root has no bounds
	}
	return n.count > 0 && bytes.Equal(n.key(0), p.first) && p.spans(n.key(n.count-1))
}

// reliesOnEnd reports whether key lies between the last key of the leaf at p and the separator that follows it in a
// branch. If corruption has raised that separator, the key may really belong to the next leaf. Only that leaf can show
// this, because its first key must equal the separator.
func (n node) reliesOnEnd(p position, key []byte) bool {
	return p.end != nil && bytes.Compare(key, n.key(n.count-1)) > 0
}

// fitBuckets validates the bucket entries of a leaf in the top-level tree.
func (n node) fitBuckets() error {
	for i := range n.count {
		value := n.value(i)
		if len(value) < unit || (n.child(i) != 0 && len(value) != unit) {
			return fmt.Errorf("bucket %q has a value of %d bytes", n.key(i), len(value))
		}
		if n.child(i) != 0 {
			// Left to walk, a shared root would be blamed on the later bucket, and its repair could swap the two.
			for earlier := range i {
				if n.child(earlier) == n.child(i) {
					return fmt.Errorf("buckets %q and %q have the same root", n.key(earlier), n.key(i))
				}
			}
			continue
		}
		inner, used, err := parseNode(value[unit:])
		if err == nil && used != len(value)-unit {
			err = fmt.Errorf("%d of %d bytes are in use", used, len(value)-unit)
		}
		if err == nil {
			err = inner.fits(position{bucket: n.key(i)})
		}
		if err != nil {
			return fmt.Errorf("bucket %q: %w", n.key(i), err)
		}
	}
	return nil
}

// below returns the position of the child node that element i points to. It returns false if there is no such node: the
// element is an ordinary key-value pair, or an inline bucket, which is stored in the element's value.
func (n node) below(p position, i int) (position, bool) {
	switch {
	case n.leaf && p.bucket != nil:
		return position{}, false
	case n.leaf:
		return position{id: n.child(i), bucket: n.key(i)}, n.child(i) != 0
	}
	c := position{id: n.child(i), bucket: p.bucket, first: n.key(i), end: p.end}
	if i+1 < n.count {
		c.end = n.key(i + 1)
	}
	return c, true
}

// walk visits every node in the subtree at p. It repairs an invalid node if the cause is a single flipped bit, either
// in the node or in its parent.
func (t *tree) walk(p position, above *parent) error {
	t.limitResident()
	n, err := t.check(p)
	if err != nil {
		if !t.repairBit(p, above) {
			return err
		}
		if above != nil {
			p, _ = above.node.below(above.position, above.i)
		}
		if n, err = t.check(p); err != nil {
			return err
		}
	}
	for i := range len(n.body) / t.size {
		t.use(p.id + uint64(i))
	}
	if n.leaf && p.bucket != nil {
		return nil
	}
	for i := range n.count {
		if c, is := n.below(p, i); is {
			if err := t.walk(c, &parent{p, n, i}); err != nil {
				return err
			}
		}
	}
	return nil
}

// parent holds a node's parent, and the index of the parent's element that points to the node.
type parent struct {
	position position
	node     node
	i        int
}

// get returns the value of key in bucket, or nil. It parses each node on the path from the root, because walk may not
// have validated that node yet.
func (t *tree) get(bucket, key []byte) []byte {
	p := position{id: t.root}
	for range maxDepth {
		n, err := t.node(p.id)
		if err != nil {
			return nil
		}
		want := key
		if p.bucket == nil {
			want = bucket
		}
		i, exact := n.search(want)
		if i < 0 || (n.leaf && !exact) {
			return nil
		}
		if n.leaf && (p.bucket != nil || len(n.value(i)) < unit) {
			return n.value(i)
		}
		c, is := n.below(p, i)
		if !is {
			return n.smallBucketRow(i, key)
		}
		p = c
	}
	return nil
}

const maxDepth = 64

// smallBucketRow returns the value of key in an inline bucket, that is, a bucket stored entirely in the value of
// element i.
func (n node) smallBucketRow(i int, key []byte) []byte {
	inner, _, err := parseNode(n.value(i)[unit:])
	if err != nil {
		return nil
	}
	if j, exact := inner.search(key); exact {
		return inner.value(j)
	}
	return nil
}

// search returns the index of the last element whose key is less than or equal to key, or -1 if there is none.
func (n node) search(key []byte) (i int, exact bool) {
	i = sort.Search(n.count, func(i int) bool { return bytes.Compare(n.key(i), key) > 0 }) - 1
	return i, i >= 0 && bytes.Equal(n.key(i), key)
}
