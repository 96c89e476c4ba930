package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Recovery, backfill and scrubs put load on the disks of several OSDs, so they need reservations. A PG reserves the
// primary's OSD first and then the others in ascending id order, so that PGs cannot deadlock (10.3, 12.3). Work that
// clients are waiting for needs no reservation. A PG that is closer to losing data takes over another PG's reservation.

// policy describes how one kind of work uses reservations.
type policy struct {
	// scrub is true if the work is a scrub. OSDs count scrub reservations separately from recovery reservations.
	scrub       bool
	needs       func(*peer) bool // reports whether the work needs a reservation on this member
	waitsForAll bool             // wait for all reservations before starting, not just the local one
	takesSpace  bool             // the work consumes space, so an OSD that is too full rejects the request
}

var (
	// forRecovery is the policy for recovery and backfill. The primary can start pulling objects before the other OSDs
	// have replied.
	forRecovery = &policy{
		needs:      func(q *peer) bool { return (q.activated && q.missing.len() > 0) || q.needsBackfill() },
		takesSpace: true,
	}

	// forScrub is the policy for scrubs, which read all acting replicas at the same time.
	forScrub = &policy{scrub: true, needs: func(q *peer) bool { return !q.target }, waitsForAll: true}
)

const (
	reservationRenew    = 2 * time.Second  // interval between renewals
	reservationLifetime = 10 * time.Second // a reservation expires after this long without a renewal
	// longestRejection is the longest that the primary waits before retrying a member that rejected a request for lack
	// of space. It retries even if the member is still too full, because the next object may be small enough to fit.
	longestRejection = time.Minute
)

// reservations tracks the reservations that a primary has requested for one kind of work.
type reservations struct {
	*env
	group  *group
	policy *policy

	priority uint8 // as last told to this OSD

	local  reservation                  // reservation on this OSD; must be granted before remote ones are requested
	remote map[osdmap.OSDID]reservation // reservations on the other members
}

// reservation is the primary's view of one reservation.
type reservation struct {
	requested     bool
	granted       bool
	sent          time.Duration // when it was last requested or renewed
	rejectedUntil time.Duration // after a rejection, the earliest time to ask again
	rejectedBytes uint64        // size in bytes of the rejected push; 0 if the reservation request itself was rejected
}

// newReservations returns an empty set of reservations.
func newReservations(g *group, p *policy) reservations {
	return reservations{env: g.env, group: g, policy: p}
}

// request asks for the next reservation that is still needed, resending the request if it is unanswered.
func (rs *reservations) request() {
	if p := rs.currentPriority(); !rs.local.requested || p != rs.priority {
		rs.local.requested, rs.priority = true, p
		urgent := p > misplacedPriority
		rs.host.emit(RequestReservation{PG: rs.cfg.PG, Scrub: rs.policy.scrub, Urgent: urgent, Priority: p})
	}
	if !rs.local.granted {
		return
	}
	for _, q := range rs.group.members() {
		if !rs.policy.needs(q) || rs.isGrantedBy(q) || rs.isRejectedBy(q) {
			continue
		}
		if r := rs.remote[q.id]; !r.requested || rs.now.Mono >= r.sent+reservationRenew {
			rs.ask(q)
		}
		return // reserve one OSD at a time, in ascending id order
	}
}

// Priorities of recovery reservations. Scrubs have none.
const (
	misplacedPriority = 1
	lastCopyPriority  = 200 // one less for each further failure that the PG would survive
)

// priorityFor returns the priority of a PG that has the given number of complete replicas or shards.
func (h *host) priorityFor(complete int) uint8 {
	if complete >= int(h.iv.Size) {
		return misplacedPriority
	}
	spare := max(0, complete-max(1, int(h.pool.K)))
	return uint8(max(lastCopyPriority-spare, misplacedPriority+1))
}

// currentPriority returns the PG's priority. It counts only the acting OSDs that are missing no object.
func (rs *reservations) currentPriority() uint8 {
	if rs.policy.scrub {
		return 0
	}
	complete := len(rs.iv.Acting)
	if rs.group.own.missing.degraded() > 0 {
		complete--
	}
	for _, q := range rs.group.members() {
		if !q.target && q.missing.degraded() > 0 {
			complete--
		}
	}
	return rs.host.priorityFor(complete)
}

