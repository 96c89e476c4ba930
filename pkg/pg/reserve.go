package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Recovery, backfill and scrubs use the disks of several OSDs, so they need reservations: first one of the primary's OSD, then
// one of each other OSD, by ascending id, so that PGs cannot wait for each other in a circle (10.3, 12.3). Work that clients wait
// for needs none.

// policy is how a kind of work uses reservations.
type policy struct {
	scrub       bool             // OSDs count these reservations separately, and messages are marked
	needs       func(*peer) bool // reports whether the work needs a reservation of a member
	waitsForAll bool             // the work begins with the last reservation; false: with that of this OSD
	takesSpace  bool             // an OSD whose store is too full refuses
}

var (
	// forRecovery is the policy of recovery and backfill. Objects are copied to the primary while other OSDs have not answered.
	forRecovery = &policy{
		needs:      func(q *peer) bool { return q.activated && q.missing.len() > 0 || q.needsBackfill() },
		takesSpace: true,
	}

	// forScrub is the policy of scrubs, which read all acting copies at the same time.
	forScrub = &policy{scrub: true, needs: func(q *peer) bool { return !q.target }, waitsForAll: true}
)

const (
	reservationRenew    = 2 * time.Second  // time after which a reservation is renewed
	reservationLifetime = 10 * time.Second // time after which a reservation ends without a renewal
)

// reservations are those that a primary has requested for one kind of work.
type reservations struct {
	*host
	group  *group
	policy *policy

	local  reservation                  // of this OSD; the others are requested only after it was granted
	remote map[osdmap.OSDID]reservation // of members
}

// reservation is the state of one reservation, as the primary sees it.
type reservation struct {
	requested    bool
	granted      bool
	sent         time.Duration // when it was last requested or renewed
	refusedUntil time.Duration // after a refusal, it is not requested before this time
}

// newReservations returns reservations of which none is requested.
func newReservations(g *group, p *policy) reservations {
	return reservations{host: g.host, group: g, policy: p}
}

// request requests the next reservation that is lacking, or repeats the request.
func (rs *reservations) request() {
	if !rs.local.requested {
		rs.local.requested = true
		rs.emit(RequestReservation{PG: rs.cfg.PG, Scrub: rs.policy.scrub})
	}
	if !rs.local.granted {
		return
	}
	for _, q := range rs.group.members() {
		if !rs.policy.needs(q) || rs.isGrantedBy(q) || rs.isRefusedBy(q) {
			continue
		}
		if r := rs.remote[q.id]; !r.requested || rs.now.Mono >= r.sent+reservationRenew {
			rs.ask(q)
		}
		return // one at a time, in ascending order
	}
}

// ask requests or renews a member's reservation.
func (rs *reservations) ask(q *peer) {
	r := rs.remote[q.id]
	r.requested, r.sent = true, rs.now.Mono
	rs.set(q, r)
	rs.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveAsk, Backfill: q.target, Scrub: rs.policy.scrub}, nil)
}

// set changes the state of a member's reservation.
func (rs *reservations) set(q *peer, r reservation) {
	if rs.remote == nil {
		rs.remote = map[osdmap.OSDID]reservation{}
	}
	rs.remote[q.id] = r
}

// renew renews the reservations of members that are still needed, and releases the others.
func (rs *reservations) renew() {
	if rs.isIdle() {
		return
	}
	for _, q := range rs.group.members() {
		switch r := rs.remote[q.id]; {
		case !rs.policy.needs(q):
			rs.releaseAt(q)
		case r.granted && rs.now.Mono >= r.sent+reservationRenew:
			rs.ask(q)
		}
	}
}

// release releases all reservations, and cancels the requests.
func (rs *reservations) release() {
	if rs.isIdle() {
		return
	}
	rs.local = reservation{}
	rs.emit(ReleaseReservation{PG: rs.cfg.PG, Scrub: rs.policy.scrub})
	for _, q := range rs.group.members() {
		rs.releaseAt(q)
	}
}

// releaseAt releases a member's reservation.
func (rs *reservations) releaseAt(q *peer) {
	if rs.remote[q.id].requested {
		delete(rs.remote, q.id)
		rs.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{Step: wire.ReserveRelease, Scrub: rs.policy.scrub}, nil)
	}
}

// backOff releases the reservation of a member whose store is too full. It is requested again after Settings.RetryFull.
func (rs *reservations) backOff(q *peer) {
	rs.releaseAt(q)
	rs.set(q, reservation{refusedUntil: rs.now.Mono + rs.settings.RetryFull})
}

// handleLocalGrant receives the reservation of this OSD. It reports false if that is not wanted any more.
func (rs *reservations) handleLocalGrant() bool {
	rs.local.granted = rs.local.requested
	return rs.local.granted
}

// handleAnswer receives a member's grant or refusal. It reports whether the reservation is new.
func (rs *reservations) handleAnswer(from osdmap.OSDID, step wire.Reserving) bool {
	q, r := rs.group.peerOf(from), rs.remote[from]
	if q == nil || !r.requested {
		return false
	}
	switch {
	case step == wire.ReserveGrant && !r.granted:
		r.granted = true
		rs.set(q, r)
		return true
	case step == wire.ReserveRefuse && rs.policy.takesSpace:
		rs.sometimes("pg is refused a reservation")
		rs.set(q, reservation{refusedUntil: rs.now.Mono + rs.settings.RetryFull})
	}
	return false
}

// mayStart reports whether the work has the reservations that it needs to begin.
func (rs *reservations) mayStart() bool {
	lacks := func(q *peer) bool { return rs.policy.needs(q) && !rs.isGrantedBy(q) }
	return rs.local.granted && !(rs.policy.waitsForAll && slices.ContainsFunc(rs.group.members(), lacks))
}

// isIdle reports whether no reservation is requested or held.
func (rs *reservations) isIdle() bool { return !rs.local.requested }

// isGrantedBy reports whether a member has granted its reservation.
func (rs *reservations) isGrantedBy(q *peer) bool { return rs.remote[q.id].granted }

// isRefusedBy reports whether a member has refused its reservation a short time ago.
func (rs *reservations) isRefusedBy(q *peer) bool { return rs.now.Mono < rs.remote[q.id].refusedUntil }

// describe returns the state of a member's reservation for "pg query": granted, asked, refused, or nothing.
func (rs *reservations) describe(q *peer) string {
	switch {
	case rs.isGrantedBy(q):
		return "granted"
	case rs.remote[q.id].requested:
		return "asked"
	case rs.isRefusedBy(q):
		return "refused"
	}
	return ""
}
