package pg

import (
	"math"
	"time"

	"zeph/pkg/core"
)

// Due returns the time from which on the PG needs ticks. Most PGs are idle most of the time, and would only look at the clock.
//
// The result follows from the present state alone. So the handler of an event cannot forget to request a tick (6.6). While the
// PG waits for an answer, every tick is due.
func (pg *PG) Due() time.Duration {
	if pg.cachedDue.step != pg.steps {
		pg.cachedDue = dueCache{pg.steps, pg.computeDue()}
	}
	return pg.cachedDue.due
}

// dueCache is the result of Due after a step.
type dueCache struct {
	step uint64
	due  time.Duration
}

// computeDue returns the result of Due for the present state.
func (pg *PG) computeDue() time.Duration {
	switch {
	case pg.removed || pg.m == nil:
	case pg.pri != nil:
		return pg.pri.due()
	case pg.rep != nil:
		return pg.rep.due()
	}
	return notDue
}

// SetBusy changes Settings.Busy of an idle PG without an event. It reports false if the PG is not idle. Then the change needs a
// Settings event, because work of the PG may begin or end with it.
func (pg *PG) SetBusy(now core.Time, busy bool) bool {
	if now.After(pg.Due()) {
		return false
	}
	if pg.now = now; pg.states() != pg.lastState {
		return false
	}
	pg.settings.Busy = busy
	return true
}

// notDue is the result of Due if no tick is needed.
const notDue = time.Duration(math.MaxInt64)
