package boltmeta

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Paths validates the B+tree pages that a transaction is about to rewrite. This is needed because bbolt may reread a
// page long after the startup check, by which time the page may have been corrupted on disk. The methods read
// memory-mapped data, so call them within Guard.
type Paths struct {
	// Visit, if set, is called for each row of the leaves and inline buckets that Check validates. Its arguments are
	// valid only during the call.
	Visit func(bucket, key, value []byte)

	file *os.File
	tree tree
	seen map[uint64]node // nodes of the transaction's base commit that have already been validated, by page id

	released int // length of tree.windows when the map's pages were last released

	// The leaf at which the last check ended. Keys are written in order, so the next one is usually in the same leaf.
	last         position
	lastLeaf     node
	lastDeleted  bool // that check was for a deletion
	isEndChecked bool // the next leaf has confirmed the separator before it
}

// OpenPaths opens a file for validation. Bbolt may have the file open at the same time. space is the number of bytes of
// address space to reserve, so that the file can grow.
func OpenPaths(name string, space int) (*Paths, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	p := &Paths{file: f}
	if err := p.mapFile(space); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return p, nil
}

func (p *Paths) mapFile(space int) (err error) {
	p.tree.data, err = syscall.Mmap(int(p.file.Fd()), 0, space, syscall.PROT_READ, syscall.MAP_SHARED)
	return err
}

// Close unmaps and closes the file.
func (p *Paths) Close() error { return errors.Join(syscall.Munmap(p.tree.data), p.file.Close()) }

// Begin prepares the checks for a transaction that builds on the newest commit.
func (p *Paths) Begin() error {
	m, err := newestMeta(p.file)
	if err != nil {
		return err
	}
	if need := int(m.pages()) * m.pageSize(); need > len(p.tree.data) {
		if err := errors.Join(syscall.Munmap(p.tree.data), p.mapFile(need+need/4)); err != nil {
			return err
		}
	}
	t := &p.tree
	t.size, t.pages, t.root = m.pageSize(), m.pages(), m.root()
	p.seen, p.last = make(map[uint64]node), position{}
	p.released = 0
	clear(t.windows)
	if id := m.freelist(); id != noFreelist { // the commit will free the freelist's pages
		list := t.data[int(id)*t.size:]
		if _, count := freePages(list); !isFreelistHead(id, list) || !isLengthOf(furtherOf(list)+1, count, t.size) {
			return fmt.Errorf("%w: page %d: the freelist has an invalid header", ErrDamaged, id)
		}
	}
	return nil
}

// Check validates the nodes on the path to a key that is about to be set or deleted. For a deletion it also validates
// the siblings of those nodes, because bbolt may merge an underfull node with a sibling.
func (p *Paths) Check(bucket, key []byte, deleted bool) error {
	if err := p.checkPath(bucket, key, deleted); err != nil {
		return err
	}
	if bytes.Equal(p.last.bucket, bucket) && !p.isEndChecked && p.lastLeaf.reliesOnEnd(p.last, key) {
		at, leaf, wasDeleted := p.last, p.lastLeaf, p.lastDeleted
		if err := p.checkPath(bucket, at.end, false); err != nil {
			return err
		}
		p.last, p.lastLeaf, p.lastDeleted, p.isEndChecked = at, leaf, wasDeleted, true
	}
	return nil
}

func (p *Paths) checkPath(bucket, key []byte, deleted bool) error {
	if p.last.bucket != nil && bytes.Equal(p.last.bucket, bucket) && p.last.spans(key) && (p.lastDeleted || !deleted) {
		return nil
	}
	at, want := position{id: p.tree.root}, bucket
	for range maxDepth {
		n, err := p.node(at)
		if err != nil {
			return err
		}
		if n.leaf && at.bucket != nil {
			p.last, p.lastLeaf, p.lastDeleted, p.isEndChecked = at, n, deleted, false
			return nil
		}
		i, _ := n.search(want)
		i = max(i, 0)
		for beside := i - 1; deleted && !n.leaf && beside <= i+1; beside += 2 {
			if beside < 0 || beside >= n.count {
				continue
			}
			if c, _ := n.below(at, beside); c.id != 0 {
				if _, err := p.node(c); err != nil {
					return err
				}
			}
		}
		below, is := n.below(at, i)
		if !is {
			return nil // an inline bucket, which is stored in this leaf
		}
		if n.leaf {
			want = key
		}
		at = below
	}
	return fmt.Errorf("%w: the tree is too deep", ErrDamaged)
}

// node returns the node at a position, validating it once per transaction.
func (p *Paths) node(at position) (node, error) {
	if n, ok := p.seen[at.id]; ok && n.isWithin(at) {
		return n, nil
	}
	if len(p.tree.windows) >= p.released+pathWindows {
		release(p.tree.data)
		p.released = len(p.tree.windows)
	}
	n, err := p.tree.node(at.id)
	if err == nil {
		err = n.fits(at)
	}
	if err != nil {
		return n, fmt.Errorf("%w: page %d: %w", ErrDamaged, at.id, err)
	}
	p.seen[at.id] = n
	if n.leaf && p.Visit != nil {
		p.visitRows(n, at.bucket)
	}
	return n, nil
}

func (p *Paths) visitRows(leaf node, bucket []byte) {
	for i := range leaf.count {
		if bucket != nil {
			p.Visit(bucket, leaf.key(i), leaf.value(i))
		} else if leaf.child(i) == 0 {
			p.visitRows(nodeOf(leaf.value(i)[unit:]), leaf.key(i))
		}
	}
}
