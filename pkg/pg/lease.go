package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// lease is the right of a primary to serve reads. All acting OSDs grant it for a short time, round after round (6.1).
type lease struct {
	*host
	group   *group
	clients leaseUsers

	number    uint64           // number of the newest round
	sent      time.Duration    // when the newest round was sent
	rounds    []leaseRound     // rounds that not all members have acknowledged, oldest first
	until     time.Duration    // end of the lease: reads may be served before this time (6.1)
	start     time.Duration    // when the round of this lease was sent, by the monotonic clock
	startWall osdmap.UnixMilli // the same time by the wall clock
	everHeld  bool             // there was a lease in this interval
	lastUse   time.Duration    // when a client last sent an operation, or peering last advanced
	resumed   time.Duration    // when a lease was first requested again, after clients had been idle
}

// leaseIdleTimeout is how long the lease is renewed after the last operation of a client (6.1). A later operation waits until
// the other copies have granted a new one.
const leaseIdleTimeout = 5 * time.Second

// isWanted reports whether clients need the lease at that time: operations wait, or one came a short time before. A PG that
// has just become active counts as used.
func (ls *lease) isWanted(at time.Duration) bool {
	return at < ls.lastUse+leaseIdleTimeout || ls.clients.isWaiting()
}

// noteUse makes the lease wanted for the next leaseIdleTimeout.
func (ls *lease) noteUse() { ls.lastUse = ls.now.Mono }

// isLaggy reports whether clients need the lease at that time, and it has run out. After an idle time, the PG becomes laggy
// only if the new lease takes longer than usual.
func (ls *lease) isLaggy(at time.Duration) bool {
	return ls.everHeld && at >= ls.until && at >= ls.resumed+ls.renewEvery() && ls.isWanted(at)
}

// leaseRound is a request for a lease to all acting members.
type leaseRound struct {
	number uint64
	sent   time.Duration
	wall   osdmap.UnixMilli // time of sending by the wall clock
	acks   []osdmap.OSDID   // members that have acknowledged it
}

// newRound begins a round of requests for the lease, and returns the request.
func (ls *lease) newRound() wire.PGLease {
	ls.number++
	ls.sent = ls.now.Mono
	ls.rounds = append(ls.rounds, leaseRound{number: ls.number, sent: ls.now.Mono, wall: ls.now.Wall})
	if len(ls.rounds) > 8 {
		ls.rounds = ls.rounds[1:]
	}
	ls.update()
	return wire.PGLease{
		PG: wire.PG(ls.cfg.PG), Interval: ls.iv.First, Round: ls.group.round,
		Number: ls.number, Length: ls.iv.Lease,
	}
}

// renewEvery returns the time between renewals of the lease (6.7).
func (ls *lease) renewEvery() time.Duration { return ls.iv.leaseDuration() / 4 }

// renew requests a lease if it is time. This does not depend on answers to earlier requests (6.6).
func (ls *lease) renew() {
	if ls.iv.isBelowMinSize() {
		return
	}
	if ls.number > 0 && (ls.now.Mono < ls.sent+ls.renewEvery() || !ls.isWanted(ls.now.Mono)) {
		return
	}
	if ls.now.Mono >= ls.until && ls.now.Mono >= ls.sent+ls.iv.leaseDuration() {
		ls.resumed = ls.now.Mono
	}
	l := ls.newRound()
	for _, m := range ls.iv.Acting {
		if to, ok := ls.dest(m.OSD); ok && m.OSD != ls.cfg.OSD {
			ls.emit(SendLease{To: to, Lease: l})
		}
	}
}

// handleAck counts an acknowledgement, for its own round only (H5).
func (ls *lease) handleAck(id osdmap.OSDID, l wire.PGLease) {
	if !ls.iv.isActing(id) || l.Round != ls.group.round {
		return
	}
	for i := range ls.rounds {
		r := &ls.rounds[i]
		if r.number == l.Number && !slices.Contains(r.acks, id) {
			r.acks = append(r.acks, id)
		}
	}
	ls.update()
}

// update extends the lease if all members have acknowledged a newer round. The lease begins when that round was sent, not
// when the answers came.
func (ls *lease) update() {
	for i := len(ls.rounds) - 1; i >= 0; i-- {
		r := ls.rounds[i]
		if len(r.acks) < len(ls.iv.Acting)-1 {
			continue
		}
		before := ls.until
		ls.until, ls.everHeld = max(ls.until, r.sent+ls.settings.minusDrift(ls.iv.leaseDuration())), true
		if ls.until > before {
			ls.start, ls.startWall = r.sent, r.wall
		}
		ls.rounds = slices.Clone(ls.rounds[i+1:])
		return
	}
}

// due returns when the lease has to be renewed, or has run out, which changes the state of the PG. It returns notDue while
// clients are idle.
func (ls *lease) due() time.Duration {
	switch {
	case !ls.isWanted(ls.now.Mono):
		return notDue
	case ls.isHeld():
		return min(ls.until, ls.sent+ls.renewEvery())
	}
	return ls.sent + ls.renewEvery()
}

// isHeld reports whether this OSD holds the lease now. That also holds for all events of this turn, because the clock was
// read after they were taken from the queue (8.1).
func (ls *lease) isHeld() bool {
	if ls.clockWasPaused() {
		return false
	}
	return ls.now.Mono < ls.until
}

// clockWasPaused reports whether the wall clock has leapt ahead of the monotonic one since the lease was requested (6.2).
//
// The monotonic clock of a virtual machine stands still while the machine is paused, so its leases seem to last longer. The
// wall clock leaps when it is corrected afterwards. If it leaps for another reason, reads wait for the next round of leases.
// Small corrections, for which a clock runs a little faster for a while, stay below an eighth of a lease.
func (ls *lease) clockWasPaused() bool {
	wall := time.Duration(int64(ls.now.Wall)-int64(ls.startWall)) * time.Millisecond
	return wall-(ls.now.Mono-ls.start) > ls.iv.leaseDuration()/8
}

// left returns how long the lease is valid after that time; 0 if it has run out. Unlike isHeld, it is for observers.
func (ls *lease) left(at time.Duration) time.Duration { return max(0, ls.until-at) }

// silentMembers returns the acting OSDs that have not acknowledged the oldest open round of the lease.
func (ls *lease) silentMembers() []osdmap.OSDID {
	if len(ls.rounds) == 0 {
		return nil
	}
	return ls.group.membersWhere(func(q *peer) bool { return !q.target && !slices.Contains(ls.rounds[0].acks, q.id) })
}
