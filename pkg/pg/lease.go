package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// bound is the time until which another run may assume that it holds a lease of this PG.
type bound struct {
	holder wire.PGMember
	until  time.Duration
}

// addBound records a bound. The latest one of each holder counts.
func (pg *PG) addBound(holder wire.PGMember, until time.Duration) {
	if holder.GID == pg.cfg.GID {
		return // this run knows its own leases
	}
	for i := range pg.bounds {
		if pg.bounds[i].holder.GID == holder.GID {
			pg.bounds[i].until = max(pg.bounds[i].until, until)
			return
		}
	}
	pg.bounds = append(pg.bounds, bound{holder, until})
}

// assumeLeases assumes that every stored interval ended with a lease. A process calls it at its start, because it does not know
// which leases it granted before (6.4).
func (pg *PG) assumeLeases() {
	for _, iv := range append(slices.Clone(pg.own.info.Past), pg.own.info.Interval) {
		pg.assumeLease(&iv)
	}
}

// assumeLease assumes that the primary of an interval was granted a lease just now. It ignores intervals whose primary had this
// store: that run has ended, on whichever machine it was (1.6).
func (pg *PG) assumeLease(iv *wire.PGInterval) {
	if len(iv.Acting) == 0 || iv.Acting[0].Store == pg.cfg.Store {
		return
	}
	pg.addBound(iv.Acting[0], pg.now.Mono+pg.settings.plusDrift((*interval)(iv).leaseDuration()))
}

// pruneBounds removes the bounds of leases that have ended.
func (pg *PG) pruneBounds() {
	pg.bounds = slices.DeleteFunc(pg.bounds, pg.hasEnded)
}

// hasEnded reports whether the holder of a bound cannot hold a lease any more: the time has passed, or it is known to have
// stopped (6.5).
func (pg *PG) hasEnded(b bound) bool { return pg.now.After(b.until) || hasStopped(pg.m, b.holder) }

// hasStopped reports whether the map shows that a run has ended: it said goodbye, or a later run has booted. A refused
// connection proves nothing (6.5).
func hasStopped(m *osdmap.Map, holder wire.PGMember) bool {
	o, ok := m.OSD(holder.OSD)
	if !ok || o.Store != holder.Store {
		return false
	}
	if wire.GID(o.GID) == holder.GID {
		return !o.Up && o.Goodbye
	}
	return true // A later run boots only after the end of this one (1.6), and the gid in the map changes only by that.
}

// noteParticipant records that a run takes part in this interval, and so holds no lease of an older one (6.5).
func (pg *PG) noteParticipant(p core.Peer) {
	if !slices.Contains(pg.participants, p.GID) {
		pg.participants = append(pg.participants, p.GID)
	}
	pg.bounds = slices.DeleteFunc(pg.bounds, func(b bound) bool {
		return b.holder.GID == p.GID && !pg.iv.isPrimaryRun(p.GID)
	})
}

// remainingBounds returns the bounds for a message, as remaining durations (6.2, 6.3).
func (pg *PG) remainingBounds() []wire.PGBound {
	var left []wire.PGBound
	for _, b := range pg.bounds {
		if b.until > pg.now.Mono && !pg.hasEnded(b) && !pg.iv.isPrimaryRun(b.holder.GID) {
			left = append(left, wire.PGBound{Holder: b.holder, Left: uint64((b.until-pg.now.Mono)/time.Microsecond) + 1})
		}
	}
	return left
}

// mergeBounds records the bounds that a message contains.
func (pg *PG) mergeBounds(bounds []wire.PGBound) {
	for _, b := range bounds {
		if b.Left < uint64(time.Hour/time.Microsecond) && !slices.Contains(pg.participants, b.Holder.GID) {
			pg.addBound(b.Holder, pg.now.Mono+pg.settings.plusDrift(time.Duration(b.Left)*time.Microsecond))
		}
	}
}

