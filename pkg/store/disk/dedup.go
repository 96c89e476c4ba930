package disk

import (
	"bytes"
	"slices"

	"zeph/internal/net/buffers"
	"zeph/pkg/store"
)

// Deduplication restores the sharing within a family after recovery has copied its members one by one. Stored hashes
// only select the candidates. A block is replaced once it and its candidate have been read and found equal and intact.

// dedupBlocks is the number of blocks (4 MiB) that are compared at once.
const dedupBlocks = 1024

// newBlock is a block of the object that is being deduplicated.
type newBlock struct {
	group     *blockGroup
	index     uint64 // position within the object
	candidate uint64 // address of a relative's block with the same position and hash
}

func (n newBlock) address() uint64 { return n.group.at[n.index%groupBlocks] }
func (n newBlock) sum() uint64     { return n.group.sum[n.index%groupBlocks] }

// deduplicate applies store.OpDeduplicate. Txn.Check guarantees that nothing else uses the object's blocks yet, and
// that a kept write has already saved its groups.
func (b *batch) deduplicate(o *object) error {
	if b.c.blocks.held.any.Load() { // reads would come from memory, which does not prove that a block is intact on disk
		return nil
	}
	relatives, err := b.families.relatives(o)
	if err != nil || len(relatives) == 0 {
		return err
	}
	for first, end := uint64(0), blocksOf(o.record.info.Size); first < end; first += dedupBlocks {
		var blocks []newBlock
		for index := first; index < min(end, first+dedupBlocks); index++ {
			g, err := o.group(b.view, uint32(index/groupBlocks))
			if err != nil {
				return err
			}
			if n := (newBlock{group: g, index: index}); n.address() != 0 {
				blocks = append(blocks, n)
			}
		}
		// If a candidate is corrupt, another relative may already have been repaired.
		for rejected := map[uint64]bool{}; len(blocks) > 0; blocks = b.shareEqual(o, blocks, rejected) {
			if blocks, err = b.findCandidates(o, blocks, relatives, rejected); err != nil {
				return err
			}
		}
	}
	return nil
}

// relatives returns the other intact objects of a family, starting with the versions closest to o. They have the most
// blocks in common with it, so the search for a block rarely has to load the groups of the rest.
func (f *families) relatives(o *object) ([]*object, error) {
	head, err := f.load(o.key)
	if err != nil {
		return nil, err
	}
	byKey := func(a, b *object) int { return a.key.Compare(b.key) }
	byAge := append(slices.SortedFunc(slices.Values(f.clones[head.key]), byKey), head)
	byAge = slices.DeleteFunc(byAge, func(other *object) bool { return !other.isIntact() })
	var sorted []*object
	for at, distance := slices.Index(byAge, o), 1; distance < len(byAge); distance++ {
		for _, i := range [...]int{at - distance, at + distance} {
			if i >= 0 && i < len(byAge) {
				sorted = append(sorted, byAge[i])
			}
		}
	}
	return sorted, nil
}

// findCandidates returns the blocks for which a relative has a candidate whose address has not been rejected.
func (b *batch) findCandidates(o *object, blocks []newBlock, relatives []*object,
	rejected map[uint64]bool) ([]newBlock, error) {
	found := blocks[:0]
	for _, n := range blocks {
		i, content := n.index%groupBlocks, n.sum()^positionHash(o.seed, n.index)
		for _, other := range relatives {
			g, err := other.group(b.view, uint32(n.index/groupBlocks))
			if err != nil {
				return nil, err
			}
			n.candidate = g.at[i]
			if n.candidate != 0 && g.sum[i]^positionHash(other.seed, n.index) == content &&
				!rejected[n.candidate] && !b.c.blocks.isShared(n.candidate) {
				found = append(found, n)
				break
			}
		}
	}
	return found, nil
}

// shareEqual replaces each block with its candidate if the two are equal and intact. It returns the other blocks, and
// rejects their candidates.
func (b *batch) shareEqual(o *object, blocks []newBlock, rejected map[uint64]bool) (left []newBlock) {
	if len(blocks) == 0 {
		return nil
	}
	ownBuffer, otherBuffer := buffers.Get(len(blocks)*store.BlockSize), buffers.Get(len(blocks)*store.BlockSize)
	defer buffers.Put(ownBuffer)
	defer buffers.Put(otherBuffer)
	own := b.readBlocks(ownBuffer, func(i int) uint64 { return blocks[i].address() })
	other := b.readBlocks(otherBuffer, func(i int) uint64 { return blocks[i].candidate })
	for i, n := range blocks {
		if own[i] == nil || !bytes.Equal(own[i], other[i]) || blockHash(o.seed, n.index, own[i]) != n.sum() {
			left, rejected[n.candidate] = append(left, n), true
			continue
		}
		b.free(n.address())
		n.group.set(int(n.index%groupBlocks), n.candidate, n.sum())
	}
	return left
}

// readBlocks returns the current contents of as many blocks as fit into the buffer, with nil for unreadable ones. It
// bypasses the page cache, which may still hold a good copy of a block that is corrupt on the disk. A repair would
// otherwise share the very block that it is meant to replace.
func (b *batch) readBlocks(buffer []byte, address func(i int) uint64) [][]byte {
	blocks := make([][]byte, len(buffer)/store.BlockSize)
	for i := 0; i < len(blocks); {
		at, end := address(i), i+1
		if blocks[i] = b.small[at]; blocks[i] == nil {
			for end < len(blocks) && address(end) == at+uint64(end-i) && b.small[address(end)] == nil {
				end++
			}
			run := buffer[i*store.BlockSize : end*store.BlockSize]
			if b.c.blocks.read(run, at, len(run), fromDisk) == nil {
				for j := i; j < end; j++ {
					blocks[j] = buffer[j*store.BlockSize:][:store.BlockSize]
				}
			}
			b.c.progress() // scattered blocks take a seek each, and the disk must not appear stuck meanwhile
		}
		i = end
	}
	return blocks
}
