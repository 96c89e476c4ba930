package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An OSD is often marked out because its disk is slow, and every reply of such an OSD waits for its commits. Planned
// movement therefore waits for the departing OSD only where it has to: once, to activate it (5.14).

// canSkipStrays reports whether peering can go on although the waiting OSDs have not replied. They must all be strays,
// and the replies so far must suffice, which is the rule that would apply if those OSDs were down (5.3).
func (p *peering) canSkipStrays(waiting []osdmap.OSDID, need []wire.PGInterval) bool {
	return !slices.ContainsFunc(waiting, func(id osdmap.OSDID) bool { return !p.iv.isStray(id) }) &&
		!slices.ContainsFunc(need, func(iv wire.PGInterval) bool { return !p.group.witnessesOf(&iv).suffice() })
}

// actingWithoutStrays returns the desired acting set if it is clear without the replies of the strays, and otherwise
// nil. It is the up set if that has all the data. If the up set has just changed, it is the previous acting set.
func (p *peering) actingWithoutStrays(need []wire.PGInterval) []osdmap.OSDID {
	auth, ok := p.newestLog()
	if !ok || len(need) == 0 {
		return nil
	}
	if len(p.iv.Up) == int(p.iv.Size) && !slices.ContainsFunc(p.iv.Up, func(id osdmap.OSDID) bool { return !p.isWhole(id, auth) }) {
		return p.chooseActing(auth)
	}
	// This is a guess, which the next interval checks. Guess only once per change of the up set, or a wrong guess would
	// be repeated forever.
	last := &need[len(need)-1]
	want := osdsOf(last.Acting)
	if last.Last+1 != p.iv.First || slices.Equal(last.Up, p.iv.Up) || len(want) != int(p.iv.Size) ||
		slices.ContainsFunc(last.Acting, func(m wire.PGMember) bool { return !isUpOnSameStore(p.m, m) }) {
		return nil
	}
	at := slices.IndexFunc(p.iv.Up, func(id osdmap.OSDID) bool { return slices.Contains(want, id) && p.isWhole(id, auth) })
	if at < 0 {
		return nil
	}
	first := p.iv.Up[at]
	want = slices.Insert(slices.DeleteFunc(want, func(id osdmap.OSDID) bool { return id == first }), 0, first)
	if p.isActingSet(want) {
		return nil
	}
	return want
}

// isWhole reports whether a member of the up set can act, and has every object except for those of writes in flight.
func (p *peering) isWhole(id osdmap.OSDID, auth candidate) bool {
	info, degraded := &p.own.info, uint64(p.own.missing.degraded())
	if q := p.group.peerOf(id); q != nil {
		info, degraded = q.info, q.degraded()
	}
	return p.canAct(id, auth) && degraded == 0 && !info.Unsure && p.cost(id, auth) == 0
}

// keepsActingSet reports whether a pg_temp has restored the acting set of the last interval that may have accepted
// writes. Recording up_thru for such an interval early is harmless, because it adds no OSDs for a later primary to
// wait for.
func (p *peering) keepsActingSet(need []wire.PGInterval) bool {
	if len(need) == 0 || !slices.ContainsFunc(p.iv.Acting, func(m wire.PGMember) bool { return !p.iv.isUp(m.OSD) }) {
		return false
	}
	last := need[len(need)-1].Acting
	return len(last) == len(p.iv.Acting) &&
		!slices.ContainsFunc(last, func(m wire.PGMember) bool { return !slices.Contains(p.iv.Acting, m) })
}

// afterWrites is like afterDurable, but does not wait if the pending transactions only record new intervals. After a
// crash, the PG would derive those again from the stored maps (5.2).
func (h *host) afterWrites(then func()) {
	if h.rejection != nil || slices.ContainsFunc(h.submitted, func(s submission) bool { return !s.onlyInterval }) {
		h.afterDurable(then)
		return
	}
	then()
}
