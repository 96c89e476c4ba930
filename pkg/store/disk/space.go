package disk

import (
	"fmt"
	"math/bits"
	"sync"
	"syscall"
)

// extent is a range of adjacent blocks.
type extent struct{ start, n uint64 }

// space tracks which blocks of a file are in use. It is not persisted but rebuilt from the object records at every
// Open, so it cannot get out of sync with them.
//
// A block that an object releases does not become free immediately. The journal may still contain a write to it, and
// replaying that write after a crash would destroy the block's new content. The block is therefore not reused until a
// checkpoint covers the transaction that released it.
type space struct {
	mu      sync.Mutex
	used    []uint64 // bitmap of used blocks, including those waiting to be freed
	size    uint64   // number of blocks in the file
	inUse   uint64   // number of used blocks
	reserve uint64   // number of free blocks that only allocateReserved may take
	from    uint64   // where the next search for free blocks starts
	step    uint64   // preferred number of blocks to grow the file by
	extend  func(size uint64) error
	disk    func() uint64 // returns how many blocks the file could grow by; nil if unlimited
	keep    uint64        // free disk blocks to leave for the index and the journal
	freed   []extent      // released blocks that are waiting for the next checkpoint
	covered []extent      // released blocks that are waiting for the running checkpoint to finish
	waiting uint64        // number of blocks in freed and covered
	// shared holds the blocks that are claimed by two objects, or that lie past the end of a truncated file. They are
	// never freed or overwritten.
	shared map[uint64]struct{}
}

// resize records that the file has grown to size blocks.
func (s *space) resize(size uint64) {
	if size <= s.size {
		return
	}
	if s.size == 0 {
		s.used, s.inUse = []uint64{1}, 1 // block 0
	}
	before := s.size
	s.size = size
	s.used = append(s.used, make([]uint64, int((size+63)/64)-len(s.used))...)
	for block := range s.shared {
		if block >= before && block < size {
			s.used[block/64] |= 1 << (block % 64)
			s.inUse++
		}
	}
}

// mark records, during Open, that an object uses a block.
func (s *space) mark(block uint64) {
	switch {
	case block >= lostBlock:
	case block >= s.size || s.isUsed(block): // a truncated file may regrow over the block with other data
		if s.shared == nil {
			s.shared = make(map[uint64]struct{})
		}
		s.shared[block] = struct{}{}
	default:
		s.used[block/64] |= 1 << (block % 64)
		s.inUse++
	}
}

// holdBack prevents the given blocks, if they are free, from being allocated until the next checkpoint.
func (s *space) holdBack(blocks []uint64) {
	for _, block := range blocks {
		if !s.isUsed(block) {
			s.mark(block)
			s.free([]extent{{block, 1}})
		}
	}
}

func (s *space) isUsed(block uint64) bool { return s.used[block/64]>>(block%64)&1 == 1 }

// isShared reports whether the block may also belong to another object.
func (s *space) isShared(block uint64) bool {
	_, ok := s.shared[block] // no lock needed: only written during Open
	return ok
}

// allocate takes up to n adjacent free blocks. It grows the file if few blocks are free.
func (s *space) allocate(n uint64) (extent, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	free := s.size - min(s.size, s.inUse+s.reserve)
	for free <= s.size/8 {
		err := s.grow(1, n, s.keep)
		if free = s.size - min(s.size, s.inUse+s.reserve); free > 0 {
			break
		}
		if err != nil {
			return extent{}, err
		}
	}
	return s.takeAnywhere(min(n, free)), nil
}

// ensure reserves n blocks for allocateReserved, replacing any earlier reservation.
func (s *space) ensure(n uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reserve = 0
	for s.size-s.inUse < n {
		free := s.size - s.inUse
		if err := s.grow(n-free, n-free, s.keep/2); err != nil {
			return err
		}
	}
	if n > 0 && s.size-s.inUse < n+s.step/4 { // grow early, so that osdmaps still fit when the disk fills up
		_ = s.grow(1, n, s.keep)
	}
	s.reserve = n
	return nil
}

// allocateReserved takes up to n adjacent blocks from those that ensure has reserved.
func (s *space) allocateReserved(n uint64) (extent, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.inUse >= s.size {
		if err := s.grow(1, n, 0); err != nil {
			return extent{}, err
		}
	}
	e := s.takeAnywhere(n)
	s.reserve -= min(e.n, s.reserve)
	return e, nil
}

// takeAnywhere takes up to n adjacent free blocks. At least one block must be free.
func (s *space) takeAnywhere(n uint64) extent {
	if e, ok := s.take(s.from, n); ok {
		return e
	}
	e, _ := s.take(0, n)
	return e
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

// grow tries to extend the file by step or wanted blocks, whichever is larger, while leaving keep blocks of the disk
// free. It fails if it can add fewer than least blocks. Some of the new blocks may already be in use; see mark.
func (s *space) grow(least, wanted, keep uint64) error {
	more := max(s.step, wanted+1)
	if s.disk != nil {
		free := s.disk()
		more = min(more, free-min(free, keep))
	}
	size, err := s.size+more, error(syscall.ENOSPC)
	if more >= least {
		err = s.extend(size)
	}
	if err != nil {
		return fmt.Errorf("extend the file %s from %d blocks by %d: %w", blockName, s.size, max(more, least), err)
	}
	s.resize(size)
	return nil
}

// take takes the first run of up to n free blocks at or after from.
func (s *space) take(from, n uint64) (extent, bool) {
	for block := from; block < s.size; {
		if rest := s.used[block/64] >> (block % 64); rest&1 == 1 {
			block += uint64(bits.TrailingZeros64(^rest))
			continue
		}
		e := extent{start: block}
		for ; e.n < n && block < s.size && !s.isUsed(block); block++ {
			s.used[block/64] |= 1 << (block % 64)
			e.n++
		}
		s.inUse += e.n
		s.from = block
		return e, true
	}
	return extent{}, false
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
	covered := s.covered
	s.covered = nil
	s.mu.Unlock()
	for _, e := range covered {
		s.release(e)
		s.mu.Lock()
		s.waiting -= e.n
		s.mu.Unlock()
	}
}

// release frees blocks immediately.
func (s *space) release(e extent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for block := e.start; block < e.start+e.n; block++ {
		s.used[block/64] &^= 1 << (block % 64)
	}
	s.inUse -= e.n
}

// blocks returns the number of blocks in the file.
func (s *space) blocks() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// counts returns the number of blocks in use and, separately, the number waiting to be freed.
func (s *space) counts() (inUse, waiting uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inUse - s.waiting, s.waiting
}
