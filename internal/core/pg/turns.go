package pg

import (
	"time"

	"zeph/internal/core/sched"
)

// turns tells one kind of a primary's background work when the OSD's scheduler lets it start a piece of work: a group
// of transfers, a backfill batch or a scrub chunk (10.4).
type turns struct {
	*env
	group *group

	took       time.Duration // how long the last piece took
	rest       time.Duration // no piece starts before this time, because the last one ran into the clients' turn
	firstStart time.Duration // when the first piece started after the clients' last turn
	wake       time.Duration // when the last timer fires

	writes       uint64        // the PG's count of client writes when the last piece ended
	writtenUntil time.Duration // until then, clients count as writing to the PG
}

// load returns the current load on the PG, which its busiest member determines.
func (t *turns) load() load {
	turn := t.cfg.Sched.Turn()
	for _, q := range t.group.peers {
		if q.isMember() {
			turn = max(turn, t.cfg.Sched.TurnOf(q.id, t.now.Mono))
		}
	}
	l := t.host.loadOf(turn)
	l.hasWriters = t.counts.writeOps != t.writes || t.now.Mono < t.writtenUntil
	return l
}

// take reports whether a piece of work may start now. If not, it sets a timer for when to try again.
func (t *turns) take(l load) bool {
	if l.level == loadIdle {
		return true
	}
	now := t.now.Mono
	if held := t.cfg.Sched.HeldUntil(); now < held && l.isLight {
		t.retryAt(held)
		return false
	}
	round := now - t.cfg.Sched.Phase(now)
	next := round + l.turn
	if now >= next && now >= t.rest {
		if t.firstStart < next {
			t.firstStart = now
		}
		endsInTime := now+t.took <= round+sched.Round+l.overrun()
		if now == t.firstStart || l.level == loadModerate || endsInTime {
			return true
		}
	}
	if now >= next {
		next += sched.Round
	}
	t.retryAt(next)
	return false
}

// retryAt sets a timer, unless an earlier one is pending.
func (t *turns) retryAt(at time.Duration) {
	if t.wake <= t.now.Mono || at < t.wake {
		t.wake = at
		t.host.wakeAt(at)
	}
}

// longestRest bounds the time that a slow piece of work is held against the PG.
const longestRest = 3 * sched.Round

// done records the end of a piece of work. If it took longer than background work has in a round, rounds are skipped to
// make up for that.
func (t *turns) done(startedAt time.Duration) {
	if writes := t.counts.writeOps; writes != t.writes {
		t.writes, t.writtenUntil = writes, t.now.Mono+2*longestRest
	}
	t.took = t.now.Mono - startedAt
	if l := t.load(); l.level == loadContended {
		share := sched.Round - l.turn + l.overrun()
		cycle := t.took / (share / time.Millisecond) * (sched.Round / time.Millisecond)
		t.rest = max(t.rest, min(startedAt+cycle-sched.Round/2, t.now.Mono+longestRest))
	}
}
