package disk

import (
	"fmt"
	"math"
	"sync"
	"syscall"

	"zeph/pkg/store"
)

// extent is a range of adjacent blocks.
type extent struct{ start, n uint64 }

func between(start, end uint64) extent { return extent{start, end - start} }

func (e extent) end() uint64 { return e.start + e.n }

// bytes returns the extent's offset and length in bytes.
func (e extent) bytes() (off, n int64) {
	return int64(e.start * store.BlockSize), int64(e.n * store.BlockSize)
}

// sparseFile is the part of blockio.File that changes how much disk space a file takes.
type sparseFile interface {
	Extend(size int64) error
	Shorten(size int64) error
	Punch(off, n int64) error
	Fill(off, n int64) error
}

// space tracks which blocks of a file are in use. It is not persisted but rebuilt from the object records at every
// Open, so it cannot get out of sync with them.
//
// A block that an object releases does not become free immediately. The journal may still contain a write to it, and
// replaying that write after a crash would destroy the block's new content. The block is therefore not reused until a
// checkpoint covers the transaction that released it.
type space struct {
	mu      sync.Mutex
	file    sparseFile
	used    blockSet      // blocks that cannot be allocated: those in use, waiting to be freed, or in holes
	size    uint64        // number of blocks in the file
	inUse   uint64        // number of blocks set in used
	reserve uint64        // number of free blocks that only allocateReserved may take
	from    uint64        // where the next search for a small write starts
	step    uint64        // preferred number of blocks to grow the file by
	limit   uint64        // maximum file size in blocks, derived from the store's configured size; 0 if unlimited
	taken   uint64        // number of blocks allocated since Open
	disk    func() uint64 // returns how many blocks the file could grow by; nil if unlimited
	keep    uint64        // free disk blocks to leave for the index and the journal
	freed   []extent      // released blocks that are waiting for the next checkpoint
	covered []extent      // released blocks that are waiting for the running checkpoint to finish
	waiting uint64        // number of blocks in freed and covered
	// shared holds the blocks that are claimed by two objects, or that lie past the end of a truncated file. They are
	// never freed or overwritten.
	shared map[uint64]struct{}

	// The search for long runs; see longruns.go.
	freeRuns    runIndex
	vacantRuns  runIndex // runs of blocks that are either free or in holes
	longFrom    uint64   // where the next search for a large write starts
	takenBefore uint64   // the value of taken a few seconds ago
	refusedRun  uint64   // runs of this length or more are not preallocated until the next checkpoint; 0 if none

	// Blocks that were returned to the file system; see holes.go.
	holes     blockSet
	inHoles   uint64      // number of blocks set in holes
	firstHole uint64      // there is no hole below this address
	returned  uint64      // number of blocks shed since Open
	units     *unitSearch // nil unless only whole units can be shed; see btrfs.go
}

// resize records that the file has grown to size blocks.
func (s *space) resize(size uint64) {
	if size <= s.size {
		return
	}
	if s.size == 0 {
		s.used, s.inUse = blockSet{1}, 1 // block 0
	}
	before := s.size
	s.size = size
	s.used, s.holes = s.used.resized(size), s.holes.resized(size)
	s.indexFree(between(before, size))
	for block := range s.shared {
		if block >= before && block < size {
			s.used.set(extent{block, 1}, true)
			s.inUse++
		}
	}
}

// mark records, during Open, that an object uses a block.
func (s *space) mark(block uint64) {
	switch {
	case block >= lostBlock:
	// Either another object already uses the block, or the block lies past the end of a truncated file, where other
	// data may be written once the file grows again.
	case block >= s.size || s.used.has(block):
		if s.shared == nil {
			s.shared = make(map[uint64]struct{})
		}
		s.shared[block] = struct{}{}
	default:
		s.used.set(extent{block, 1}, true)
		s.inUse++
	}
}

// holdBack prevents the given blocks, if they are free, from being allocated until the next checkpoint.
func (s *space) holdBack(blocks []uint64) {
	for _, block := range blocks {
		if !s.used.has(block) {
			s.mark(block)
			s.free([]extent{{block, 1}})
		}
	}
}

// isShared reports whether the block may also belong to another object.
func (s *space) isShared(block uint64) bool {
	_, ok := s.shared[block] // no lock needed: only written during Open
	return ok
}

// available returns the number of free blocks that are not reserved.
func (s *space) available() uint64 { return s.size - min(s.size, s.inUse+s.reserve) }

