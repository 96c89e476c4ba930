package pg

import (
	"time"

	"zeph/internal/core/sched"
)

// load says how much the clients need a PG's OSDs. Each decision on pacing computes it once, and then only reads it.
//
// The scheduler divides time into rounds of one second. Each round starts with the clients' turn, in which no
// background work starts, and the turn grows with the throughput that the clients lose to such work. So the length of
// the turn measures the load:
//
//	level      turn              background work starts        a backfill batch lasts
//	idle       none              at any time                   as long as its size limit allows
//	moderate   under half        after the turn                four round trips
//	contended  half or more      after the turn, if it can     until the end of the round
//	                             end in time
//	paused     the whole round   never
//
// A load can also be light. A few clients lose no throughput, but each of their requests waits for whatever is in
// flight, so a batch then lasts only one short round trip. This is not a level, because the profile "clients" gives
// even light clients a contended turn.
type load struct {
	level      loadLevel
	turn       time.Duration // the clients' part of each round
	isLight    bool          // background work slows down to keep the clients' latency low
	hasWriters bool          // clients have recently written to the PG, so a batch can block them
}

// loadLevel names a range of the clients' turn. Higher levels leave less time for background work.
type loadLevel int

const (
	loadIdle      loadLevel = iota // there are no clients, or there is no scheduler
	loadModerate                   // the clients leave capacity unused
	loadContended                  // the clients use all that they get
	loadPaused                     // a client is waiting for a small object behind large ones; see sched.Scheduler.Hurry
)

// loadOf returns the load of clients that have the given turn, and only read.
func (h *host) loadOf(turn time.Duration) load {
	if turn == 0 || !h.settings.isScheduled() {
		return load{level: loadIdle}
	}
	l := load{level: loadModerate, turn: turn}
	switch {
	case turn >= sched.Round:
		l.level = loadPaused
	case turn >= sched.Round/2:
		l.level = loadContended
	}
	// A PG that is missing a replica cannot afford to slow down, and on a hard disk that costs much more than it gains.
	canSlowDown := !h.iv.isUndersized() && !h.cfg.Disk.IsSlow()
	l.isLight = canSlowDown && h.cfg.Sched.IsLight(turn)
	return l
}

// overrun returns how far work may run into the clients' turn. Reads are served beside it, so it may take the half in
// which the scheduler measures nothing. Writes may be blocked by it.
func (l load) overrun() time.Duration {
	if l.hasWriters {
		return 0
	}
	return min(l.turn/2, sched.Round-l.turn)
}

// isWorthReporting reports whether the clients slow background work down so much that the status should say so.
func (l load) isWorthReporting() bool { return l.turn >= sched.Round/4 }
