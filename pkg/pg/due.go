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
		return notDue
	case pg.pri != nil && pg.isIdle():
		return min(pg.pri.lease.due(), pg.statsDue(), pg.pri.scrub.due())
	case pg.pri != nil:
		return 0
	case pg.rep == nil:
		return notDue
	}
	return pg.replicaDue()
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

// replicaDue returns the result of Due for a copy that is not the primary.
func (pg *PG) replicaDue() time.Duration {
	r, due := pg.rep, notDue
	if pg.iv.isStray(pg.cfg.OSD) {
		due = r.lastAnnounced + announceRepeats*pg.settings.Repeat
	}
	return min(due, r.recoveryGrant.expiry(), r.scrubGrant.expiry())
}

// isIdle reports whether a primary has nothing to do except renewing its lease: no operation waits, no message has to be
// repeated, nothing is missing, all members have the newest history, and no older lease runs.
func (pg *PG) isIdle() bool {
	p := pg.pri
	if p.phase != active || !pg.bounds.isEmpty() || pg.pri.queue.isWaiting() || p.wantActing != nil {
		return false
	}
	if !p.recovery.isIdle() {
		return false
	}
	if !p.scrub.isIdle() {
		return false
	}
	for _, q := range p.group.peers {
		if q.isMember() && !pg.needsNothing(q) || !q.isMember() && q.info != nil && !q.hasNoCopy {
			return false
		}
	}
	return pg.actingIsIdeal()
}

// needsNothing reports whether an acting member has everything: its activation, all objects and the newest history. Then
// nothing has to be sent to it or repeated.
func (pg *PG) needsNothing(q *peer) bool {
	return q.activated && !q.target && !q.stalled && q.missing.len() == 0 && pg.knowsHistory(q)
}
