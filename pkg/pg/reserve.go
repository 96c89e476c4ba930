package pg

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// Recovery and backfill need reservations: first one of the primary's OSD, then one of each receiver, in ascending id, so that
// PGs cannot wait for each other in a circle (10.3). Objects that clients wait for are recovered without reservations.

// remoteReservation is a reservation of another OSD, as the primary sees it.
type remoteReservation struct {
	requested    bool
	granted      bool
	sent         time.Duration // when it was last requested or renewed
	refusedUntil time.Duration // after a refusal, it is not requested before this time
}

// localReservation is a reservation of the primary's own OSD.
type localReservation struct {
	requested, granted bool
}

// grantedReservation is a reservation of this OSD for the primary, as a copy sees it.
type grantedReservation struct {
	requested bool          // the primary has requested it
	granted   bool          // this OSD has granted it
	renewed   time.Duration // when the primary last requested or renewed it
}

const (
	reservationRenew    = 2 * time.Second  // time after which a reservation is renewed
	reservationLifetime = 10 * time.Second // time after which a reservation ends without a renewal
)

// requestReservations requests the reservations that recovery lacks: first one of this OSD, then those of the receivers.
func (pg *PG) requestReservations() {
	own := &pg.pri.recovery.reservation
	if !own.requested {
		own.requested = true
		pg.emit(RequestReservation{PG: pg.cfg.PG})
	}
	if !own.granted {
		return
	}
	for _, q := range pg.pri.group.members() {
		if !pg.needsReservation(q) || q.reservation.granted || pg.now.Mono < q.reservation.refusedUntil {
			continue
		}
		if !q.reservation.requested || pg.now.Mono >= q.reservation.sent+reservationRenew {
			pg.requestRemote(q)
		}
		return // one at a time, in ascending order
	}
}

// holdsReservations reports whether recovery to this OSD may run. Recovery to another OSD also needs a reservation there.
func (pg *PG) holdsReservations() bool { return pg.pri.recovery.reservation.granted }

// needsReservation reports whether a member lacks something that recovery or backfill copies to it.
func (pg *PG) needsReservation(q *peer) bool {
	return q.activated && (q.missing.len() > 0 || q.target && q.info.Incomplete)
}

// requestRemote requests or renews a member's reservation.
func (pg *PG) requestRemote(q *peer) {
	q.reservation.requested, q.reservation.sent = true, pg.now.Mono
	pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveAsk, Backfill: q.target}, nil)
}

// releaseReservations releases all reservations for recovery.
func (pg *PG) releaseReservations() {
	s := &pg.pri.recovery.reservation
	if s.requested {
		*s = localReservation{}
		pg.emit(ReleaseReservation{PG: pg.cfg.PG})
	}
	for _, q := range pg.pri.group.members() {
		pg.releaseRemote(q)
	}
}

// releaseRemote releases a member's reservation.
func (pg *PG) releaseRemote(q *peer) {
	if q.reservation.requested {
		q.reservation = remoteReservation{}
		pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveRelease}, nil)
	}
}

// tickReservation renews the reservations that are needed, and releases the others.
func (pg *PG) tickReservation() {
	for _, q := range pg.pri.group.members() {
		switch {
		case q.reservation.requested && !pg.needsReservation(q):
			pg.releaseRemote(q)
		case q.reservation.granted && pg.now.Mono >= q.reservation.sent+reservationRenew:
			pg.requestRemote(q)
		}
	}
}

// refusedForSpace releases the reservation of a copy whose store is too full. It is requested again after Settings.RetryFull.
func (pg *PG) refusedForSpace(q *peer) {
	pg.releaseRemote(q)
	q.reservation.refusedUntil = pg.now.Mono + pg.settings.RetryFull
}

// reservationGranted receives a reservation of this OSD.
func (pg *PG) reservationGranted(ev ReservationGranted) {
	if ev.Scrub {
		pg.scrubReservationGranted(ev.Remote)
		return
	}
	switch {
	case !ev.Remote && pg.pri != nil && pg.pri.recovery.reservation.requested:
		pg.pri.recovery.reservation.granted = true
	case ev.Remote && pg.rep != nil && pg.rep.reservation.requested:
		pg.rep.reservation.granted = true
		pg.sendReserve(wire.ReserveGrant)
	default:
		pg.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: ev.Remote}) // it is not needed any more
	}
}

// sendReserve answers the primary's request for a reservation.
func (pg *PG) sendReserve(step wire.Reserving) {
	pg.send(pg.iv.Primary, wire.Control, wire.TypePGReserve, pg.rep.round, &wire.PGReserve{Step: step}, nil)
}