// olderLeases returns the time until which a primary of an older interval may still serve reads; 0: none may.
func (pg *PG) olderLeases() time.Duration {
	var last time.Duration
	for _, b := range pg.bounds {
		if !pg.hasEnded(b) && !pg.iv.isPrimaryRun(b.holder.GID) {
			last = max(last, b.until)
		}
	}
	return last
}

// ---- Granting

// handleLease receives a request for a lease, or an acknowledgement.
func (pg *PG) handleLease(ev LeaseReceived) {
	id, ok := osdmap.OSDID(0), false
	if pg.m != nil && !pg.removed {
		id, ok = pg.osdOf(ev.From)
	}
	l := ev.Lease
	if !ok || l.Interval != pg.iv.First {
		return
	}
	if l.Ack {
		pg.handleLeaseAck(id, l)
		return
	}
	if ack := pg.grantLease(ev.From, l); ack.Number != 0 {
		if to, ok := pg.dest(id); ok {
			pg.emit(SendLease{To: to, Lease: ack})
		}
	}
}

// grantLease records the bound, and then returns the acknowledgement (6.1). It refuses a lease that is longer than those of the
// interval, because after a restart this copy would assume a shorter one (6.4).
func (pg *PG) grantLease(from core.Peer, l wire.PGLease) wire.PGLease {
	a := pg.iv.Acting
	if l.Number == 0 || len(a) == 0 || a[0].GID != from.GID || l.Length > pg.iv.Lease {
		return wire.PGLease{}
	}
	pg.addBound(a[0], pg.now.Mono+pg.settings.plusDrift(time.Duration(l.Length)*time.Microsecond))
	l.Ack = true
	return l
}

// ---- Holding

// leases has the leases that the primary requested in its interval.
type leases struct {
	number     uint64           // number of the newest round
	sent       time.Duration    // when the newest round was sent
	rounds     []leaseRound     // rounds that not all members have acknowledged, oldest first
	until      time.Duration    // end of the lease: reads may be served before this time (6.1)
	start      time.Duration    // when the round of this lease was sent, by the monotonic clock
	startWall  osdmap.UnixMilli // the same time by the wall clock
	everHeld   bool             // there was a lease in this interval
	lastClient time.Duration    // when a client last sent an operation
	resumed    time.Duration    // when a lease was first requested again, after clients had been idle
}

// leaseIdleTimeout is how long the lease is renewed after the last operation of a client (6.1). A later operation waits until
// the other copies have granted a new one.
const leaseIdleTimeout = 5 * time.Second

// wantsLease reports whether clients need the lease at that time: operations wait, or one came a short time before. A PG that
// has just become active counts as used.
func (pg *PG) wantsLease(at time.Duration) bool {
	p := pg.pri
	return at < max(p.leases.lastClient, p.since)+leaseIdleTimeout || len(p.writes.ops) > 0 || len(p.writes.lists) > 0
}

// isLaggy reports whether clients need the lease at that time, and it has run out. After an idle time, the PG becomes laggy
// only if the new lease takes longer than usual.
func (pg *PG) isLaggy(at time.Duration) bool {
	ls := &pg.pri.leases
	return ls.everHeld && at >= ls.until && at >= ls.resumed+pg.renewEvery() && pg.wantsLease(at)
}

// leaseRound is a request for a lease to all acting members.
type leaseRound struct {
	number uint64
	sent   time.Duration
	wall   osdmap.UnixMilli // time of sending by the wall clock
	acks   []osdmap.OSDID   // members that have acknowledged it
}

// newLeaseRound begins a round of requests for the lease, and returns the request.
func (pg *PG) newLeaseRound() wire.PGLease {
	ls := &pg.pri.leases
	ls.number++
	ls.sent = pg.now.Mono
	ls.rounds = append(ls.rounds, leaseRound{number: ls.number, sent: pg.now.Mono, wall: pg.now.Wall})
	if len(ls.rounds) > 8 {
		ls.rounds = ls.rounds[1:]
	}
	pg.updateLease()
	return wire.PGLease{
		PG: wire.PG(pg.cfg.PG), Interval: pg.iv.First, Round: pg.pri.group.round,
		Number: ls.number, Length: pg.iv.Lease,
	}
}

