package boltmeta

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"go.etcd.io/bbolt"
)

// Reader reads the key-value pairs (rows) of one commit. It is safe for concurrent use.
//
// Reader reads pages with system calls rather than through bbolt's memory map. With the memory map, a hung disk would
// stop the whole process at the next garbage collection, because a thread blocked on a page fault cannot be preempted.
//
// Like Repair, Reader validates each page against its ancestors, so a corrupt page yields ErrDamaged and never a wrong
// row. A row can still go missing if its key is corrupted without breaking the sort order. That case can be detected by
// checking the neighboring rows; see Cursor. The names and root pointers of the buckets are read once, from the page
// that the commit has just written; see CheckBuckets.
type Reader struct {
	*commit
	file io.ReaderAt
}

// commit holds the state shared by all Readers of one commit.
type commit struct {
	tx    *bbolt.Tx // while this transaction is open, bbolt does not reuse the commit's pages
	size  int       // page size in bytes
	pages uint64
	roots map[string]root
	free  pageSet // a pointer to one of these pages is corrupt, even if the page still holds an old copy of the node

	mu       sync.RWMutex
	branches map[uint64]node // cache of branch nodes, by page id

	// The fingerprints of recently validated nodes, by page id. Validating a leaf takes several times as long as
	// reading it, so it is skipped if the leaf has not changed.
	validated [1024]atomic.Uint64
}

// root is the top node of a bucket.
type root struct {
	position
	small *node // the whole bucket, if it is inline
}

// NewReader returns a Reader for the newest commit. file must read from db's underlying file.
func NewReader(db *bbolt.DB, file io.ReaderAt) (*Reader, error) {
	tx, err := db.Begin(false)
	if err != nil {
		return nil, err
	}
	size := db.Info().PageSize
	c := &commit{tx: tx, size: size, pages: uint64(tx.Size()) / uint64(size), branches: make(map[uint64]node)}
	r := &Reader{c, file}
	if !db.IsReadOnly() { // otherwise Repair may not have checked the freelist
		c.free = r.readFreelist()
	}
	if c.roots, err = r.findBuckets(); err != nil {
		return nil, errors.Join(err, tx.Rollback())
	}
	return r, nil
}

// With returns a Reader for the same commit that reads pages from a different source. It is valid until r is closed.
func (r *Reader) With(file io.ReaderAt) *Reader { return &Reader{r.commit, file} }

// Close closes the Reader, which allows bbolt to reuse the pages of its commit.
func (r *Reader) Close() error { return r.tx.Rollback() }

// Commit returns the commit's transaction ID.
func (r *Reader) Commit() int { return r.tx.ID() }

// Bytes returns the database size as of this commit.
func (r *Reader) Bytes() int64 { return r.tx.Size() }

// Has reports whether the bucket exists in this commit.
func (r *Reader) Has(bucket []byte) bool {
	_, ok := r.roots[string(bucket)]
	return ok
}

// CheckBuckets returns ErrDamaged if a bucket's name or root pointer has changed in the file since r was opened. Call
// it before the next commit, which would copy the corruption.
func (r *Reader) CheckBuckets() error {
	roots, err := r.findBuckets()
	if err == nil && !maps.EqualFunc(roots, r.roots, func(a, b root) bool { return a.id == b.id }) {
		err = fmt.Errorf("%w: the name or root pointer of a bucket has changed", ErrDamaged)
	}
	return err
}

func (r *Reader) findBuckets() (map[string]root, error) {
	roots := make(map[string]root)
	top := root{position: position{id: uint64(r.tx.Cursor().Bucket().Root())}}
	c := r.cursor(top)
	for c.Seek(nil); c.Valid(); c.Next() {
		name, value := string(c.Key()), append([]byte(nil), c.Value()...)
		found := root{position: position{id: c.leaf.child(c.i), bucket: []byte(name)}}
		if found.id == 0 {
			small, _, err := parseNode(value[unit:])
			if err != nil {
				return nil, fmt.Errorf("%w: bucket %q: %w", ErrDamaged, name, err)
			}
			found.small = &small
		}
		roots[name] = found
	}
	return roots, c.Err()
}

// pageBuffers is a pool of page-sized buffers for reading leaves.
var pageBuffers = sync.Pool{New: func() any { b := make([]byte, 0, 4096); return &b }}

