package osd

import (
	"cmp"
	"slices"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
)

// reservations limits how many PGs recover or scrub concurrently. PGs whose primary is local and PGs whose primary is
// remote have separate limits, so two OSDs can never deadlock on each other (protocol 10.3, 12.3).
type reservations struct {
	*env
	notify func(osdmap.PGID, any) // passes a pg.ReservationGranted or pg.ReservationRevoked to a PG

	queues [len(reservationKinds)]reservationQueue // indexed like reservationKinds
}

// reservationKind identifies the purpose of a reservation. The same value is delivered to the PG as the grant event.
type reservationKind = pg.ReservationGranted

var reservationKinds = [...]reservationKind{{}, {Remote: true}, {Scrub: true}, {Remote: true, Scrub: true}}

// reservationQueue holds the PGs that have requested one kind of reservation.
type reservationQueue struct {
	held    []pg.RequestReservation // in the order in which they were granted
	waiting []pg.RequestReservation // in arrival order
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

// ask grants a PG a reservation, or adds it to the queue. A repeated request keeps its place.
func (r *reservations) ask(req pg.RequestReservation) {
	kind := reservationKind{Remote: req.Remote, Scrub: req.Scrub}
	q, is := r.queue(kind), func(other pg.RequestReservation) bool { return other.PG == req.PG }
	if i := slices.IndexFunc(q.held, is); i >= 0 {
		q.held[i] = req
		r.notify(req.PG, kind)
	} else if i := slices.IndexFunc(q.waiting, is); i >= 0 {
		q.waiting[i] = req
	} else {
		q.waiting = append(q.waiting, req)
	}
	r.grant(kind)
}

// free releases a PG's reservation, or removes it from the queue.
func (r *reservations) free(kind reservationKind, id osdmap.PGID) {
	q, is := r.queue(kind), func(other pg.RequestReservation) bool { return other.PG == id }
	q.held = slices.DeleteFunc(q.held, is)
	q.waiting = slices.DeleteFunc(q.waiting, is)
	r.grant(kind)
}

// freeAll releases or cancels all of a PG's reservations.
func (r *reservations) freeAll(id osdmap.PGID) {
	for _, kind := range reservationKinds {
		r.free(kind, id)
	}
}

// grant serves the waiting PGs of a kind by priority, and then in arrival order, for as long as a reservation is free
// or can be taken over.
func (r *reservations) grant(kind reservationKind) {
	q := r.queue(kind)
	for len(q.waiting) > 0 {
		next := slices.MaxFunc(q.waiting, func(a, b pg.RequestReservation) int { return cmp.Compare(a.Priority, b.Priority) })
		for uint64(len(q.held)) >= r.limit(kind) {
			if !r.revokeBelow(q, next.Priority) {
				return
			}
		}
		q.waiting = slices.DeleteFunc(q.waiting, func(other pg.RequestReservation) bool { return other == next })
		q.held = append(q.held, next)
		r.notify(next.PG, kind)
	}
}

// revokeBelow revokes the newest of the least urgent reservations, if its priority is below the given one.
func (r *reservations) revokeBelow(q *reservationQueue, priority uint8) bool {
	victim := -1
	for i, h := range slices.Backward(q.held) {
		if h.Priority < priority {
			victim, priority = i, h.Priority
		}
	}
	if victim >= 0 {
		r.notify(q.held[victim].PG, pg.ReservationRevoked{Remote: q.held[victim].Remote})
		q.held = slices.Delete(q.held, victim, victim+1)
	}
	return victim >= 0
}

// grantAll hands out the free reservations of every kind. It must be called after the limits change.
func (r *reservations) grantAll() {
	for _, kind := range reservationKinds {
		r.grant(kind)
	}
}
