package pg

import (
	"time"

	"zeph/internal/sched"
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

// clientTurn returns the longest turn of any member's clients, or 0 if there are no clients or no scheduler.
func (t *turns) clientTurn() time.Duration {
	if !t.settings.isScheduled() {
		return 0
	}
	turn := t.cfg.Sched.Turn()
	for _, q := range t.group.peers {
		if q.isMember() {
			turn = max(turn, t.cfg.Sched.TurnOf(q.id, t.now.Mono))
		}
	}
	return turn
}

// isContended reports whether a turn is so long that the clients need all of it.
func isContended(turn time.Duration) bool { return turn >= sched.Round/2 }

// favorsLatency reports whether background work should slow down for light clients with the given turn. A PG that is
// missing a replica cannot afford that, and on a hard disk it would cost much more than it gains.
func (h *host) favorsLatency(turn time.Duration) bool {
	return h.settings.isScheduled() && h.cfg.Sched.IsLight(turn) && !h.iv.isUndersized() && !h.cfg.Disk.IsSlow()
}

// take reports whether a piece of work may start now. If not, it sets a timer for when to try again.
func (t *turns) take() bool {
	turn, now := t.clientTurn(), t.now.Mono
	if turn == 0 {
		return true
	}
	if held := t.cfg.Sched.HeldUntil(); now < held && t.host.favorsLatency(turn) {
		t.retryAt(held)
		return false
	}
	round := now - t.cfg.Sched.Phase(now)
	next := round + turn
	if now >= next && now >= t.rest {
		if t.firstStart < next {
			t.firstStart = now
		}
		if now == t.firstStart || !isContended(turn) || now+t.took <= round+sched.Round+t.overrun(turn) {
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

// overrun returns how far work may run into the clients' turn. Reads are served beside it, so it may take the half in
// which the scheduler measures nothing. Writes may be blocked by it.
func (t *turns) overrun(turn time.Duration) time.Duration {
	if t.hasWriters() {
		return 0
	}
	return min(turn/2, sched.Round-turn)
}

// hasWriters reports whether clients have recently written to the PG.
func (t *turns) hasWriters() bool {
	return t.counts.writeOps != t.writes || t.now.Mono < t.writtenUntil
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
	if turn := t.clientTurn(); isContended(turn) && turn < sched.Round {
		share := sched.Round - turn + t.overrun(turn)
		cycle := t.took / (share / time.Millisecond) * (sched.Round / time.Millisecond)
		t.rest = max(t.rest, min(startedAt+cycle-sched.Round/2, t.now.Mono+longestRest))
	}
}
