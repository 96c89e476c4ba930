package disk

import (
	"zeph/internal/diskspace"
	"zeph/pkg/store"
)

// The journal protects blocks from torn overwrites, which a newly allocated block does not need. A batch that creates
// many small objects, as recovery does, therefore treats their blocks like one large payload: it writes them once, and
// syncs them before the journal.

// defaultLongRun is the number of adjacent new blocks (128 KiB) at which writing them only once outweighs the extra sync.
const defaultLongRun = 32

// noteNew records that the batch has allocated a block for a small write.
func (b *batch) noteNew(at uint64) {
	if last := len(b.fresh) - 1; last >= 0 && b.fresh[last].end() == at {
		b.fresh[last].n++
		return
	}
	b.fresh = append(b.fresh, extent{at, 1})
}

// placeNew writes long runs of new blocks to the block file, and removes them from the journaled blocks. It writes through
// the page cache, because small objects are often read again soon.
func (b *batch) placeNew() error {
	if !b.c.blocks.ownsSpace || b.c.blocks.held.any.Load() { // the sync could fail for lack of space, which is fatal
		return nil
	}
	for _, run := range b.fresh {
		if run.n < b.c.cfg.longRun {
			continue
		}
		content := b.c.adjacent[:0]
		for at := run.start; at < run.end(); at++ {
			content = append(content, b.small[at]...)
		}
		if b.c.adjacent = content; uint64(len(content)) < run.n*store.BlockSize {
			continue // the batch has freed some of the blocks again
		}
		if _, err := b.c.blocks.WriteAt(content, int64(run.start*store.BlockSize)); diskspace.IsFull(err) {
			return nil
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
