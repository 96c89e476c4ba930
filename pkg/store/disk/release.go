package disk

import (
	"math"
	"time"
)

// Between batches, the committer returns unused space to the file system. Once a second it measures how much space
// recent writes have needed; this is called a space review. It then releases ("sheds") the excess blocks in short time
// slices. Only free blocks are shed, so the rules that protect a block from reuse also protect it from being shed.

const (
	// Demand for space is estimated from the blocks allocated during this many of the most recent space reviews
	// (periodic measurements of space usage).
	demandReviews = 5
	// The store counts as quiet if it committed fewer than this many transactions during the period over which demand
	// is measured; see demandReviews.
	quietTxns    = 50
	quietDeleted = 1 << 20 // a nearly idle store checkpoints once this many bytes of rows have been deleted
	// maximum time spent returning blocks to the file system before pausing; checked after each system call
	shedSlice = 2 * time.Millisecond
	shedPause = 4 // the pause after a time slice is this many times the slice's duration
)

// releaser is the committer's state for returning unused space to the file system.
type releaser struct {
	due      time.Time               // when releaseIfDue next has work to do: measuring space usage or releasing blocks
	reviewAt time.Time               // when to measure space usage next; see reviewSpace
	history  [demandReviews]activity // activity totals at the most recent calls to reviewSpace, oldest first
	demand   uint64                  // blocks allocated during the period that history covers
	deleted  int                     // approximate bytes of rows deleted since the last checkpoint started
	// address below which to look for more blocks to release; 0 if there is nothing to release
	below uint64

	// replayed is set until a checkpoint covers the batches that Open replayed. The blocks that those batches freed
	// look unused to Open, but must not be returned to the file system yet: if the end of the journal is later lost,
	// objects will refer to those blocks again.
	replayed bool
	// corrupt is set if Open found an unreadable object record. That object's blocks look free but still hold its data.
	corrupt bool
}

// activity is the amount of work done since the store was opened.
type activity struct{ blocks, txns uint64 }

// releaseIfDue reviews space usage or returns some excess blocks to the file system, if either is due.
func (s *Store) releaseIfDue() {
	r, began := &s.releaser, time.Now()
	if began.Before(r.due) {
		return
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	s.progress()
	defer s.since.Store(0)
	if !began.Before(r.reviewAt) {
		r.reviewAt = began.Add(s.cfg.reviewEvery)
		s.reviewSpace()
	}
	began = time.Now()
	for s.shedSome() {
		if took := time.Since(began); took >= shedSlice {
			r.due = time.Now().Add(shedPause * took)
			return
		}
	}
	r.due = r.reviewAt
}

// reviewSpace measures recent block allocations (the demand) and starts a pass that returns excess free blocks to the
// file system. It also starts a checkpoint if that would allow more space to be returned.
func (s *Store) reviewSpace() {
	r := &s.releaser
	then, now := r.history[0], activity{s.blocks.allocatedSoFar(), s.txns.Load()}
	r.history[copy(r.history[:], r.history[1:])] = now
	r.demand = now.blocks - then.blocks
	if !r.replayed && !r.corrupt {
		r.below = math.MaxUint64
	}
	if s.running != nil {
		return
	}
	s.closeRetiredIndex()
	s.rebuilding = s.isRebuildDue()
	freesBlocks := s.blocks.holdsBack(r.demand) || r.replayed && s.blocks.excess(r.demand) > 0
	freesPages := s.rebuilding || now.txns-then.txns < quietTxns && r.deleted > quietDeleted
	if freesBlocks || freesPages {
		s.beginCheckpoint(nil)
	}
}

// shedSome returns one run of excess blocks to the file system, and reports whether there may be more.
func (s *Store) shedSome() bool {
	r := &s.releaser
	if r.below > 0 {
		if n := s.blocks.excess(r.demand); n > 0 {
			r.below = s.blocks.shed(r.below, n)
		} else {
			r.below = 0
		}
	}
	return r.below > 0
}
