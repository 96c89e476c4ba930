package disk

import (
	"math"
	"time"
)

// Between batches, the committer returns unused space to the file system. Once a second it reviews how much space
// recent writes have needed, and then sheds the excess blocks in short slices. Only free blocks are shed, so the rules
// that protect a block from reuse also protect it from being shed.

const (
	demandReviews = 5                    // the demand is the number of blocks allocated during this many reviews
	quietTxns     = 50                   // the store is quiet if it committed fewer transactions during those reviews
	quietDeleted  = 1 << 20              // a quiet store checkpoints once this many bytes of rows have been deleted
	shedSlice     = 2 * time.Millisecond // a slice ends with the first system call that exceeds this time
	shedPause     = 4                    // the pause after a slice, as a multiple of its duration
)

// releaser is the committer's state for returning space.
type releaser struct {
	due      time.Time               // when to run the next review or slice
	reviewAt time.Time               // when to run the next review
	history  [demandReviews]activity // totals at the latest reviews, oldest first
	demand   uint64                  // in blocks
	deleted  int                     // approximate bytes of rows deleted since the last checkpoint started
	below    uint64                  // address below which the next slice sheds blocks; 0 if there is nothing to shed

	// replayed is set until a checkpoint covers the batches that Open replayed. Open finds the blocks that these batches
	// freed unreferenced, but they are needed again if the end of the journal turns out to be lost.
	replayed bool
	// corrupt is set if Open found an unreadable record, whose blocks look free although they still hold its data.
	corrupt bool
}

// activity is the amount of work done since the store was opened.
type activity struct{ blocks, txns uint64 }

// releaseIfDue runs a review or a slice if it is time for one.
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

// reviewSpace measures the demand, starts a pass over the free blocks, and starts a checkpoint if that would allow more
// space to be returned.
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

// shedSome sheds one run of excess blocks, and reports whether there may be more.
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
