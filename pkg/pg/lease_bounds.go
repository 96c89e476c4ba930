package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// leaseBounds are the leases that other runs may hold, as this copy has granted or learned them. They outlast intervals: a new
// primary does not serve before those of older primaries have ended (6.5).
type leaseBounds struct {
	*host
	all          []bound
	participants []wire.GID // runs that take part in this interval, so their older leases have ended (6.5)
}

// bound is the time until which another run may assume that it holds a lease of this PG.
type bound struct {
	holder wire.PGMember
	until  time.Duration
}

// add records a bound. The latest one of each holder counts.
func (lb *leaseBounds) add(holder wire.PGMember, until time.Duration) {
	if holder.GID == lb.cfg.GID {
		return // this run knows its own leases
	}
	for i := range lb.all {
		if lb.all[i].holder.GID == holder.GID {
			lb.all[i].until = max(lb.all[i].until, until)
			return
		}
	}
	lb.all = append(lb.all, bound{holder, until})
}

// assumeAll assumes that every stored interval ended with a lease. A process calls it at its start, because it does not know
// which leases it granted before (6.4).
func (lb *leaseBounds) assumeAll(past []wire.PGInterval) {
	for _, iv := range past {
		lb.assume(interval(iv))
	}
	lb.assume(*lb.iv)
}

// assume assumes that the primary of an interval was granted a lease just now. It ignores intervals whose primary had this
// store: that run has ended, on whichever machine it was (1.6).
func (lb *leaseBounds) assume(iv interval) {
	if len(iv.Acting) == 0 || iv.Acting[0].Store == lb.cfg.Store {
		return
	}
	lb.add(iv.Acting[0], lb.now.Mono+lb.settings.plusDrift(iv.leaseDuration()))
}

// prune removes the bounds of leases that have ended.
func (lb *leaseBounds) prune() {
	lb.all = slices.DeleteFunc(lb.all, lb.hasEnded)
}

// hasEnded reports whether the holder of a bound cannot hold a lease any more: the time has passed, or it is known to have
// stopped (6.5).
func (lb *leaseBounds) hasEnded(b bound) bool {
	return lb.now.After(b.until) || hasStopped(lb.m, b.holder)
}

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
func (lb *leaseBounds) noteParticipant(p core.Peer) {
	if !slices.Contains(lb.participants, p.GID) {
		lb.participants = append(lb.participants, p.GID)
	}
	lb.all = slices.DeleteFunc(lb.all, func(b bound) bool {
		return b.holder.GID == p.GID && !lb.iv.isPrimaryRun(p.GID)
	})
}

// endInterval forgets which runs have taken part in the interval.
func (lb *leaseBounds) endInterval() { lb.participants = nil }

// remaining returns the bounds for a message, as remaining durations (6.2, 6.3).
func (lb *leaseBounds) remaining() []wire.PGBound {
	var left []wire.PGBound
	for _, b := range lb.all {
		if b.until > lb.now.Mono && !lb.hasEnded(b) && !lb.iv.isPrimaryRun(b.holder.GID) {
			left = append(left, wire.PGBound{Holder: b.holder, Left: uint64((b.until-lb.now.Mono)/time.Microsecond) + 1})
		}
	}
	return left
}

// merge records the bounds that a message contains.
func (lb *leaseBounds) merge(bounds []wire.PGBound) {
	for _, b := range bounds {
		if b.Left < uint64(time.Hour/time.Microsecond) && !slices.Contains(lb.participants, b.Holder.GID) {
			lb.add(b.Holder, lb.now.Mono+lb.settings.plusDrift(time.Duration(b.Left)*time.Microsecond))
		}
	}
}

// olderLeases returns the time until which a primary of an older interval may still serve reads; 0: none may.
func (lb *leaseBounds) olderLeases() time.Duration {
	var last time.Duration
	for _, b := range lb.all {
		if !lb.hasEnded(b) && !lb.iv.isPrimaryRun(b.holder.GID) {
			last = max(last, b.until)
		}
	}
	return last
}

// grant records the bound, and then returns the acknowledgement (6.1). It refuses a lease that is longer than those of the
// interval, because after a restart this copy would assume a shorter one (6.4).
func (lb *leaseBounds) grant(from core.Peer, l wire.PGLease) wire.PGLease {
	a := lb.iv.Acting
	if l.Number == 0 || len(a) == 0 || a[0].GID != from.GID || l.Length > lb.iv.Lease {
		return wire.PGLease{}
	}
	lb.add(a[0], lb.now.Mono+lb.settings.plusDrift(time.Duration(l.Length)*time.Microsecond))
	l.Ack = true
	return l
}

// isEmpty reports whether no lease of another run is known.
func (lb *leaseBounds) isEmpty() bool { return len(lb.all) == 0 }

// othersMayServe reports whether the primary of an older interval may hold a lease at that time. Unlike olderLeases, it is for
// observers, whose clock may be ahead of the PG's.
func (lb *leaseBounds) othersMayServe(now core.Time) bool {
	return slices.ContainsFunc(lb.all, func(b bound) bool {
		return now.Mono < b.until && !hasStopped(lb.m, b.holder) && !lb.iv.isPrimaryRun(b.holder.GID)
	})
}

// describe returns the leases of older intervals that may still be valid, for "pg query".
func (lb *leaseBounds) describe() []QueryBound {
	var all []QueryBound
	for _, b := range lb.all {
		if b.until > lb.now.Mono && !lb.iv.isPrimaryRun(b.holder.GID) {
			all = append(all, QueryBound{b.holder.OSD, (b.until - lb.now.Mono).Milliseconds()})
		}
	}
	return all
}
