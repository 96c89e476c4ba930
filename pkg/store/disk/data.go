package disk

import (
	"crypto/subtle"

	"zeph/pkg/store"
)

// Data reaches the block file in one of two ways. A large write goes to free blocks before the batch that refers to
// those blocks is committed; see stager. For small writes and partial blocks, the new block contents are
// journaled as part of the batch. These blocks are written in place only after the batch is durable, so that replaying
// the journal repairs a write torn by a crash. newblocks.go describes an exception.

// directBlocks is the minimum number of whole blocks (32 KiB) that a write must cover to bypass the journal and go
// directly to free blocks. Smaller writes are faster through the journal, which takes one sync instead of two.
const directBlocks = 8

// wholeBlocks returns the range of blocks that a write sends directly to free space, bypassing the journal. The range
// may be empty.
func wholeBlocks(off, n uint64) (first, end uint64) {
	first, end = blocksOf(off), (off+n)/store.BlockSize
	if end < first+directBlocks {
		return 0, 0
	}
	return first, end
}

// write writes data at off. placed is the part that has already been written to free blocks.
func (b *batch) write(o *object, off uint64, data []byte, placed []dataRun) error {
	first, end := wholeBlocks(off, uint64(len(data)))
	for len(data) > 0 {
		if block := off / store.BlockSize; placed != nil && off%store.BlockSize == 0 && block == first && first < end {
			if err := b.link(o, first, placed); err != nil {
				return err
			}
			b.tailAt = placed[len(placed)-1].end()
			n := (end - first) * store.BlockSize
			off, data = off+n, data[n:]
			o.record.info.Size = max(o.record.info.Size, off)
			continue
		}
		n := min(uint64(len(data)), store.BlockSize-off%store.BlockSize)
		if err := b.writeBlock(o, off, data[:n], n); err != nil {
			return err
		}
		off, data = off+n, data[n:]
		o.record.info.Size = max(o.record.info.Size, off)
	}
	b.tailAt = 0
	return nil
}

// link attaches blocks that blockFile.writeRuns has already written to the object, starting at the given block index.
func (b *batch) link(o *object, block uint64, runs []dataRun) error {
	b.placed = true
	for _, p := range runs {
		for i := uint64(0); i < p.n; {
			g, err := o.group(b.view, uint32(block/groupBlocks))
			if err != nil {
				return err
			}
			end := min(block+p.n-i, groupEnd(block))
			if err := b.unlink(o, g, block, end); err != nil {
				return err
			}
			for ; block < end; block, i = block+1, i+1 {
				g.set(int(block%groupBlocks), p.start+i, p.sums[i])
			}
		}
	}
	return nil
}

// groupEnd returns the index of the first block after the group that holds the given block.
func groupEnd(block uint64) uint64 { return (block/groupBlocks + 1) * groupBlocks }

// unlink must be called before the addresses of the blocks in [first, end) are replaced or cleared. They must all be in
// g, one of the object's block groups.
func (b *batch) unlink(o *object, g *blockGroup, first, end uint64) error {
	sharers, err := b.prepareChange(o, g, first)
	for block := first; block < end && err == nil; block++ {
		b.families.release(sharers, g, int(block%groupBlocks))
	}
	return err
}

// prepareChange must be called before changing g, one of the object's block groups, from the given block on. It saves
// the group if the transaction is a kept write, and returns the groups that may share those blocks.
func (b *batch) prepareChange(o *object, g *blockGroup, block uint64) ([]member, error) {
	n := uint32(block / groupBlocks)
	b.keeper.saveGroup(o, n, g)
	if int(block%groupBlocks) >= g.n { // the rest of the group is unallocated, so nothing is shared
		return nil, nil
	}
	return b.families.sharers(o, n)
}

// free frees a block that nothing uses anymore.
func (b *batch) free(at uint64) {
	if at == 0 || at >= lostBlock || b.c.blocks.isShared(at) {
		return
	}
	delete(b.small, at)
	if last := len(b.freed) - 1; last >= 0 && b.freed[last].start+b.freed[last].n == at {
		b.freed[last].n++
		return
	}
	b.freed = append(b.freed, extent{at, 1})
}

// writeBlock overwrites n bytes within one block with data, or with zeros if data is nil.
func (b *batch) writeBlock(o *object, off uint64, data []byte, n uint64) error {
	block, at := off/store.BlockSize, off%store.BlockSize
	g, err := o.group(b.view, uint32(block/groupBlocks))
	if err != nil {
		return err
	}
	i := int(block % groupBlocks)
	content, damaged := []byte(nil), false
	keepsHead := at > 0
	keepsTail := off+n < o.record.info.Size && n < store.BlockSize
	if keepsHead || keepsTail {
		if content, damaged, err = b.content(o, g, i, block); err != nil {
			return err
		}
	}
	switch {
	case len(data) == store.BlockSize:
		content = data // no copy needed: data does not change until the batch is durable
	case content == nil: // there is no old content to preserve
		content = make([]byte, store.BlockSize)
		copy(content[at:], data)
	case data == nil:
		clear(content[at : at+n])
	default:
		copy(content[at:], data)
	}
	return b.setBlock(o, g, block, content, damaged)
}

