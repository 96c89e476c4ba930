package disk

import (
	"slices"

	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// The journal protects blocks from torn overwrites, but a newly allocated block has no old content to protect. A batch
// that creates many small objects, as recovery does, therefore treats their blocks like one large payload: it writes
// them only to the block file, and syncs that file before the journal.

// defaultLongRun is the minimum number of adjacent new blocks (320 KiB) that bypass the journal. Shorter runs would
// also benefit, but these writes bypass the page cache too, and clients often read an object soon after creating it.
const defaultLongRun = 80

// noteNew records that the batch has allocated a block for a small write.
func (b *batch) noteNew(at uint64) {
	if last := len(b.fresh) - 1; last >= 0 && b.fresh[last].end() == at {
		b.fresh[last].n++
		return
	}
	b.fresh = append(b.fresh, extent{at, 1})
}

// placeNew writes long runs of new blocks directly to the block file, and removes them from the journaled blocks.
func (b *batch) placeNew() error {
	if b.c.blocks.held.any.Load() { // the disk is full
		return nil
	}
	for _, run := range b.fresh {
		if run.n < b.c.cfg.longRun {
			continue
		}
		blocks := make([][]byte, run.n)
		for i := range blocks {
			blocks[i] = b.small[run.start+uint64(i)]
		}
		if slices.ContainsFunc(blocks, func(content []byte) bool { return content == nil }) {
			continue // the batch has since freed one of these blocks
		}
		if err := b.c.blocks.WriteGathered(blocks, int64(run.start*store.BlockSize)); diskspace.IsFull(err) {
			return nil // fall back to the journal, whose space is preallocated
		} else if err != nil {
			return err
		}
		for at := run.start; at < run.end(); at++ {
			delete(b.small, at)
		}
		b.placed = true
	}
	return nil
}