// Get appends the value of a row to dst. It returns false if the row does not exist.
func (r *Reader) Get(dst, bucket, key []byte) (value []byte, found bool, err error) {
	top, ok := r.roots[string(bucket)]
	if !ok {
		return dst, false, nil
	}
	buffer := pageBuffers.Get().(*[]byte)
	defer pageBuffers.Put(buffer)
	leaf, at, err := r.leaf(top, key, false, buffer)
	if err != nil {
		return dst, false, err
	}
	i, exact := leaf.search(key)
	if !exact {
		return dst, false, r.checkEnd(top, leaf, at, key)
	}
	return append(dst, leaf.value(i)...), true, nil
}

// checkEnd validates the next leaf if a search for key has relied on the separator before it; see node.reliesOnEnd.
func (r *Reader) checkEnd(top root, leaf node, at position, key []byte) error {
	if !leaf.reliesOnEnd(at, key) {
		return nil
	}
	buffer := pageBuffers.Get().(*[]byte)
	defer pageBuffers.Put(buffer)
	_, _, err := r.leaf(top, at.end, false, buffer)
	return err
}

// leaf returns the leaf that would contain key or, if before is set, the leaf that holds the last row before key. The
// leaf is read into buffer, which grows if necessary.
func (r *Reader) leaf(top root, key []byte, before bool, buffer *[]byte) (node, position, error) {
	if top.small != nil {
		return *top.small, top.position, nil
	}
	at := top.position
	for range maxDepth {
		n, err := r.node(at, buffer)
		if err != nil || n.leaf {
			return n, at, err
		}
		i, exact := n.search(key)
		if before && exact {
			i--
		}
		at, _ = n.below(at, max(i, 0))
	}
	return node{}, at, fmt.Errorf("%w: the tree is too deep", ErrDamaged)
}

// node returns the node at a position. It caches branches, because there are few of them.
func (r *Reader) node(at position, buffer *[]byte) (node, error) {
	r.mu.RLock()
	n, known := r.branches[at.id]
	r.mu.RUnlock()
	if known && n.isWithin(at) {
		return n, nil
	}
	n, err := r.read(at, buffer)
	if err != nil {
		return n, fmt.Errorf("%w: page %d: %w", ErrDamaged, at.id, err)
	}
	if !n.leaf {
		*buffer = nil // the cached branch now owns the buffer
		r.mu.Lock()
		defer r.mu.Unlock()
		r.branches[at.id] = n
	}
	return n, nil
}

// longestNode limits the bytes allocated for a node whose header may be corrupt. A valid node is always smaller,
// because bbolt splits a node after the key-value pair that fills its page, and no pair is this large.
const longestNode = 64 << 20

func (r *Reader) read(at position, buffer *[]byte) (node, error) {
	body, err := r.readPages(at.id, buffer)
	if err != nil {
		return node{}, err
	}
	return r.validate(body, at)
}

// readPages reads a page and its overflow pages into buffer, which grows if necessary.
func (r *Reader) readPages(id uint64, buffer *[]byte) ([]byte, error) {
	if id < 2 || id >= r.pages {
		return nil, fmt.Errorf("the commit has %d pages", r.pages)
	}
	if r.free.has(id) {
		return nil, errors.New("it is on the freelist")
	}
	if cap(*buffer) < r.size {
		*buffer = make([]byte, r.size)
	}
	body := (*buffer)[:r.size]
	if _, err := r.file.ReadAt(body, int64(id)*int64(r.size)); err != nil {
		return nil, err
	}
	further, err := furtherPages(body, id, r.pages)
	if err != nil {
		return nil, err
	}
	if further > 0 {
		length := int(1+further) * r.size
		if length > longestNode {
			return nil, fmt.Errorf("its header names %d overflow pages", further)
		}
		whole := slices.Grow(body, length-r.size)[:length]
		if _, err := r.file.ReadAt(whole[r.size:], int64(id+1)*int64(r.size)); err != nil {
			return nil, err
		}
		body, *buffer = whole, whole
	}
	return body, nil
}

var fingerprintSeed = maphash.MakeSeed()