// xor XORs data into the object's bytes at off.
func (b *batch) xor(o *object, off uint64, data []byte) error {
	for len(data) > 0 {
		block := off / store.BlockSize
		g, err := o.group(b.view, uint32(block/groupBlocks))
		if err != nil {
			return err
		}
		content, damaged, err := b.content(o, g, int(block%groupBlocks), block)
		if err != nil {
			return err
		}
		if content == nil {
			content = make([]byte, store.BlockSize)
		}
		part := content[off%store.BlockSize:]
		n := subtle.XORBytes(part, part, data)
		if err := b.setBlock(o, g, block, content, damaged); err != nil {
			return err
		}
		off, data = off+uint64(n), data[n:]
		o.record.info.Size = max(o.record.info.Size, off)
	}
	return nil
}

// setBlock journals the new content of a block in the group g. The block keeps its address unless it is shared with
// another object or a kept write.
func (b *batch) setBlock(o *object, g *blockGroup, block uint64, content []byte, damaged bool) error {
	sharers, err := b.prepareChange(o, g, block)
	if err != nil {
		return err
	}
	i := int(block % groupBlocks)
	to := g.at[i]
	if to == 0 || to >= lostBlock || b.families.isUsed(sharers, g, i) {
		free, err := b.c.blocks.allocateAt(b.tailAt)
		if err != nil {
			return err
		}
		to = free.start
		b.noteNew(to)
	}
	sum := blockHash(o.seed, block, content)
	if damaged {
		sum = ^sum
	}
	b.small[to] = content
	g.set(i, to, sum)
	return nil
}

// content returns a mutable copy of a block's current content. A corrupt block stays corrupt until it is completely
// overwritten.
func (b *batch) content(o *object, g *blockGroup, i int, block uint64) (content []byte, damaged bool, err error) {
	at := g.at[i]
	if at == 0 {
		return nil, false, nil
	}
	content = make([]byte, store.BlockSize)
	switch earlier, ok := b.small[at]; {
	case ok:
		copy(content, earlier)
	case at >= b.c.blocks.blocks():
		return content, true, nil
	default:
		if err := b.c.blocks.readBelow(content, at); err != nil {
			return nil, false, err
		}
	}
	return content, blockHash(o.seed, block, content) != g.sum[i], nil
}

// dropBlocks turns the blocks in [first, end) into holes.
func (b *batch) dropBlocks(o *object, first, end uint64) error {
	for ; first < end; first = groupEnd(first) {
		g, err := o.group(b.view, uint32(first/groupBlocks))
		if err != nil {
			return err
		}
		if int(first%groupBlocks) >= g.n { // the rest of the group is already a hole
			continue
		}
		last := min(end, groupEnd(first))
		if err := b.unlink(o, g, first, last); err != nil {
			return err
		}
		for block := first; block < last; block++ {
			g.clear(int(block % groupBlocks))
		}
	}
	return nil
}

// zero makes a range read as zeros. Blocks that lie entirely within it become holes.
func (b *batch) zero(o *object, off, n uint64) error {
	size := o.record.info.Size
	if off >= size {
		return nil
	}
	end := off + min(n, size-off)
	first, last := blocksOf(off), end/store.BlockSize
	if end == size {
		last = blocksOf(end)
	}
	if first >= last {
		return b.zeroPart(o, off, end)
	}
	if err := b.zeroPart(o, off, first*store.BlockSize); err != nil {
		return err
	}
	if err := b.dropBlocks(o, first, last); err != nil {
		return err
	}
	return b.zeroPart(o, last*store.BlockSize, end)
}

// zeroPart writes zeros to the byte range [off, end). Holes stay holes.
func (b *batch) zeroPart(o *object, off, end uint64) error {
	for off < end {
		block := off / store.BlockSize
		n := min(end, (block+1)*store.BlockSize) - off
		g, err := o.group(b.view, uint32(block/groupBlocks))
		if err != nil {
			return err
		}
		if g.at[block%groupBlocks] != 0 {
			if err := b.writeBlock(o, off, nil, n); err != nil {
				return err
			}
		}
		off += n
	}
	return nil
}

func (b *batch) truncate(o *object, size uint64) error {
	if before := o.record.info.Size; size < before {
		if err := b.dropBlocks(o, blocksOf(size), blocksOf(before)); err != nil {
			return err
		}
		if size%store.BlockSize > 0 { // zero the tail, so that it reads as zeros if the object grows again
			o.record.info.Size = blocksOf(size) * store.BlockSize
			if err := b.zeroPart(o, size, o.record.info.Size); err != nil {
				return err
			}
		}
	}
	o.record.info.Size = size
	return nil
}
