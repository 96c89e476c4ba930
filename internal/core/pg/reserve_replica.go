package pg

import (
	"time"

	"zeph/pkg/wire"
)

// grant is the replica's side of a reservation that the primary holds on this OSD for one kind of work.
type grant struct {
	*env
	policy *policy

	requested bool          // the primary has requested the reservation
	revoked   bool          // it was taken over, and the primary has not confirmed that with a release yet
	revocable bool          // the request has a priority, so its primary expects wire.ReserveRevoke
	round     uint64        // peering round of the request
	renewed   time.Duration // when the primary last requested or renewed it
}

// handleReserve handles the primary's request to acquire, renew or release the reservation.
func (g *grant) handleReserve(v *wire.PGReserve) {
	g.round = v.Round
	switch {
	case v.Step == wire.ReserveRelease:
		g.revoked = false
		g.release()
	case v.Step == wire.ReserveAsk && g.revoked: // the revocation or its confirmation was lost
		g.reply(wire.ReserveRevoke)
	case v.Step == wire.ReserveAsk && g.policy.takesSpace && (g.host.isTooFullFor(0, false) || g.host.buggify(30)):
		g.release()
		g.reply(wire.ReserveRefuse)
	case v.Step == wire.ReserveAsk:
		g.requested, g.renewed, g.revocable = true, g.now.Mono, v.Priority != 0
		g.host.emit(g.requestFor(v)) // if it is already granted, this updates its priority and repeats the grant
	}
}

// requestFor returns the request to this OSD for a primary's request.
func (g *grant) requestFor(v *wire.PGReserve) RequestReservation {
	return RequestReservation{
		PG: g.cfg.PG, Remote: true, Scrub: g.policy.scrub, Priority: v.Priority, Urgent: v.Priority > misplacedPriority,
	}
}

// revoke tells the primary that a more urgent PG has taken over the reservation.
func (g *grant) revoke() {
	if !g.requested {
		return
	}
	g.release()
	g.revoked = g.revocable
	if g.revocable {
		g.reply(wire.ReserveRevoke)
	} else {
		g.reply(wire.ReserveRefuse)
	}
}

// handleLocalGrant records that this OSD has granted the reservation, and notifies the primary. It returns false if the
// reservation is no longer needed.
func (g *grant) handleLocalGrant() bool {
	if g.requested {
		g.reply(wire.ReserveGrant)
	}
	return g.requested
}

// reply replies to the primary's request.
func (g *grant) reply(step wire.Reserving) {
	g.host.send(g.iv.Primary, wire.Control, wire.TypePGReserve, g.round, &wire.PGReserve{Step: step, Scrub: g.policy.scrub}, nil)
}

// release releases the reservation or cancels the pending request.
func (g *grant) release() {
	if g.requested {
		g.requested = false
		g.host.emit(ReleaseReservation{PG: g.cfg.PG, Remote: true, Scrub: g.policy.scrub})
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
