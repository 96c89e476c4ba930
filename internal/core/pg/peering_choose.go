package pg

import (
	"cmp"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Peering makes two choices: the authoritative log and the acting set.

// candidate is a replica whose log may be chosen as the authoritative one.
type candidate struct {
	osd  osdmap.OSDID
	info *wire.PGInfo
}

// replicas returns all known replicas, including the local one, sorted by id.
func (p *peering) replicas() []candidate {
	info := p.own.describe()
	all := []candidate{{p.cfg.OSD, &info}}
	for _, q := range p.group.peers {
		if q.info != nil && !q.hasNoReplica {
			all = append(all, candidate{q.id, q.info})
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return int(a.osd) - int(b.osd) })
	return all
}

// newestLog returns the complete replica with the newest log among those that were active last (5.5), if there is one.
func (p *peering) newestLog() (candidate, bool) {
	all := p.replicas()
	minLES := p.own.info.HistoryLES
	for _, c := range all {
		if !c.info.Incomplete {
			minLES = max(minLES, c.info.LES)
		}
	}
	var best candidate
	for _, c := range all {
		if c.info.Incomplete || c.info.LES < minLES {
			continue
		}
		if best.info == nil || p.isBetter(c, best) {
			best = c
		}
	}
	if best.info == nil {
		return p.bestSurvivor(all)
	}
	return best, true
}

// bestSurvivor returns the authoritative replica after the loss of an OSD that served alone (5.19). No other replica
// can reach that OSD's history.les, but a complete one may still have every write that two members acknowledged.
func (p *peering) bestSurvivor(all []candidate) (best candidate, ok bool) {
	for _, c := range all {
		winsTie := best.info != nil && c.info.LES == best.info.LES && p.isBetter(c, best)
		isNewer := best.info == nil || c.info.LES > best.info.LES || winsTie
		if !c.info.Incomplete && c.info.LES > 0 && isNewer {
			best = c
		}
	}
	return best, best.info != nil && p.onlyLostServedAfter(best.info.LES)
}

// formerSurvivor is the last resort after bestSurvivor. It returns a backfill target that had every write that two
// members acknowledged when its backfill started, or NoOSD. Backfill has only replaced objects with newer versions.
func (p *peering) formerSurvivor() osdmap.OSDID {
	best := candidate{osdmap.NoOSD, &wire.PGInfo{WholeLES: neverServed}}
	for _, c := range p.replicas() {
		if c.info.Incomplete && c.info.WholeLES > best.info.WholeLES {
			best = c
		}
	}
	if best.osd == osdmap.NoOSD || !p.onlyLostServedAfter(best.info.WholeLES) {
		return osdmap.NoOSD
	}
	return best.osd
}

// onlyLostServedAfter reports whether the PG has been active since the interval that started at les, but only on single
// OSDs that are now marked lost. Every other interval needs a member whose reply shows that it was never activated.
func (p *peering) onlyLostServedAfter(les osdmap.Epoch) (ok bool) {
	for _, iv := range p.own.info.Past {
		wasNotActivated := func(m wire.PGMember) bool { return p.deniesActivation(m, iv.First) }
		switch {
		case !iv.Wrote || iv.First <= les:
		case len(iv.Acting) == 1 && isLost(p.m, iv.Acting[0], iv.First):
			ok = ok || iv.Last >= p.own.info.HistoryLES
		case !slices.ContainsFunc(iv.Acting, wasNotActivated):
			return false
		}
	}
	return ok
}

// forgetfulOSD returns the OSD that served alone at history.les if its replica has no record of that, or NoOSD. Its disk
// has lost writes, and no replica is authoritative until the OSD is marked lost (5.19, H167).
func (p *peering) forgetfulOSD() osdmap.OSDID {
	if p.phase != incomplete {
		return osdmap.NoOSD
	}
	iv := p.own.intervalAt(p.own.info.HistoryLES)
	candidates := p.own.info.Past // if that interval has been compacted, a newer one with the same member stands for it
	if iv != nil {
		candidates = []wire.PGInterval{*iv}
	}
	forgetful, les := osdmap.NoOSD, p.own.info.HistoryLES
	for _, iv := range candidates {
		if len(iv.Acting) != 1 || iv.Last < les {
			continue
		}
		m, since := iv.Acting[0], min(iv.First, les)
		if isLost(p.m, m, iv.First) || !p.deniesActivation(m, since) {
			continue
		}
		if forgetful != osdmap.NoOSD && forgetful != m.OSD {
			return osdmap.NoOSD // it may have been either
		}
		forgetful = m.OSD
	}
	return forgetful
}

// deniesActivation reports whether a member has replied that it has not been activated since an epoch.
func (p *peering) deniesActivation(m wire.PGMember, since osdmap.Epoch) bool {
	replied, _ := p.group.replyOf(m)
	return replied && !slices.ContainsFunc(p.replicas(), func(c candidate) bool {
		return c.osd == m.OSD && (c.info.Damaged || lastServed(c.info) >= since)
	})
}

// lastServed returns an upper bound on the last interval in which a replica was activated as an acting member.
func lastServed(info *wire.PGInfo) osdmap.Epoch {
	if info.Incomplete && info.WholeLES > 0 {
		return info.WholeLES
	}
	return info.LES
}

// keepObjects makes this backfill target complete with the objects that it has; see formerSurvivor. They do not match
// its log, so it starts a new one. That also makes the other targets start over, and the outcome of resends unknown.
func (p *peering) keepObjects() {
	p.host.logWarn("pg gives up the writes that only a lost OSD acknowledged", "since", p.own.info.WholeLES)
	var t store.Txn
	start := wire.PGVersion{Epoch: p.Epoch(), Seq: p.own.info.LastUpdate.Seq + 1}
	p.own.replaceLog(&t, &pglog{tail: start}, nil, &wire.PGInfo{DupTail: start, RevertTail: start})
	p.own.info.Incomplete, p.own.info.WholeLES, p.own.info.Removals = false, 0, nil
	p.own.putInfo(&t)
	p.host.submit(&t, nil)
}

// isBetter reports whether a is a better choice of authoritative replica than b.
func (p *peering) isBetter(a, b candidate) bool {
	// Prefer a replica whose store has not lost objects (see unsure.go), even if its log is shorter. This is safe
	// because entries held by only one replica were never acknowledged. Moreover, the extra entries of the other
	// replica could depend on data that it has lost.
	if a.info.Unsure != b.info.Unsure {
		return b.info.Unsure
	}
	if c := a.info.LastUpdate.Compare(b.info.LastUpdate); c != 0 {
		return c > 0
	}
	if c := a.info.LogTail.Compare(b.info.LogTail); c != 0 {
		return c < 0 // a longer log lets more replicas recover without backfill
	}
	return a.osd == p.cfg.OSD
}

// canAct reports whether an OSD can be in the acting set: its replica is complete and its log overlaps the
// authoritative log (5.8).
func (p *peering) canAct(id osdmap.OSDID, auth candidate) bool {
	if id == auth.osd {
		return true
	}
	if slices.Contains(p.disjoint, id) || !p.m.IsUp(id) || p.group.hasFailed(id) {
		return false
	}
	if q := p.group.peerOf(id); q != nil && q.activated {
		return !q.info.Incomplete // it has received every entry since its activation
	}
	if p.isTooFarBehind(id, auth) {
		return false
	}
	for _, c := range p.replicas() {
		if c.osd == id {
			if c.info.Disjoint { // it found that in an earlier interval, which ended when it was left out
				return false
			}
			return !c.info.Incomplete && c.info.LastUpdate.Compare(auth.info.LogTail) >= 0
		}
	}
	// A member without a replica starts out empty. It can be recovered from the log if the log was never trimmed.
	q := p.group.peerOf(id)
	return q != nil && q.info != nil && q.hasNoReplica && (p.iv.isUp(id) || p.iv.isActing(id)) && auth.info.LogTail.IsZero()
}

// chooseActing returns the desired acting set, with at most as many OSDs as the pool's size (10.6). Among the eligible
// OSDs (see canAct), it picks those that are missing the fewest objects, so a replica is never replaced by one that has
// yet to receive the data (5.13, H60). The primary is the first OSD of the up set if that OSD was picked.
func (p *peering) chooseActing(auth candidate) []osdmap.OSDID {
	up, acting := p.iv.Up, osdsOf(p.iv.Acting)
	var able []osdmap.OSDID // eligible OSDs: the up set first, then the acting set, then strays
	add := func(id osdmap.OSDID) {
		if !slices.Contains(able, id) && p.canAct(id, auth) {
			able = append(able, id)
		}
	}
	for _, id := range slices.Concat(up, acting) {
		add(id)
	}
	for _, c := range p.replicas() {
		add(c.osd)
	}

	// Break ties in favor of the current acting set until every OSD in the up set is ready. Replacing acting OSDs one
	// at a time could put two replicas in the same failure domain.
	preferred := up
	if slices.ContainsFunc(up, func(id osdmap.OSDID) bool { return !slices.Contains(able, id) || p.cost(id, auth) > 0 }) {
		preferred = acting
	} else if size := int(p.iv.Size); len(up) < size && len(able) > size {
		preferred = p.preferredWhileShort(able)
	}
	if len(p.backend.distinct(up)) < len(up) {
		preferred = acting
	}
	tieBreak := func(id osdmap.OSDID) int {
		if slices.Contains(preferred, id) {
			return 0
		}
		return 1
	}
	ranked := slices.SortedStableFunc(slices.Values(able), func(a, b osdmap.OSDID) int {
		return cmp.Or(cmp.Compare(p.cost(a, auth), p.cost(b, auth)), tieBreak(a)-tieBreak(b))
	})
	ranked = p.backend.distinct(ranked)
	best := ranked[:min(len(ranked), int(p.iv.Size))]

	first := p.backend.standIn(best, auth)
	if len(up) > 0 && slices.Contains(best, up[0]) {
		first = up[0]
	}
	first = p.primaryForBackfill(first, best, auth)
	if !slices.Contains(best, first) {
		best = best[:len(best)-1] // make room for the primary
	}
	others := slices.DeleteFunc(able, func(id osdmap.OSDID) bool { return id == first || !slices.Contains(best, id) })
	return append([]osdmap.OSDID{first}, others...)
}

// primaryForBackfill overrides the usual choice of primary while a member of the up set has to be backfilled, which only
// a primary with every object can do. A primary that is too full to recover hands the PG over, and its successor does
// not hand it back to an OSD that is missing objects (10.22).
func (p *peering) primaryForBackfill(usual osdmap.OSDID, acting []osdmap.OSDID, auth candidate) osdmap.OSDID {
	isTarget := func(id osdmap.OSDID) bool { return !slices.Contains(acting, id) }
	if !slices.ContainsFunc(p.iv.Up, isTarget) {
		return usual
	}
	if next := p.recovery.successor(); slices.Contains(acting, next) {
		return next
	}
	q := p.group.peerOf(usual)
	isRecovering := q != nil && q.degraded() > 0
	if isRecovering && slices.Contains(acting, p.cfg.OSD) && !p.isBehind(&p.own.info, 0, auth.info.LastUpdate) {
		return p.cfg.OSD
	}
	return usual
}

// cost estimates how many objects an OSD would be missing if it joined the acting set. The cost is zero for a member of
// the up set that is not behind (see isBehind), because the data belongs on that OSD and is being recovered there
// anyway.
func (p *peering) cost(id osdmap.OSDID, auth candidate) uint64 {
	info, degraded := &p.own.info, uint64(p.own.missing.degraded())
	if id != p.cfg.OSD {
		q := p.group.peerOf(id)
		info, degraded = q.info, q.degraded()
	}
	switch {
	case p.isBehind(info, degraded, auth.info.LastUpdate):
		a, b := info.LastUpdate.Seq, auth.info.LastUpdate.Seq
		return degraded + max(1, max(a, b)-min(a, b))
	case p.iv.isUp(id):
		return 0
	}
	return degraded
}

// isBehind reports whether a replica both missed the last active interval and is missing objects up to head, the newest
// authoritative version. An empty replica of a PG that has been written to is always behind. Peering never depends on a
// replica that is behind (5.3, 5.5), so it is safe to discard its log and backfill it.
func (p *peering) isBehind(info *wire.PGInfo, degraded uint64, head wire.PGVersion) bool {
	return !wasActive(info.LES, p.own.info.HistoryLES) && (info.LastUpdate != head || degraded > 0)
}

// becomeTarget marks the primary's own replica as incomplete (a backfill target) if it is in the up set but too far
// behind to be in the desired acting set. With that mark, the next primary cannot come to another decision, and
// hand the PG straight back (5.13).
func (p *peering) becomeTarget(want []osdmap.OSDID, auth candidate) {
	self := p.cfg.OSD
	if p.own.info.Incomplete || !p.iv.isUp(self) || slices.Contains(want, self) || p.cost(self, auth) == 0 {
		return
	}
	p.own.restartBackfill()
	var t store.Txn
	p.own.putMissing(&t)
	p.own.putInfo(&t)
	p.host.submit(&t, nil)
}

// isActingSet reports whether want is the current acting set, with the same primary.
func (p *peering) isActingSet(want []osdmap.OSDID) bool {
	have := osdsOf(p.iv.Acting)
	if len(want) != len(have) || want[0] != p.iv.Primary {
		return false
	}
	for _, id := range want {
		if !slices.Contains(have, id) {
			return false
		}
	}
	return true
}

// requestTemp asks the monitors to set a pg_temp with the desired OSDs, or to remove it if they equal the up set
// (10.6).
func (p *peering) requestTemp() {
	if p.wantActing == nil || !p.host.shouldRepeat(p.wantSent) {
		return
	}
	p.wantSent = p.now.Mono
	ask := p.wantActing
	if slices.Equal(ask, p.iv.Up) {
		ask = nil
	}
	p.host.emit(WantTemp{PG: p.cfg.PG, Interval: p.iv.First, OSDs: ask})
}

// reviewActing requests a new acting set if a better one is available. This clears the undersized state when a complete
// replica returns (5.9), and replaces a pg_temp with the up set once the up set has recovered.
func (p *peering) reviewActing() {
	if p.actingIsIdeal() {
		p.wantActing = nil
		return
	}
	info := p.own.describe()
	want := p.chooseActing(candidate{p.cfg.OSD, &info})
	if slices.ContainsFunc(p.group.members(), func(q *peer) bool { return q.target && q.failed }) {
		want = p.iv.Up // only a new interval gets rid of a backfill target, and removing the pg_temp starts one
	}
	if p.isActingSet(want) {
		p.wantActing = nil
		return
	}
	if p.wantActing == nil {
		p.wantSent = never
	}
	p.wantActing = want
	p.requestTemp()
}

// actingIsIdeal reports whether the acting set equals the up set and every member is activated and complete. This holds
// for most PGs, and checking it is cheaper than recomputing the acting set on every tick.
func (p *peering) actingIsIdeal() bool {
	iv := p.iv
	if len(iv.Up) != int(iv.Size) || len(iv.Acting) != len(iv.Up) || iv.Up[0] != iv.Primary || iv.Primary != p.cfg.OSD {
		return false
	}
	for i, id := range iv.Up {
		if iv.Acting[i].OSD != id {
			return false
		}
		if id == p.cfg.OSD {
			continue
		}
		q := p.group.peerOf(id)
		if q == nil || q.failed || !q.activated || q.info.Incomplete || slices.Contains(p.disjoint, id) || !p.m.IsUp(id) {
			return false
		}
	}
	return true
}
