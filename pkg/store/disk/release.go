package disk

import (
	"math"
	"sync/atomic"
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

// releaser returns unused space to the file system. Only the committer uses it.
type releaser struct {
	*env
	index       *indexDB
	capacity    *capacity
	checkpoints *checkpoints

	due      time.Time               // when releaseIfDue next has work to do: measuring space usage or releasing blocks
	reviewAt time.Time               // when to measure space usage next; see reviewSpace
	history  [demandReviews]activity // activity totals at the most recent calls to reviewSpace, oldest first
	demand   uint64                  // blocks allocated during the period that history covers
	// address below which to look for more blocks to release; 0 if there is nothing to release
	below      uint64
	published  uint64 // see publishShed
	publishing atomic.Bool

	// corrupt is set if Open found an unreadable object record. That object's blocks look free but still hold its data.
	corrupt bool
}

// activity is the amount of work done since the store was opened.
type activity struct{ blocks, txns uint64 }

// releaseIfDue reviews space usage or returns some excess blocks to the file system, if either is due.
func (r *releaser) releaseIfDue() {
	began := time.Now()
	if began.Before(r.due) {
		return
	}
	r.committing.Lock()
	defer r.committing.Unlock()
	r.progress()
	defer r.since.Store(0)
	if !began.Before(r.reviewAt) {
		r.reviewAt = began.Add(r.cfg.reviewEvery)
		r.publishShed()
		r.reviewSpace()
	}
	began = time.Now()
	for r.shedSome() {
		if took := time.Since(began); took >= shedSlice {
			r.due = time.Now().Add(shedPause * took)
			return
		}
	}
	r.publishShed()
	r.due = r.reviewAt
}

// reviewSpace measures recent block allocations (the demand) and starts a pass that returns excess free blocks to the
// file system. It also starts a checkpoint if that would allow more space to be returned.
func (r *releaser) reviewSpace() {
	then, now := r.history[0], activity{r.blocks.allocatedSoFar(), r.meter.txns.Load()}
	r.history[copy(r.history[:], r.history[1:])] = now
	r.demand = now.blocks - then.blocks
	r.blocks.measureDemandFrom(then.blocks)
	if !r.checkpoints.replayed && !r.corrupt {
		r.below = math.MaxUint64
	}
	if r.checkpoints.running != nil {
		return
	}
	r.index.closeRetired()
	r.checkpoints.rebuilding = r.index.isRebuildDue(r.capacity.free)
	freesBlocks := r.blocks.holdsBack(r.demand) || (r.checkpoints.replayed && r.blocks.excess(r.demand) > 0)
	freesPages := r.checkpoints.rebuilding || (now.txns-then.txns < quietTxns && r.checkpoints.deleted > quietDeleted)
	if freesBlocks || freesPages {
		r.checkpoints.begin(nil)
	}
}

// shedSome returns one run of excess blocks to the file system, and reports whether there may be more.
func (r *releaser) shedSome() bool {
	if r.below > 0 {
		if n := r.blocks.excess(r.demand); n > 0 {
			r.below = r.blocks.shed(r.below, n)
		} else {
			r.below = 0
		}
	}
	return r.below > 0
}
