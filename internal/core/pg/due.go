package pg

import (
	"math"
	"time"

	"zeph/internal/core"
)

// Due returns the earliest time at which the PG needs a tick. It lets the OSD skip idle PGs, which are usually the
// majority.
//
// The result is derived from the current state alone, so event handlers never have to request a tick explicitly (6.6).
// While the PG is waiting for a reply, it must be ticked on every timer tick.
func (pg *PG) Due() time.Duration {
	if pg.cachedDue.step != pg.steps {
		pg.cachedDue = dueCache{pg.steps, pg.computeDue()}
	}
	return pg.cachedDue.due
}

// dueCache caches the result of Due until the next step.
type dueCache struct {
	step uint64
	due  time.Duration
}

// computeDue computes the next tick time from the current state, bypassing the cache.
func (pg *PG) computeDue() time.Duration {
	switch {
	case pg.removed || pg.m == nil:
	case pg.rejection != nil:
		return pg.nextStepAside()
	case pg.pri != nil:
		return min(pg.pri.due(), pg.own.expiryDue())
	case pg.rep != nil:
		return min(pg.rep.due(), pg.own.expiryDue())
	}
	return notDue
}

// SetBusy changes Settings.Busy on an idle PG directly, without delivering an event. It returns false if the PG is not
// idle, in which case the caller must send a Settings event, because the change may start or stop work.
func (pg *PG) SetBusy(now core.Time, busy bool) bool {
	if now.After(pg.Due()) {
		return false
	}
	pg.now = now
	if pg.states() != pg.lastState {
		return false
	}
	pg.settings.Busy = busy
	return true
}

// notDue is returned by Due when no tick is needed.
const notDue = time.Duration(math.MaxInt64)
