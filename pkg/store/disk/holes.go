package disk

import (
	"os"
	"slices"

	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// The store returns free blocks to the file system ("sheds" them) in two ways: it truncates the file if the blocks are
// at its end, and otherwise it punches a hole. The allocator treats a hole as used until the space has been
// preallocated again, so every block that it hands out can be written even on a full disk. The highest free blocks are
// shed first, and the lowest holes are filled first, except by large writes (see longruns.go).

const (
	slackShare = 7    // the file keeps one free block for every 7 in use, which limits fragmentation
	shedBlocks = 1024 // maximum blocks (4 MiB) released per system call, because the call blocks writes to the file
)

// backed returns the number of blocks that take disk space. mu must be held.
func (s *space) backed() uint64 { return s.size - s.inHoles }

// backedBlocks returns the number of blocks that take disk space.
func (s *space) backedBlocks() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.backed()
}

// setHole turns free blocks into a hole, or a hole into free blocks.
func (s *space) setHole(e extent, hole bool) {
	s.used.set(e, hole)
	s.holes.set(e, hole)
	if hole {
		s.inUse, s.inHoles, s.firstHole = s.inUse+e.n, s.inHoles+e.n, min(s.firstHole, e.start)
	} else {
		s.inUse, s.inHoles = s.inUse-e.n, s.inHoles-e.n
		s.indexFree(e)
	}
}

// fillHoles turns up to n blocks of the lowest holes into free blocks.
func (s *space) fillHoles(n uint64) error {
	for n > 0 && s.inHoles > 0 {
		s.firstHole = s.holes.skip(s.firstHole, s.size, false)
		e := between(s.firstHole, s.holes.skip(s.firstHole, min(s.size, s.firstHole+n), true))
		if err := s.file.Fill(e.bytes()); err != nil {
			return err
		}
		s.setHole(e, false)
		n -= e.n
	}
	return nil
}

// forgetHoles turns all holes into free blocks without preallocating them.
func (s *space) forgetHoles() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, word := range s.holes {
		s.used[i] &^= word
	}
	clear(s.holes)
	s.indexFree(extent{0, s.size})
	s.inUse, s.inHoles = s.inUse-s.inHoles, 0
}

// excess returns how many free blocks the file does not need. demand is the number of blocks allocated recently.
//
// The file keeps enough free blocks to cover the minimum slack (see slackShare), two growth steps, and twice the
// demand. Freed blocks that are waiting for a checkpoint count towards this total, up to one growth step plus the
// demand (see holdsBack). This margin prevents a steady workload from making the file alternately shrink and grow.
// Fewer blocks are kept if the file would otherwise exceed the store's configured size.
func (s *space) excess(demand uint64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	busy, free := s.inUse-s.inHoles, s.size-s.inUse
	keep := busy/slackShare + 2*(s.step+demand) - min(s.waiting, s.step+demand)
	if most := s.ceiling(0); most < busy+keep {
		keep = max(most-min(most, busy), s.step/2)
	}
	return free - min(free, max(keep, s.reserve))
}

// holdsBack reports whether so many freed blocks are waiting for a checkpoint that they keep the file larger than it
// should be.
func (s *space) holdsBack(demand uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	exceedsDemand := s.waiting > s.step+demand
	return exceedsDemand || (s.waiting > s.step/2 && s.backed() > s.ceiling(0))
}

// shed returns up to n adjacent free blocks to the file system, taking the highest ones below end. It returns the
// address to continue from, or 0 if there are no such blocks or the file system cannot take them back.
func (s *space) shed(end, n uint64) (next uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.lastFree(end, min(n, shedBlocks))
	if e.n == 0 {
		return e.start
	}
	s.returned += e.n
	if e.end() < s.size {
		if s.file.Punch(e.bytes()) != nil {
			return 0
		}
		s.setHole(e, true)
		return e.start
	}
	size := s.holes.skipBack(0, e.start, true)
	if s.file.Shorten(int64(size*store.BlockSize)) != nil {
		return 0
	}
	s.setHole(between(size, e.start), false)
	s.size, s.used, s.holes = size, s.used.resized(size), s.holes.resized(size)
	return size
}

// lastFree returns the highest run of up to n free blocks below end that is worth shedding. mu must be held.
func (s *space) lastFree(end, n uint64) extent {
	if s.units != nil {
		return s.lastFreeUnits(end, n)
	}
	end = s.used.skipBack(0, min(end, s.size), true)
	return between(s.used.skipBack(end-min(end, n), end, false), end)
}

// shedSoFar returns the number of blocks shed since Open.
func (s *space) shedSoFar() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.returned
}

// emptyRanges returns the file's holes. If the file system cannot tell them from blocks that were preallocated but
// never written, it includes those, and starts with the ranges that are most likely to be preallocated: the end of the
// file, where the store truncates instead of punching, and then the lowest, which it refills first.
func (b *blockFile) emptyRanges() (empty []extent) {
	add := func(start, end int64) {
		if first, last := blocksOf(uint64(start)), min(b.size, uint64(end)/store.BlockSize); first < last {
			empty = append(empty, between(first, last))
		}
	}
	if diskspace.Holes(b.Name(), int64(b.size*store.BlockSize), add) == nil {
		return empty
	}
	empty = nil
	for start, end := b.NextHole(0); start < end; start, end = b.NextHole(end) {
		add(start, end)
	}
	if last := len(empty) - 1; last > 0 && empty[last].end() == b.size {
		return slices.Concat(empty[last:], empty[:last])
	}
	return empty
}

// ownedBlocks is like backedBlocks, but leaves out blocks that the file system could not preallocate. Until those are
// written, their space is still part of the disk's free space.
func (b *blockFile) ownedBlocks() uint64 {
	backed := b.backedBlocks()
	if b.ownsSpace {
		return backed
	}
	info, err := os.Stat(b.Name())
	if err != nil {
		return backed
	}
	return min(backed, allocated(info)/store.BlockSize)
}

// findHoles determines which free blocks are holes, once Open has marked the blocks in use.
//
// Unlike real holes, any unwritten blocks among the empty ranges count towards the file's disk usage, so subtracting
// all other blocks from the disk usage gives their number.
func (b *blockFile) findHoles() error {
	info, err := os.Stat(b.Name())
	if err != nil {
		return err
	}
	owned := allocated(info) / store.BlockSize
	if owned >= b.size {
		return nil
	}
	empty, written := b.emptyRanges(), b.size
	for _, e := range empty {
		written -= e.n
	}
	unwritten := owned - min(owned, written)
	for _, e := range empty {
		n := min(unwritten, e.n)
		unwritten -= n
		for free := range b.used.gaps(extent{e.start, n}) {
			// These blocks should already be preallocated, so Fill normally uses no additional space. It is needed only
			// if their number was overestimated, because the file's disk usage also includes file system metadata.
			_ = b.Fill(free.bytes())
		}
		for free := range b.used.gaps(between(e.start+n, e.end())) {
			b.setHole(free, true)
		}
	}
	b.ownsSpace = b.ownsSpace && owned >= b.backed()
	return nil
}
