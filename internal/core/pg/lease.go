package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// lease is the primary's right to serve reads. Every acting OSD grants the lease for a short time, and the primary
// renews it by periodically sending them a round of requests (6.1).
type lease struct {
	*env
	group   *group
	clients leaseUsers

	number    uint64           // number of the newest round
	sent      time.Duration    // when the newest round was sent
	rounds    []leaseRound     // rounds that not all members have acknowledged, oldest first
	until     time.Duration    // expiry of the lease; reads may be served before this time (6.1)
	start     time.Duration    // monotonic send time of the round that granted this lease
	startWall osdmap.UnixMilli // wall-clock send time of the round that granted this lease
	everHeld  bool             // a lease has been held in this interval
	lastUse   time.Duration    // when a client last sent an operation; see also notePeering
	resumed   time.Duration    // when lease requests last resumed after an idle period
}

// leaseIdleTimeout is how long the lease keeps being renewed after the last client operation (6.1). An operation that
// arrives after the lease has lapsed waits until the other replicas have granted a new lease.
const leaseIdleTimeout = 5 * time.Second

// isWanted reports whether clients need the lease at the given time, because operations are waiting or one arrived
// recently.
func (ls *lease) isWanted(at time.Duration) bool {
	return at < ls.lastUse+leaseIdleTimeout || ls.clients.isWaiting()
}

// noteUse records activity, which keeps the lease renewing for another leaseIdleTimeout.
func (ls *lease) noteUse() { ls.lastUse = ls.now.Mono }

// notePeering records that peering has advanced. In a small cluster that counts as use, which saves the first read a
// round trip. In a large one, the renewals of a new pool would cost several times as many messages as its peering.
func (ls *lease) notePeering() {
	if !ls.cfg.Scale.IsLarge {
		ls.noteUse()
	}
}

// isLaggy reports whether the lease has expired at the given time even though clients need it. After an idle period,
// the PG counts as laggy only if the new lease takes longer than one renewal interval to arrive.
func (ls *lease) isLaggy(at time.Duration) bool {
	return ls.everHeld && at >= ls.until && at >= ls.resumed+ls.renewEvery() && ls.isWanted(at)
}

// leaseRound is one lease request sent to all acting members.
type leaseRound struct {
	number uint64
	sent   time.Duration
	wall   osdmap.UnixMilli // send time on the wall clock
	acks   []osdmap.OSDID   // members that have acknowledged it
}

// newRound starts a new lease round and returns its request.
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

// renew requests a lease if renewal is due, whether or not earlier requests were acknowledged (6.6).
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
		if to, ok := ls.host.dest(m.OSD); ok && m.OSD != ls.cfg.OSD {
			ls.host.emit(SendLease{To: to, Lease: l})
		}
	}
}

// handleAck records a member's acknowledgement of a lease request. The acknowledgement counts only toward the round
// that it names, never toward a later one (H5).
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

// update extends the lease if all members have acknowledged a newer round. The lease runs from the time that round was
// sent, not from when the acknowledgements arrived.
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

// due returns the time of the next renewal or of the lease's expiry, whichever comes first. Expiry needs a tick because
// it changes the PG's state. The result is notDue while clients are idle.
func (ls *lease) due() time.Duration {
	switch {
	case !ls.isWanted(ls.now.Mono):
		return notDue
	case ls.isHeld():
		return min(ls.until, ls.sent+ls.renewEvery())
	}
	return ls.sent + ls.renewEvery()
}

// isHeld reports whether this OSD currently holds the lease. The result is valid for the whole batch of events that the
// OSD is processing, because the clock was read after those events were dequeued (8.1).
func (ls *lease) isHeld() bool {
	if ls.clockWasPaused() {
		return false
	}
	return ls.now.Mono < ls.until
}

// clockWasPaused reports whether the monotonic clock may have been paused since the lease was requested, which shows as
// the wall clock having advanced further than the monotonic clock (6.2).
//
// A virtual machine's monotonic clock stops while the machine is paused, so an expired lease can appear valid. The
// pause is detectable because the wall clock jumps forward when it is corrected afterwards. If the wall clock jumps for
// some other reason, reads merely wait for the next lease round. Gradual corrections (slewing) stay below the
// threshold, which is an eighth of the lease duration.
func (ls *lease) clockWasPaused() bool {
	wall := time.Duration(int64(ls.now.Wall)-int64(ls.startWall)) * time.Millisecond
	return wall-(ls.now.Mono-ls.start) > ls.iv.leaseDuration()/8
}

// left returns how much of the lease remains at the given time, or 0 if it has expired. Unlike isHeld, it takes the
// time as a parameter, so that it can be used to inspect the PG between steps.
func (ls *lease) left(at time.Duration) time.Duration { return max(0, ls.until-at) }

// silentMembers returns the acting OSDs that have not acknowledged the oldest outstanding lease round.
func (ls *lease) silentMembers() []osdmap.OSDID {
	if len(ls.rounds) == 0 {
		return nil
	}
	return ls.group.membersWhere(func(q *peer) bool { return !q.target && !slices.Contains(ls.rounds[0].acks, q.id) })
}