// validate parses a node and checks that it is consistent with its position in the tree.
func (c *commit) validate(body []byte, at position) (node, error) {
	var fingerprint uint64
	for _, part := range [...][]byte{body, at.bucket, at.first, at.end} {
		fingerprint = 31*fingerprint + maphash.Bytes(fingerprintSeed, part)
	}
	validated := &c.validated[at.id%uint64(len(c.validated))]
	if validated.Load() == fingerprint {
		return nodeOf(body), nil
	}
	n, err := wholeNode(body, c.size)
	if err == nil {
		err = n.fits(at)
	}
	if err == nil {
		validated.Store(fingerprint)
	}
	return n, err
}

// Cursor returns a cursor over a bucket. The cursor is not safe for concurrent use.
func (r *Reader) Cursor(bucket []byte) *Cursor { return r.cursor(r.roots[string(bucket)]) }

func (r *Reader) cursor(top root) *Cursor {
	return &Cursor{r: r, root: top, buffer: pageBuffers.Get().(*[]byte)}
}

// Cursor is a position in the rows of a bucket. The keys and values that it returns are valid until the cursor moves.
type Cursor struct {
	r      *Reader
	root   root
	leaf   node
	at     position // position of the leaf
	i      int      // index of the row in the leaf
	valid  bool
	err    error
	buffer *[]byte
}

// Free invalidates the cursor, along with its keys and values, and recycles its buffer. Calling it is optional.
func (c *Cursor) Free() { pageBuffers.Put(c.buffer) }

// Valid reports whether the cursor is at a row. It is false past the last row and after an error.
func (c *Cursor) Valid() bool { return c.valid }

// Err returns the error that stopped the cursor, or nil.
func (c *Cursor) Err() error { return c.err }

// Key returns the current row's key.
func (c *Cursor) Key() []byte { return c.leaf.key(c.i) }

// Value returns the current row's value.
func (c *Cursor) Value() []byte { return c.leaf.value(c.i) }

// Tail returns the leaf's bytes from the start of the current row on, for examining a row whose lengths are corrupt.
func (c *Cursor) Tail() []byte {
	at, _, _ := c.leaf.row(c.i)
	return c.leaf.body[at:]
}

// Seek moves to the first row at or after key. It reads no page if key is in the same leaf as the current row.
func (c *Cursor) Seek(key []byte) {
	if c.load(key, false) {
		c.i = sort.Search(c.leaf.count, func(i int) bool { return bytes.Compare(c.leaf.key(i), key) >= 0 })
		c.forward()
	}
}

// SeekBefore moves to the last row before key.
func (c *Cursor) SeekBefore(key []byte) {
	c.seekBefore(key)
	if c.valid {
		c.err = c.r.checkEnd(c.root, c.leaf, c.at, key)
		c.valid = c.err == nil
	}
}

// seekBefore is SeekBefore, but trusts the separator after the leaf that it finds.
func (c *Cursor) seekBefore(key []byte) {
	if c.load(key, true) {
		c.i = sort.Search(c.leaf.count, func(i int) bool { return bytes.Compare(c.leaf.key(i), key) >= 0 }) - 1
		c.valid = c.i >= 0
	}
}

// Next moves to the next row.
func (c *Cursor) Next() {
	c.i++
	c.forward()
}

// Prev moves to the previous row. If the cursor is past the end, it moves to the last row.
func (c *Cursor) Prev() {
	if c.err != nil {
		return
	}
	c.i--
	if c.valid = c.i >= 0; !c.valid && c.at.first != nil {
		c.seekBefore(c.at.first) // the current leaf has confirmed this separator
	}
}

// load reads the leaf that would contain key. It reports false if the bucket is empty or an error has occurred.
func (c *Cursor) load(key []byte, before bool) bool {
	c.valid = false
	if c.root.small == nil && c.root.id == 0 {
		return false // there is no such bucket
	}
	if isRead := c.leaf.leaf && c.err == nil && c.at.spans(key); before || !isRead {
		c.leaf, c.at, c.err = c.r.leaf(c.root, key, before, c.buffer)
	}
	return c.err == nil
}

// forward moves to the next leaf if the cursor is past the last row of its leaf.
func (c *Cursor) forward() {
	for c.valid = c.i < c.leaf.count; !c.valid && c.at.end != nil && c.err == nil; c.valid = c.i < c.leaf.count {
		if !c.load(c.at.end, false) {
			return
		}
		c.i = 0
	}
}