// handleReserve receives a message about a reservation, as primary or as receiver.
func (pg *PG) handleReserve(r core.Received, v *wire.PGReserve) {
	id, _ := pg.osdOf(r.From)
	if v.Scrub {
		pg.handleScrubReserve(id, v)
		return
	}
	if pg.pri != nil {
		q := pg.pri.group.peerOf(id)
		if q == nil || v.Round != pg.pri.group.round || !q.reservation.requested {
			return
		}
		switch v.Step {
		case wire.ReserveGrant:
			q.reservation.granted = true
		case wire.ReserveRefuse:
			pg.sometimes("pg is refused a reservation")
			q.reservation = remoteReservation{refusedUntil: pg.now.Mono + pg.settings.RetryFull}
		}
		return
	}
	if pg.rep == nil || id != pg.iv.Primary || !pg.rep.activated {
		return
	}
	switch {
	case v.Step == wire.ReserveRelease:
		pg.dropReservation()
	case v.Step == wire.ReserveAsk && (pg.isTooFullFor(0) || pg.buggify(30)):
		pg.dropReservation()
		pg.sendReserve(wire.ReserveRefuse)
	case v.Step == wire.ReserveAsk:
		pg.rep.reservation.renewed = pg.now.Mono
		if pg.rep.reservation.granted {
			pg.sendReserve(wire.ReserveGrant)
			return
		}
		pg.rep.reservation.requested = true
		pg.emit(RequestReservation{PG: pg.cfg.PG, Remote: true})
	}
}

// dropReservation releases the reservation of this OSD for the primary.
func (pg *PG) dropReservation() {
	if pg.rep.reservation.requested {
		pg.rep.reservation = grantedReservation{}
		pg.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: true})
	}
}

// expireReservations releases the reservations that the primary does not renew.
func (pg *PG) expireReservations() {
	pg.expireScrubReservation()
	if pg.rep.reservation.requested && pg.now.Mono >= pg.rep.reservation.renewed+reservationLifetime {
		pg.sometimes("pg releases a reservation that is not renewed")
		pg.dropReservation()
	}
}

// ---- Pace

// budget limits the rate of recovery, which yields to clients (10.4).
type budget struct {
	bytes  int64         // may be negative after a large object
	pushes int64         // in thousandths of a push
	at     time.Duration // when the budget was last refilled
	ops    uint64        // number of client operations up to that time
	began  bool          // the budget was filled for the first time
	busy   bool          // clients were active at that time
	short  bool          // the last object was shorter than longSize
	rest   time.Duration // end of the present rest; there are rests only while clients are active
}

const (
	longSize   = 256 << 10 // while clients are active, recovery rests after objects and batches from this size on
	restFactor = 4         // how much longer a rest is than the work before it
)

// idleFactor is how much faster recovery runs while clients are idle.
const idleFactor = 8

// hasBudget reports whether recovery may copy the next object, or begin the next batch.
func (pg *PG) hasBudget() bool {
	b := &pg.pri.recovery.budget
	return b.bytes > 0 && b.pushes > 0 && !(b.busy && pg.now.Mono < b.rest)
}

// transfersAtOnce returns how many objects recovery copies at once.
func (pg *PG) transfersAtOnce() int {
	if b := &pg.pri.recovery.budget; b.busy && !b.short {
		return 1
	}
	return pg.settings.RecoveryOps
}

// transferred notes that recovery has copied an object. There is no rest after one that a client has waited for.
func (pg *PG) transferred(tr *transfer) {
	pg.pri.recovery.budget.short = tr.bytes < longSize
	if !tr.client {
		pg.copied(tr.bytes, tr.began)
	}
}

// copied begins a rest after an object or a batch of n bytes, unless it was a short one. On a loaded machine the work takes
// longer, and so does the rest.
func (pg *PG) copied(n uint64, began time.Duration) {
	if b := &pg.pri.recovery.budget; n >= longSize {
		b.rest = max(b.rest, pg.now.Mono+restFactor*min(pg.now.Mono-began, time.Second))
	}
}

// spendBudget takes one push with n bytes from the budget.
func (pg *PG) spendBudget(n int) {
	b := &pg.pri.recovery.budget
	b.bytes -= int64(n) + 1024
	b.pushes -= 1000
}

// refillBudget adds what has accrued since the last refill.
func (pg *PG) refillBudget() {
	b := &pg.pri.recovery.budget
	bytes, pushes := int64(pg.settings.RecoveryBytes), int64(pg.settings.RecoveryRate)
	if !b.began {
		*b = budget{bytes: bytes / 4, pushes: pushes * 250, at: pg.now.Mono, began: true, busy: pg.settings.Busy}
		return
	}
	since := pg.now.Mono - b.at
	if since < 10*time.Millisecond {
		return
	}
	ops := pg.counts.readOps + pg.counts.writeOps
	if b.busy = ops != b.ops || pg.settings.Busy; !b.busy {
		bytes, pushes = bytes*idleFactor, pushes*idleFactor
	}
	ms := int64(min(since, time.Second) / time.Millisecond)
	b.bytes = min(b.bytes+bytes/1000*ms, bytes)
	b.pushes = min(b.pushes+pushes*ms, pushes*1000)
	b.at, b.ops = pg.now.Mono, ops
}