// keepSlack grows the file if few blocks are available for a write of n blocks. It fails only if none is.
func (s *space) keepSlack(n uint64) error {
	for s.available() <= s.backed()/(slackShare+1) {
		err := s.grow(1, s.growthFor(n), s.keep)
		if s.available() > 0 {
			break
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ensure reserves n blocks for allocateReserved, replacing any earlier reservation.
func (s *space) ensure(n uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reserve = 0
	for s.size-s.inUse < n {
		free := s.size - s.inUse
		if err := s.grow(n-free, s.growthFor(n), s.keep/2); err != nil {
			return err
		}
	}
	if n > 0 && s.size-s.inUse < n+s.step/4 { // grow early, so that osdmaps still fit when the disk fills up
		_ = s.grow(1, s.growthFor(n), s.keep)
	}
	s.reserve = n
	return nil
}

// allocateReserved takes up to n adjacent blocks from those that ensure has reserved.
func (s *space) allocateReserved(n uint64) (extent, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.inUse >= s.size {
		if err := s.grow(1, max(s.step, n+1), 0); err != nil {
			return extent{}, err
		}
	}
	start, ok := s.nextRun(s.from, 1)
	if !ok {
		panic(lostFreeBlock)
	}
	e := s.take(&s.from, start, n)
	s.reserve -= min(e.n, s.reserve)
	return e, nil
}

// allocateAt is like allocateReserved for one block, but takes the preferred one if it is free. 0 prefers none.
func (s *space) allocateAt(preferred uint64) (extent, error) {
	if preferred == 0 || !s.takeIfFree(preferred) {
		return s.allocateReserved(1)
	}
	return extent{preferred, 1}, nil
}

func (s *space) takeIfFree(block uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if block >= s.size || s.used.has(block) {
		return false
	}
	s.take(new(uint64), block, 1)
	s.reserve -= min(1, s.reserve)
	return true
}

// setKeep sets how many free disk blocks must be left for the index and the journal.
func (s *space) setKeep(blocks uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keep = blocks
}

// kept returns how many free disk blocks must be left for the index and the journal.
func (s *space) kept() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keep
}

// setLimit sets the maximum number of blocks that the file may occupy under the store's configured size.
func (s *space) setLimit(blocks uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit = blocks
}

// ceiling returns the maximum number of blocks that the file may occupy, where wanted is the number of additional
// blocks that the caller needs. The size limit restricts only free blocks and blocks waiting for a checkpoint, not
// blocks in use, so after a checkpoint there is always room for a transaction that Submit has accepted.
func (s *space) ceiling(wanted uint64) uint64 {
	if s.limit == 0 {
		return math.MaxUint64
	}
	return max(s.limit, s.inUse-s.inHoles-s.waiting+s.reserve+max(s.step/2, wanted+1))
}

// growthFor returns how many blocks the file should grow by, where wanted is the number of additional blocks that the
// caller needs.
func (s *space) growthFor(wanted uint64) uint64 {
	most := s.ceiling(wanted)
	return min(max(s.step, wanted+1), most-min(most, s.backed()))
}

// grow adds free blocks by filling holes or, if there are none, by extending the file. It tries to add the number of
// blocks given by more, and fails if it cannot add the number given by least while leaving keep blocks free on the
// disk. Some of the new blocks may already be in use; see mark.
func (s *space) grow(least, more, keep uint64) (err error) {
	if s.disk != nil && more > 0 {
		free := s.disk()
		more = min(more, free-min(free, keep))
	}
	s.units.noteFreed()
	switch {
	case more < least:
		err = syscall.ENOSPC
	case s.inHoles > 0:
		err = s.fillHoles(more)
	default:
		err = s.extend(s.size + more)
	}
	if err != nil {
		return fmt.Errorf("extend the file %s from %d blocks by %d: %w", blockName, s.backed(), max(more, least), err)
	}
	return nil
}

// extend grows the file to size blocks.
func (s *space) extend(size uint64) error {
	if err := s.file.Extend(int64(size * store.BlockSize)); err != nil {
		return err
	}
	s.resize(size)
	return nil
}

// take takes up to n adjacent free blocks from start on, and moves a cursor past them.
func (s *space) take(cursor *uint64, start, n uint64) extent {
	e := between(start, s.used.skip(start, min(s.size, start+n), false))
	s.used.set(e, true)
	s.inUse, s.taken, *cursor = s.inUse+e.n, s.taken+e.n, e.end()
	return e
}

// allocatedSoFar returns the number of blocks allocated since Open.
func (s *space) allocatedSoFar() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.taken
}

// free releases blocks that objects no longer use. They become reusable after a checkpoint.
func (s *space) free(freed []extent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.freed = append(s.freed, freed...)
	for _, e := range freed {
		s.waiting += e.n
	}
}

// beginCheckpoint records that the new checkpoint covers everything freed so far.
func (s *space) beginCheckpoint() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.covered, s.freed = append(s.covered, s.freed...), nil
}

// endCheckpoint frees the blocks that the checkpoint covers.
func (s *space) endCheckpoint() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.covered {
		s.used.set(e, false)
		s.indexFree(e)
		s.inUse, s.waiting = s.inUse-e.n, s.waiting-e.n
	}
	if len(s.covered) > 0 {
		s.units.noteFreed()
	}
	s.covered, s.refusedRun = nil, 0
}

// release frees blocks immediately.
func (s *space) release(e extent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used.set(e, false)
	s.indexFree(e)
	s.inUse -= e.n
	s.units.noteFreed()
}

// blocks returns the number of blocks in the file, including holes.
func (s *space) blocks() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// counts returns the number of blocks in use and, separately, the number waiting to be freed.
func (s *space) counts() (inUse, waiting uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inUse - s.inHoles - s.waiting, s.waiting
}
