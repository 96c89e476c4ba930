package disk

// Removing small objects leaves short gaps, and a large write that used them would need a disk request for each. It
// therefore takes the first of these that is possible:
//
//  1. the next free run that holds all of it, or regionBlocks of it
//  2. such a run that includes holes, which are preallocated again
//  3. new blocks at the end of the file
//  4. the same for half the length, and so on down to single blocks
//
// Steps 2 and 3 take disk space although blocks are free, so they are skipped if space is short. Small writes have a
// cursor of their own and take any free block, so they fill the gaps.

const lostFreeBlock = "disk: the index of runs has lost a free block"

// allocate takes up to n adjacent free blocks for a large write. It grows the file if few blocks are free.
func (s *space) allocate(n uint64) (extent, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	want := min(n, regionBlocks)
	if s.inHoles > 0 { // avoid keepSlack, which refills the lowest holes however short they are
		if start, ok := s.provideRun(want); ok && s.available() >= n+s.step/4 {
			return s.take(&s.longFrom, start, n), nil
		}
	}
	if err := s.keepSlack(n); err != nil {
		return extent{}, err
	}
	for ; want > 0; want /= 2 {
		if start, ok := s.provideRun(want); ok {
			return s.take(&s.longFrom, start, min(n, s.available())), nil
		}
	}
	panic(lostFreeBlock)
}

// provideRun finds or creates a run of n free blocks.
func (s *space) provideRun(n uint64) (start uint64, ok bool) {
	start, ok = s.nextRun(s.longFrom, n)
	wasRefused := s.refusedRun > 0 && n >= s.refusedRun
	if ok || n < directBlocks || wasRefused {
		return start, ok
	}
	run, err := s.growRun(n)
	if err != nil { // shorter runs from the free blocks will do
		s.refusedRun = directBlocks
		return 0, false
	}
	if run.n == 0 {
		return 0, false
	}
	s.units.noteFreed()
	if next, _ := s.nextRun(s.from, 1); next >= run.start && next < run.end() {
		s.from = run.end() // send small writes on to the gaps
	}
	return s.nextRun(run.start, n)
}

// growRun preallocates a run of at least n blocks, or returns an empty one if the space cannot be spared. It adds as
// many blocks as were allocated recently, which saves system calls, and is not so much that they would be shed again.
// A refusal is remembered, because each of the many short runs of a write would otherwise ask the file system again.
func (s *space) growRun(n uint64) (extent, error) {
	length := max(n, min(s.step, s.taken-s.takenBefore)) + 1 // one more for a partial last block
	room := s.roomAbove(s.backed())
	if start, ok := s.vacantRuns.find(s.notVacant(), 0, n); ok {
		length = min(length, room)
		if length < n {
			s.refusedRun = length + 1
			return extent{}, nil
		}
		return s.fillRun(start, s.alignEnd(start+length, start+n))
	}
	start := s.used.skipBack(0, s.size, false)
	roomAtEnd := room - min(room, s.inHoles)
	end := s.alignEnd(s.size+min(length, roomAtEnd), start+n)
	if end < start+n {
		s.refusedRun = min(n, max(end-start, room)+1) // a shorter run may still fit into holes
		return extent{}, nil
	}
	return between(start, end), s.extend(end)
}

// alignEnd rounds the end of a new run down to a whole unit (see btrfs.go), unless it would then be below least.
func (s *space) alignEnd(end, least uint64) uint64 {
	if aligned := end - end%unitBlocks; s.units != nil && aligned >= least {
		return aligned
	}
	return end
}

// roomAbove returns by how many blocks the file may grow just to get a longer run, if it counts as having size blocks.
// The disk must keep more free space than the file does, because the index and other stores cannot use the file's.
func (s *space) roomAbove(size uint64) uint64 {
	most := s.ceiling(0)
	if s.disk != nil {
		all := s.inUse - s.inHoles + s.disk()
		most = min(most, all-min(all, 2*s.keep))
	}
	return most - min(most, size)
}

// fillRun preallocates the holes from start up to end or the first block in use, and returns the resulting free run.
func (s *space) fillRun(start, end uint64) (extent, error) {
	end = min(end, s.size)
	for at := start; ; {
		at = s.used.skip(at, end, false)
		hole := between(at, s.holes.skip(at, end, true))
		if hole.n == 0 {
			return between(start, at), nil
		}
		if err := s.file.Fill(hole.bytes()); err != nil {
			return extent{}, err
		}
		s.setHole(hole, false)
	}
}

// nextRun finds the first run of n free blocks at or after from, or else the first one in the file.
func (s *space) nextRun(from, n uint64) (start uint64, ok bool) {
	if end := from + n; end <= s.size && s.used.skip(from, end, false) == end {
		return from, true
	}
	if start, ok := s.freeRuns.find(s.notFree(), from, n); ok {
		return start, true
	}
	return s.freeRuns.find(s.notFree(), 0, n)
}

func (s *space) notFree() obstacles   { return obstacles{used: s.used, size: s.size} }
func (s *space) notVacant() obstacles { return obstacles{used: s.used, except: s.holes, size: s.size} }

// indexFree must be called after blocks have become free.
func (s *space) indexFree(e extent) {
	s.freeRuns.add(s.notFree(), e)
	s.vacantRuns.add(s.notVacant(), e)
}

// measureDemandFrom sets the value of allocatedSoFar after which allocations count as recent.
func (s *space) measureDemandFrom(taken uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takenBefore = taken
}
