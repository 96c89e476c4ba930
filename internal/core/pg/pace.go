package pg

import (
	"time"

	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
)

// pace decides when a PG's recovery and backfill start transfers, and how many (10.4). It affects only speed.
type pace interface {
	// refill adds the budget that has accrued since the last refill.
	refill()
	// mayStart reports whether recovery may copy the next object or start the next batch.
	mayStart() bool
	// limitedBy returns what has recently held recovery back, or "" if nothing has.
	limitedBy() string

	// transfersAtOnce returns how many objects recovery may currently transfer concurrently.
	transfersAtOnce() int
	// waitsForGroup reports whether recovery should let more transfers finish before it starts new ones.
	waitsForGroup(active int) bool
	// batchLimits returns the limits for the next backfill batch.
	batchLimits() batchLimits
	// batchLimitsFor is like batchLimits, but may also use what is known about the target's speed.
	batchLimitsFor(target osdmap.OSDID) batchLimits

	// spend charges one push of n bytes to the budget.
	spend(n int, forClient bool)
	// transferred records that an object of n bytes has been copied in the background.
	transferred(n uint64, startedAt time.Duration)
	// pulledForClient records that a client has waited for an object of n bytes. Such an object says little about the
	// ones that come next.
	pulledForClient(n uint64, startedAt time.Duration)
	// done records the end of a transfer that is not part of a backfill batch.
	done(startedAt time.Duration)
	// compared records how many objects of a backfill batch differed.
	compared(objects, different int)
	// batchDone records the end of a backfill batch.
	batchDone(objects int, startedAt time.Duration)
}

// pace returns the pace that the current settings select.
func (rec *recovery) pace() pace {
	if rec.settings.isScheduled() {
		return &rec.scheduledPace
	}
	return &rec.fixedPace
}

// idleFactor is how much faster recovery runs while clients are idle, if it is limited then.
const idleFactor = 8

// recoveryRates returns the operator's limits, multiplied by a factor.
func (s *Settings) recoveryRates(factor int64) sched.Rates {
	return sched.Rates{Bytes: factor * int64(s.RecoveryBytes), Pushes: factor * int64(s.RecoveryRate)}
}

// lastLimit records what last kept a transfer from starting, so that the status can explain a slow recovery.
type lastLimit struct {
	name string // such as sched.MaxBytes
	at   time.Duration
}

// ifRecent returns the limit's name, or "" if it no longer applies.
func (l lastLimit) ifRecent(now time.Duration) string {
	if now > l.at+2*sched.Round {
		return ""
	}
	return l.name
}
