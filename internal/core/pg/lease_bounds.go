package pg

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// leaseBounds tracks the leases that other incarnations may hold, whether this replica granted them or learned of them
// from peers. It is kept across intervals, because a new primary must not serve until the leases of earlier primaries
// have expired (6.5).
type leaseBounds struct {
	*env
	all []bound
	// OSD incarnations that take part in this interval, whose earlier leases are therefore void (6.5)
	participants []wire.GID
}

// bound is an upper bound on how long another incarnation may believe that it holds a lease on this PG.
type bound struct {
	holder wire.PGMember
	until  time.Duration
}

// add records a bound on a holder's lease. If the holder already has a bound, the later of the two is kept.
func (lb *leaseBounds) add(holder wire.PGMember, until time.Duration) {
	if holder.GID == lb.cfg.GID {
		return // no bound is needed for this incarnation's own leases
	}
	for i := range lb.all {
		if lb.all[i].holder.GID == holder.GID {
			lb.all[i].until = max(lb.all[i].until, until)
			return
		}
	}
	lb.all = append(lb.all, bound{holder, until})
}

// assumeAll records a lease bound for every stored interval, as if each had ended with an outstanding lease. It is
// called at startup, because the process does not know which leases it granted or heard of before the restart (6.4).
//
// If this store led the last interval, it granted no lease in it. That primary may still be running, on the original of
// a copied store. But such a copy is unconfirmed, so peering also asks a member that did grant the lease (5.12).
func (lb *leaseBounds) assumeAll(past []wire.PGInterval) {
	for _, iv := range past {
		lb.assume(interval(iv))
	}
	if acting := lb.iv.Acting; len(acting) > 0 && acting[0].Store != lb.cfg.Store {
		lb.assume(*lb.iv)
	}
}

// assume records a bound as if the interval's primary had just been granted a lease.
func (lb *leaseBounds) assume(iv interval) {
	if len(iv.Acting) > 0 && iv.Lease > 0 {
		lb.add(iv.Acting[0], lb.now.Mono+lb.settings.plusDrift(iv.leaseDuration()))
	}
}

// prune drops the bounds of expired leases.
func (lb *leaseBounds) prune() {
	lb.all = slices.DeleteFunc(lb.all, lb.hasEnded)
}

// hasEnded reports whether a bound's holder can no longer hold a lease, because the time has passed or the holder is
// known to have stopped (6.5).
func (lb *leaseBounds) hasEnded(b bound) bool {
	return lb.now.After(b.until) || hasStopped(lb.m, b.holder)
}

// hasStopped reports whether the map shows that an incarnation has shut down gracefully. A refused connection is no
// proof that it has exited. Neither is a later incarnation, which may run on a copy of the store (6.5).
//
// The OSD's next boot removes the proof from the map, but every PG processes every epoch, and prunes its bounds in each.
func hasStopped(m *osdmap.Map, holder wire.PGMember) bool {
	o, ok := m.OSD(holder.OSD)
	return ok && o.Store == holder.Store && wire.GID(o.GID) == holder.GID && !o.Up && o.Goodbye
}

// noteParticipant records that an incarnation is taking part in this interval, and so holds no lease from an earlier
// one (6.5).
func (lb *leaseBounds) noteParticipant(p core.Peer) {
	if !slices.Contains(lb.participants, p.GID) {
		lb.participants = append(lb.participants, p.GID)
	}
	lb.all = slices.DeleteFunc(lb.all, func(b bound) bool {
		return b.holder.GID == p.GID && !lb.iv.isPrimaryIncarnation(p.GID)
	})
}

// endInterval forgets the interval's participants.
func (lb *leaseBounds) endInterval() { lb.participants = nil }

// remaining returns the bounds as remaining durations, for sending to a peer (6.2, 6.3).
func (lb *leaseBounds) remaining() []wire.PGBound {
	var left []wire.PGBound
	for _, b := range lb.all {
		if b.until > lb.now.Mono && !lb.hasEnded(b) && !lb.iv.isPrimaryIncarnation(b.holder.GID) {
			left = append(left, wire.PGBound{Holder: b.holder, Left: uint64((b.until-lb.now.Mono)/time.Microsecond) + 1})
		}
	}
	return left
}

// merge records the lease bounds received in a message.
func (lb *leaseBounds) merge(bounds []wire.PGBound) {
	for _, b := range bounds {
		if b.Left < uint64(time.Hour/time.Microsecond) && !slices.Contains(lb.participants, b.Holder.GID) {
			lb.add(b.Holder, lb.now.Mono+lb.settings.plusDrift(time.Duration(b.Left)*time.Microsecond))
		}
	}
}

// olderLeases returns the time until which the primary of an earlier interval may still serve reads, or 0 if no such
// primary can.
func (lb *leaseBounds) olderLeases() time.Duration {
	var last time.Duration
	for _, b := range lb.all {
		if !lb.hasEnded(b) && !lb.iv.isPrimaryIncarnation(b.holder.GID) {
			last = max(last, b.until)
		}
	}
	return last
}

// grant records the bound for a requested lease and returns the acknowledgement (6.1). It rejects a lease that is
// longer than the interval's lease duration, because after a restart this replica waits only that long for the leases
// that it granted to expire (6.4).
func (lb *leaseBounds) grant(from core.Peer, l wire.PGLease) wire.PGLease {
	a := lb.iv.Acting
	if l.Number == 0 || len(a) == 0 || a[0].GID != from.GID || l.Length > lb.iv.Lease {
		return wire.PGLease{}
	}
	lb.add(a[0], lb.now.Mono+lb.settings.plusDrift(time.Duration(l.Length)*time.Microsecond))
	l.Ack = true
	return l
}

// isEmpty reports whether no other incarnation is known to hold a lease.
func (lb *leaseBounds) isEmpty() bool { return len(lb.all) == 0 }

// othersMayServe reports whether the primary of an earlier interval may hold a lease at the given time. Unlike
// olderLeases, it takes the time as a parameter, because the PG's own clock only advances when it handles an event and
// so is stale between steps.
func (lb *leaseBounds) othersMayServe(now core.Time) bool {
	return slices.ContainsFunc(lb.all, func(b bound) bool {
		return now.Mono < b.until && !hasStopped(lb.m, b.holder) && !lb.iv.isPrimaryIncarnation(b.holder.GID)
	})
}

// describe returns the leases of older intervals that may still be valid, for "pg query".
func (lb *leaseBounds) describe() []QueryBound {
	var all []QueryBound
	for _, b := range lb.all {
		if b.until > lb.now.Mono && !lb.iv.isPrimaryIncarnation(b.holder.GID) {
			all = append(all, QueryBound{b.holder.OSD, (b.until - lb.now.Mono).Milliseconds()})
		}
	}
	return all
}
