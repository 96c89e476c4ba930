package osd

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
)

// reservations limits how many PGs recover or scrub concurrently. PGs whose primary is local and PGs whose primary is
// remote have separate limits, so two OSDs can never deadlock on each other (protocol 10.3, 12.3).
type reservations struct {
	*env
	onGrant func(osdmap.PGID, pg.ReservationGranted) // called when a PG is granted a reservation

	queues [len(reservationKinds)]reservationQueue // indexed like reservationKinds
}

// reservationKind identifies the purpose of a reservation. The same value is delivered to the PG as the grant event.
type reservationKind = pg.ReservationGranted

var reservationKinds = [...]reservationKind{{}, {Remote: true}, {Scrub: true}, {Remote: true, Scrub: true}}

// reservationQueue holds the PGs that have requested one kind of reservation.
type reservationQueue struct {
	held    []osdmap.PGID // PGs that hold a reservation
	urgent  []osdmap.PGID // degraded PGs waiting for a reservation, in arrival order
	waiting []osdmap.PGID // other PGs waiting for a reservation, in arrival order
}

func (r *reservations) queue(kind reservationKind) *reservationQueue {
	return &r.queues[slices.Index(reservationKinds[:], kind)]
}

// held returns how many reservations of a kind are granted.
func (r *reservations) held(kind reservationKind) int { return len(r.queue(kind).held) }

// limit returns how many reservations of a kind can be held.
func (r *reservations) limit(kind reservationKind) uint64 {
	if kind.Scrub {
		return r.set.MaxScrubs
	}
	return r.set.MaxBackfills
}

// ask grants a PG a reservation, or adds it to the queue.
func (r *reservations) ask(kind reservationKind, id osdmap.PGID, urgent bool) {
	switch q := r.queue(kind); {
	case slices.Contains(q.held, id):
		r.onGrant(id, kind)
		return
	case slices.Contains(q.urgent, id) || slices.Contains(q.waiting, id):
	case urgent:
		q.urgent = append(q.urgent, id)
	default:
		q.waiting = append(q.waiting, id)
	}
	r.grant(kind)
}

// free releases a PG's reservation, or removes it from the queue.
func (r *reservations) free(kind reservationKind, id osdmap.PGID) {
	q, is := r.queue(kind), func(other osdmap.PGID) bool { return other == id }
	q.held = slices.DeleteFunc(q.held, is)
	q.urgent = slices.DeleteFunc(q.urgent, is)
	q.waiting = slices.DeleteFunc(q.waiting, is)
	r.grant(kind)
}

// freeAll releases or cancels all of a PG's reservations.
func (r *reservations) freeAll(id osdmap.PGID) {
	for _, kind := range reservationKinds {
		r.free(kind, id)
	}
}

// grant gives the free reservations of a kind to the PGs that have waited longest, degraded PGs first.
func (r *reservations) grant(kind reservationKind) {
	q := r.queue(kind)
	for uint64(len(q.held)) < r.limit(kind) && len(q.urgent)+len(q.waiting) > 0 {
		from := &q.urgent
		if len(q.urgent) == 0 {
			from = &q.waiting
		}
		id := (*from)[0]
		*from = slices.Clone((*from)[1:])
		q.held = append(q.held, id)
		r.onGrant(id, kind)
	}
}

// grantAll hands out the free reservations of every kind. It must be called after the limits change.
func (r *reservations) grantAll() {
	for _, kind := range reservationKinds {
		r.grant(kind)
	}
}
