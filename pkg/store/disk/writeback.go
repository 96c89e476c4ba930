package disk

import (
	"maps"
	"slices"
	"sync"
)

// Small blocks are written to the page cache. If they stayed there until a checkpoint or the kernel flushed the file,
// tens of megabytes would enter the disk's queue at once, and the journal's next write would wait for all of them. So
// they are written back in the background, in slices between which the journal gets its turn. Durability does not
// depend on this: only the checkpoint's sync lets the journal be trimmed.

const (
	dirtyBlocks = 1024 // distinct blocks (4 MiB) that start a writeback; a smaller working set is absorbed by the cache
	sliceBlocks = 256  // blocks (1 MiB) that are written back at a time
)

// writeback tracks the blocks that are waiting in the page cache. It is safe for concurrent use.
type writeback struct {
	write      func(extent) // sends the modified blocks of a range to the disk, and waits for them
	background sync.WaitGroup

	mu      sync.Mutex
	dirty   map[uint64]struct{} // every checkpoint empties it, so the journal's size bounds it
	running bool                // a background writeback is in progress
}

// add records that blocks have been written to the page cache, and starts a writeback if there are enough of them.
func (w *writeback) add(e extent) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dirty == nil {
		w.dirty = make(map[uint64]struct{})
	}
	for at := e.start; at < e.end(); at++ {
		w.dirty[at] = struct{}{}
	}
	if len(w.dirty) < dirtyBlocks || w.running {
		return
	}
	w.running = true
	w.background.Go(func() {
		w.flush(func() {})
		w.mu.Lock()
		defer w.mu.Unlock()
		w.running = false
	})
}

// flush writes back the blocks that are waiting, in the order of their addresses. It calls progress after each slice.
func (w *writeback) flush(progress func()) {
	w.mu.Lock()
	dirty := w.dirty
	w.dirty = nil
	w.mu.Unlock()
	for slice := range slices.Chunk(slices.Sorted(maps.Keys(dirty)), sliceBlocks) {
		w.write(between(slice[0], slice[len(slice)-1]+1))
		progress()
	}
}
