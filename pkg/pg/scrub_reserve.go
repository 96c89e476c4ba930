package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A scrub reads a lot from the disks of all copies. So it needs reservations, as recovery does: first one of the primary's OSD,
// then one of each acting OSD, by ascending id, so that PGs cannot wait for each other in a circle (12.3).

// requestScrubReservations requests the reservations that a scrub lacks: first one of this OSD, then those of the acting
// copies. A scrub that clients wait for needs none.
func (s *scrubber) requestScrubReservations() {
	if s.urgent {
		return
	}
	if !s.reservation.requested {
		s.reservation.requested = true
		s.emit(RequestReservation{PG: s.cfg.PG, Scrub: true})
	}
	if !s.reservation.granted {
		return
	}
	s.renewScrubReservations()
	for _, q := range s.group.members() {
		if q.target || q.scrubReservation.granted {
			continue
		}
		if !q.scrubReservation.requested || s.now.Mono >= q.scrubReservation.sent+reservationRenew {
			s.requestRemoteScrub(q)
		}
		return // one at a time, in ascending order
	}
}

// holdsScrubReservations reports whether a scrub has all reservations that it needs.
func (s *scrubber) holdsScrubReservations() bool {
	lacks := func(q *peer) bool { return !q.target && !q.scrubReservation.granted }
	return s.urgent || s.reservation.granted && !slices.ContainsFunc(s.group.members(), lacks)
}

// requestRemoteScrub requests or renews a member's reservation.
func (s *scrubber) requestRemoteScrub(q *peer) {
	q.scrubReservation.requested, q.scrubReservation.sent = true, s.now.Mono
	s.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveAsk, Scrub: true}, nil)
}

// renewScrubReservations renews the reservations of other OSDs.
func (s *scrubber) renewScrubReservations() {
	for _, q := range s.group.members() {
		if q.scrubReservation.granted && s.now.Mono >= q.scrubReservation.sent+reservationRenew {
			s.requestRemoteScrub(q)
		}
	}
}

// releaseScrubReservations releases all reservations for a scrub.
func (s *scrubber) releaseScrubReservations() {
	if !s.reservation.requested {
		return
	}
	s.reservation = localReservation{}
	s.emit(ReleaseReservation{PG: s.cfg.PG, Scrub: true})
	for _, q := range s.group.members() {
		if q.scrubReservation.requested {
			q.scrubReservation = remoteReservation{}
			s.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveRelease, Scrub: true}, nil)
		}
	}
}

// scrubReservationGranted receives a reservation of this OSD for a scrub.
func (pg *PG) scrubReservationGranted(remote bool) {
	switch {
	case !remote && pg.pri != nil && pg.pri.scrub.reservation.requested:
		pg.pri.scrub.reservation.granted = true
		pg.pri.scrub.tick()
	case remote && pg.rep != nil && pg.rep.scrubReservation.requested:
		pg.rep.scrubReservation.granted = true
		pg.sendScrubGrant()
	default:
		pg.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: remote, Scrub: true}) // it is not needed any more
	}
}

func (pg *PG) sendScrubGrant() {
	pg.send(pg.iv.Primary, wire.Control, wire.TypePGReserve, pg.rep.round, &wire.PGReserve{Step: wire.ReserveGrant, Scrub: true}, nil)
}

// handleScrubReserve receives a message about a reservation, as primary or as copy.
func (pg *PG) handleScrubReserve(id osdmap.OSDID, v *wire.PGReserve) {
	if pg.pri != nil {
		q := pg.pri.group.peerOf(id)
		if q != nil && v.Round == pg.pri.group.round && q.scrubReservation.requested && v.Step == wire.ReserveGrant && !q.scrubReservation.granted {
			q.scrubReservation.granted = true
			pg.pri.scrub.tick()
		}
		return
	}
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || v.Round != pg.rep.round {
		return
	}
	p := &pg.rep.scrubReservation
	switch v.Step {
	case wire.ReserveRelease:
		pg.dropScrubReservation()
	case wire.ReserveAsk:
		p.renewed = pg.now.Mono
		if p.granted {
			pg.sendScrubGrant()
			return
		}
		p.requested = true
		pg.emit(RequestReservation{PG: pg.cfg.PG, Remote: true, Scrub: true})
	}
}

// dropScrubReservation releases the reservation of this OSD for the primary's scrub.
func (pg *PG) dropScrubReservation() {
	if pg.rep.scrubReservation.requested {
		pg.rep.scrubReservation = grantedReservation{}
		pg.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: true, Scrub: true})
	}
}

// expireScrubReservation releases a reservation that the primary does not renew.
func (pg *PG) expireScrubReservation() {
	if pg.rep.scrubReservation.requested && pg.now.Mono >= pg.rep.scrubReservation.renewed+reservationLifetime {
		pg.dropScrubReservation()
	}
}