// preempted gives up all reservations because one has been taken over. Keeping the others would block further PGs, and
// break the order of acquisition. The next call to request starts over.
func (rs *reservations) preempted() {
	rs.host.sometimes("pg loses a reservation to a more urgent PG")
	rs.release()
}

// ask requests or renews a member's reservation.
func (rs *reservations) ask(q *peer) {
	r := rs.remote[q.id]
	rs.set(q, reservation{requested: true, granted: r.granted, sent: rs.now.Mono})
	rs.group.sendTo(q.id, wire.Control, wire.TypePGReserve, &wire.PGReserve{
		Step: wire.ReserveAsk, Backfill: q.target, Scrub: rs.policy.scrub, Priority: rs.priority,
	}, nil)
}

// set changes the state of a member's reservation.
func (rs *reservations) set(q *peer, r reservation) {
	if rs.remote == nil {
		rs.remote = map[osdmap.OSDID]reservation{}
	}
	rs.remote[q.id] = r
}

// renew renews the remote reservations that are still needed and releases the rest.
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

// release releases all reservations and cancels pending requests.
func (rs *reservations) release() {
	if rs.isIdle() {
		return
	}
	rs.local = reservation{}
	rs.host.emit(ReleaseReservation{PG: rs.cfg.PG, Scrub: rs.policy.scrub})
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

// backOff releases the reservation on a member whose store has no room for the given number of bytes, and delays the
// next request to that member.
func (rs *reservations) backOff(q *peer, bytes uint64) {
	rs.releaseAt(q)
	rs.set(q, reservation{rejectedUntil: rs.now.Mono + rs.settings.RetryFull, rejectedBytes: bytes})
}

// handleLocalGrant records that this OSD has granted the local reservation. It returns false if the reservation is no
// longer needed.
func (rs *reservations) handleLocalGrant() bool {
	rs.local.granted = rs.local.requested
	return rs.local.granted
}

// handleReply handles a member's grant, rejection or revocation. It reports whether the reservation was newly granted.
func (rs *reservations) handleReply(from osdmap.OSDID, step wire.Reserving) bool {
	q, r := rs.group.peerOf(from), rs.remote[from]
	if q == nil || !r.requested {
		return false
	}
	switch {
	case step == wire.ReserveGrant && !r.granted:
		r.granted = true
		rs.set(q, r)
		return true
	case step == wire.ReserveRevoke:
		rs.preempted()
	case step == wire.ReserveRefuse && rs.policy.takesSpace:
		rs.host.sometimes("pg is refused a reservation")
		rs.set(q, reservation{rejectedUntil: rs.now.Mono + rs.settings.RetryFull})
	}
	return false
}

// mayStart reports whether enough reservations have been granted for the work to start.
func (rs *reservations) mayStart() bool {
	isMissing := func(q *peer) bool { return rs.policy.needs(q) && !rs.isGrantedBy(q) }
	return rs.local.granted && !(rs.policy.waitsForAll && slices.ContainsFunc(rs.group.members(), isMissing))
}

// isIdle reports whether no reservation is requested or held.
func (rs *reservations) isIdle() bool { return !rs.local.requested }

// isGrantedBy reports whether a member has granted its reservation.
func (rs *reservations) isGrantedBy(q *peer) bool { return rs.remote[q.id].granted }

// isRejectedBy reports whether a member's rejection is still in effect. A rejection lasts for Settings.RetryFull, and
// is extended by up to longestRejection while the member reports that it is too full, so that the PG's state does not
// flap with every retry.
func (rs *reservations) isRejectedBy(q *peer) bool {
	r, now := rs.remote[q.id], rs.now.Mono
	if now < r.rejectedUntil {
		return true
	}
	mayBeExtended := r.rejectedUntil > 0 && now < r.rejectedUntil+longestRejection
	return mayBeExtended && rs.host.isPeerTooFullFor(q.id, r.rejectedBytes)
}

// describe returns the state of a member's reservation for "pg query": granted, asked, refused, or empty.
func (rs *reservations) describe(q *peer) string {
	switch {
	case rs.isGrantedBy(q):
		return "granted"
	case rs.remote[q.id].requested:
		return "asked"
	case rs.isRejectedBy(q):
		return "refused"
	}
	return ""
}
