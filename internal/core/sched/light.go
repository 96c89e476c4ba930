package sched

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
)

// Clients with a light load lose no throughput to background work, so their turn is short. But each of their requests
// waits for whatever is in flight. This file keeps that little, and out of the way of peering.

const (
	// ObjectCost is what copying an object costs apart from its data, in bytes of data that take as long.
	ObjectCost = 32 << 10
	leastBatch = 1 << 20 // in a smaller batch, the round trips would take most of the time

	// A target that always needs longer than this to commit a message and reply has a hard disk, or is far away. Small
	// batches would make its backfill several times slower.
	quickCommit = 5 * time.Millisecond
	allCommits  = 32 // how many such times are kept

	// Background work is held back for about as long as PGs need to peer, but only for a part of each round.
	peeringTime, peeringTimePerPG = 20 * time.Millisecond, 10 * time.Millisecond
	longestHold                   = 3 * Round / 10
)

// target is what recent backfill batches have shown about another OSD.
type target struct {
	commits []time.Duration // round trips that included a commit, oldest first
	fits    uint64          // bytes that can be copied within the profile's delay
}

// IsLight reports whether the clients need little of the OSD, given the longest turn of a PG's members. With a profile
// that favors recovery, a short turn does not show that.
func (s *Scheduler) IsLight(turn time.Duration) bool {
	isShort := turn > 0 && turn < (s.Profile.Shortest+s.Profile.Longest)/2
	// Many clients lose little to small batches too, but those batches would crawl behind their requests.
	hasFewRequests := s.demand.alone.requests < enoughRequests
	return isShort && hasFewRequests && s.Profile.Longest > Round/2
}

// Batch describes a completed backfill batch.
type Batch struct {
	Cost   uint64        // the bytes that it copied, plus ObjectCost for each of their objects
	Took   time.Duration // in total
	Commit time.Duration // its last round trip, in which the target stored the cursor
}

// NoteBatch records a batch for a target.
func (s *Scheduler) NoteBatch(id osdmap.OSDID, b Batch) {
	if s.targets == nil {
		s.targets = map[osdmap.OSDID]target{}
	}
	t := s.targets[id]
	t.commits = append(t.commits[max(0, len(t.commits)+1-allCommits):], b.Commit)
	if b.Cost > 0 {
		fits := b.Cost * uint64(s.Profile.Delay.Microseconds()) / uint64(max(1, b.Took.Microseconds()))
		t.fits = min(fits, 2*b.Cost)
	}
	s.targets[id] = t
}

// LightBatch returns how many bytes a PG may have in flight to a target under a light load, or false if the target is
// too slow for such a limit.
func (s *Scheduler) LightBatch(id osdmap.OSDID) (uint64, bool) {
	t := s.targets[id]
	n := time.Duration(len(t.commits))
	isSlow := n > 0 && slices.Min(t.commits) > quickCommit+2*quickCommit/n // a few may all have been delayed
	return max(t.fits, leastBatch), !isSlow
}

// IsSlow reports whether the local disk is too slow for small batches. A nil *Disk is not.
func (d *Disk) IsSlow() bool { return d != nil && d.Latency > quickCommit }

// hold is a period in which peering has the OSD to itself.
type hold struct {
	until time.Duration
	since time.Duration // when the current allowance of longestHold started
	used  time.Duration // of that allowance
}

// NotePeering records that a local PG has started an interval. Its clients now wait for several commits in a row.
func (s *Scheduler) NotePeering(now time.Duration) {
	h := &s.hold
	if now >= h.since+Round {
		h.since, h.used = now, 0
	}
	from := max(h.until, now)
	added := min(max(from, now+peeringTime)+peeringTimePerPG-from, longestHold-h.used)
	h.until, h.used = from+added, h.used+added
}

// HeldUntil returns until when background work should leave the OSD to peering, under a light load.
func (s *Scheduler) HeldUntil() time.Duration { return s.hold.until }

// Stagger returns when a PG may send its log to a new backfill target, under a light load. If all PGs that have just
// peered did so at once, their clients would wait for those logs.
func (s *Scheduler) Stagger(now time.Duration) time.Duration {
	const gap, longest = 100 * time.Millisecond, 2 * Round
	s.staggered = max(s.staggered, now) + gap
	if s.staggered > now+longest {
		s.staggered = now + gap
	}
	return s.staggered
}
