package pg

import (
	"time"

	"zeph/pkg/wire"
)

// grant is the replica's side of a reservation that the primary holds on this OSD for one kind of work.
type grant struct {
	*host
	policy *policy

	requested bool          // the primary has requested the reservation
	granted   bool          // this OSD has granted the reservation
	round     uint64        // peering round of the request
	renewed   time.Duration // when the primary last requested or renewed it
}

// handleReserve handles the primary's request to acquire, renew or release the reservation.
func (g *grant) handleReserve(v *wire.PGReserve) {
	g.round = v.Round
	switch {
	case v.Step == wire.ReserveRelease:
		g.release()
	case v.Step == wire.ReserveAsk && g.policy.takesSpace && (g.isTooFullFor(0, false) || g.buggify(30)):
		g.release()
		g.reply(wire.ReserveRefuse)
	case v.Step == wire.ReserveAsk:
		g.renewed = g.now.Mono
		if g.granted {
			g.reply(wire.ReserveGrant)
			return
		}
		g.requested = true
		urgent := !g.policy.scrub && (g.iv.isUndersized() || !v.Backfill)
		g.emit(RequestReservation{PG: g.cfg.PG, Remote: true, Scrub: g.policy.scrub, Urgent: urgent})
	}
}

// handleLocalGrant records that this OSD has granted the reservation, and notifies the primary. It returns false if the
// reservation is no longer needed.
func (g *grant) handleLocalGrant() bool {
	if g.requested {
		g.granted = true
		g.reply(wire.ReserveGrant)
	}
	return g.requested
}

// reply replies to the primary's request.
func (g *grant) reply(step wire.Reserving) {
	g.send(g.iv.Primary, wire.Control, wire.TypePGReserve, g.round, &wire.PGReserve{Step: step, Scrub: g.policy.scrub}, nil)
}

// release releases the reservation or cancels the pending request.
func (g *grant) release() {
	if g.requested {
		g.requested, g.granted = false, false
		g.emit(ReleaseReservation{PG: g.cfg.PG, Remote: true, Scrub: g.policy.scrub})
	}
}

// expiry returns when the reservation expires unless the primary renews it, or notDue if none was requested.
func (g *grant) expiry() time.Duration {
	if !g.requested {
		return notDue
	}
	return g.renewed + reservationLifetime
}

// expire releases a reservation that the primary has not renewed. It reports whether a reservation was released.
func (g *grant) expire() bool {
	if g.now.Mono < g.expiry() {
		return false
	}
	g.release()
	return true
}
