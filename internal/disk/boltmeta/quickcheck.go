package boltmeta

import (
	"encoding/binary"
	"errors"
	"fmt"
)

var errSuspect = errors.New("the freelist includes pages that are in use")

// quickCheck validates the structures whose corruption would be most harmful during a write: the branch nodes, and the
// freelist, which must not contain pages in use. Leaves make up nearly all pages, so it reads only the leaves that are
// adjacent to free pages.
func (t *tree) quickCheck(freelist uint64) error {
	top, err := t.check(position{id: t.root})
	if err != nil {
		return err
	}
	if !top.leaf {
		return errors.New("the file has too many buckets for a quick check")
	}
	if err := t.markPages(position{id: t.root}, top, 0); err != nil {
		return err
	}
	for i := range top.count {
		p, is := top.below(position{id: t.root}, i)
		if !is {
			continue
		}
		root, err := t.check(p)
		if err == nil {
			err = t.markPages(p, root, t.levels(root, p))
		}
		if err != nil {
			return err
		}
	}
	if err := t.checkFree(freelist); err != nil {
		return err
	}
	return t.checkRoots(top, freelist)
}

// checkRoots returns an error if a bucket's root pointer is one bit away from a node that is neither used nor free.
// That node may be the real root, because a pointer to one of its descendants passes all other checks.
func (t *tree) checkRoots(top node, freelist uint64) error {
	free := freeSet(t.data[int(freelist)*t.size:], t.pages)
	for i := range top.count {
		for bit := range 64 {
			id := top.child(i) ^ 1<<bit
			if id >= t.pages || t.isUsed(id) || free.has(id) {
				continue
			}
			if _, err := t.node(id); err == nil {
				return fmt.Errorf("nothing points to page %d", id)
			}
		}
	}
	return nil
}

// levels returns the number of branch levels between a node and the leaves. All leaves are at the same depth.
func (t *tree) levels(n node, p position) (levels int) {
	for ; !n.leaf && levels < maxDepth; levels++ {
		p, _ = n.below(p, 0)
		var err error
		if n, err = t.node(p.id); err != nil {
			return levels + 1
		}
	}
	return levels
}

// markPages marks pages as used: all pages of a branch node and of the branches below it, and the first page of each
// leaf.
func (t *tree) markPages(p position, n node, levels int) error {
	t.limitResident()
	for i := range len(n.body) / t.size {
		t.use(p.id + uint64(i))
	}
	if n.leaf {
		return nil
	}
	for i := range n.count {
		c, _ := n.below(p, i)
		if levels == 1 {
			if c.id < 2 || c.id >= t.pages || t.isUsed(c.id) {
				return fmt.Errorf("page %d belongs to two nodes, or is outside the file", c.id)
			}
			t.use(c.id)
			continue
		}
		child, err := t.check(c)
		if err == nil {
			err = t.markPages(c, child, levels-1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkFree returns an error if the freelist contains a page that is marked as used or is an overflow page of a leaf.
func (t *tree) checkFree(id uint64) error {
	if id < 2 || id >= t.pages || !t.isFreelist(id, t.data[int(id)*t.size:]) {
		return errors.New("there is no freelist")
	}
	list := t.data[int(id)*t.size:]
	own := 1 + furtherOf(list)
	ids, count := freePages(list)
	if !isLengthOf(own, count, t.size) || own > t.pages-id {
		return errors.New("the freelist has the wrong length")
	}
	for page := id; page < id+own; page++ {
		if t.isUsed(page) {
			return errSuspect
		}
	}
	last := uint64(0)
	for i := range count {
		t.limitResident()
		page := binary.NativeEndian.Uint64(ids[8*i:])
		startsRun := page != last+1
		if page-id < own || t.isUsed(page) || (startsRun && t.isInLeaf(page)) {
			return errSuspect
		}
		last = page
	}
	return nil
}

// isInLeaf reports whether a page is an overflow page of the preceding leaf.
func (t *tree) isInLeaf(page uint64) bool {
	for start := page - 1; start >= 2; start-- {
		if t.isUsed(start) {
			n, err := t.node(start)
			// the page at start may itself be an overflow page of a branch, in which case it has no header
			if err != nil {
				return binary.NativeEndian.Uint64(t.data[int(start)*t.size:]) == start
			}
			return start+uint64(len(n.body)/t.size) > page
		}
	}
	return false
}

// freePages returns the encoded page IDs in a freelist, and their count.
func freePages(list []byte) (ids []byte, count uint64) {
	count, ids = uint64(binary.NativeEndian.Uint16(list[10:])), list[unit:]
	if count == manyFree {
		count, ids = binary.NativeEndian.Uint64(ids), ids[8:]
	}
	return ids, count
}

// isLengthOf reports whether a freelist with count entries can occupy the number of pages given by own. Bbolt computes
// the list's size before allocating pages for it, so if it takes those pages from the freelist itself, the stored list
// has that many fewer entries than it was sized for.
func isLengthOf(own, count uint64, size int) bool {
	pages := func(count uint64) uint64 {
		if count >= manyFree {
			count++
		}
		return (unit+8*count)/uint64(size) + 1
	}
	return own == pages(count) || own == pages(count+own)
}