// renewEvery returns the time between renewals of the lease (6.7).
func (pg *PG) renewEvery() time.Duration { return pg.iv.leaseDuration() / 4 }

// renewLease requests a lease if it is time. This does not depend on answers to earlier requests (6.6).
func (pg *PG) renewLease() {
	p := pg.pri
	if p.phase < activating || pg.iv.isBelowMinSize() {
		return
	}
	ls := &p.leases
	if ls.number > 0 && (pg.now.Mono < ls.sent+pg.renewEvery() || !pg.wantsLease(pg.now.Mono)) {
		return
	}
	if pg.now.Mono >= ls.until && pg.now.Mono >= ls.sent+pg.iv.leaseDuration() {
		ls.resumed = pg.now.Mono
	}
	l := pg.newLeaseRound()
	for _, m := range pg.iv.Acting {
		if to, ok := pg.dest(m.OSD); ok && m.OSD != pg.cfg.OSD {
			pg.emit(SendLease{To: to, Lease: l})
		}
	}
}

// handleLeaseAck counts an acknowledgement, for its own round only (H5).
func (pg *PG) handleLeaseAck(id osdmap.OSDID, l wire.PGLease) {
	if pg.pri == nil || !pg.iv.isActing(id) || l.Round != pg.pri.group.round {
		return
	}
	for i := range pg.pri.leases.rounds {
		r := &pg.pri.leases.rounds[i]
		if r.number == l.Number && !slices.Contains(r.acks, id) {
			r.acks = append(r.acks, id)
		}
	}
	pg.updateLease()
}

// updateLease extends the lease if all members have acknowledged a newer round. The lease begins when that round was sent, not
// when the answers came.
func (pg *PG) updateLease() {
	ls := &pg.pri.leases
	for i := len(ls.rounds) - 1; i >= 0; i-- {
		r := ls.rounds[i]
		if len(r.acks) < len(pg.iv.Acting)-1 {
			continue
		}
		before := ls.until
		ls.until, ls.everHeld = max(ls.until, r.sent+pg.settings.minusDrift(pg.iv.leaseDuration())), true
		if ls.until > before {
			ls.start, ls.startWall = r.sent, r.wall
		}
		ls.rounds = slices.Clone(ls.rounds[i+1:])
		return
	}
}

// leaseDue returns when the lease has to be renewed, or has run out, which changes the state of the PG. It returns notDue while
// clients are idle.
func (pg *PG) leaseDue() time.Duration {
	ls := &pg.pri.leases
	switch {
	case !pg.wantsLease(pg.now.Mono):
		return notDue
	case pg.leaseHeld():
		return min(ls.until, ls.sent+pg.renewEvery())
	}
	return ls.sent + pg.renewEvery()
}

// leaseHeld reports whether this OSD holds the lease now. That also holds for all events of this turn, because the clock was
// read after they were taken from the queue (8.1).
func (pg *PG) leaseHeld() bool {
	if pg.clockWasPaused() {
		return false
	}
	return pg.now.Mono < pg.pri.leases.until
}

// clockWasPaused reports whether the wall clock has leapt ahead of the monotonic one since the lease was requested (6.2).
//
// The monotonic clock of a virtual machine stands still while the machine is paused, so its leases seem to last longer. The
// wall clock leaps when it is corrected afterwards. If it leaps for another reason, reads wait for the next round of leases.
// Small corrections, for which a clock runs a little faster for a while, stay below an eighth of a lease.
func (pg *PG) clockWasPaused() bool {
	ls := &pg.pri.leases
	wall := time.Duration(int64(pg.now.Wall)-int64(ls.startWall)) * time.Millisecond
	return wall-(pg.now.Mono-ls.start) > pg.iv.leaseDuration()/8
}
