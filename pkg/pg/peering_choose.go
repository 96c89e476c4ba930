package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Peering makes two choices: the authoritative log and the acting set.

// candidate is a replica whose log may be chosen as the authoritative one.
type candidate struct {
	osd  osdmap.OSDID
	info *wire.PGInfo
}

// copies returns all known replicas, including the local one, sorted by id.
func (p *peering) copies() []candidate {
	info := p.own.describe()
	all := []candidate{{p.cfg.OSD, &info}}
	for _, q := range p.group.peers {
		if q.info != nil && !q.hasNoCopy {
			all = append(all, candidate{q.id, q.info})
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return int(a.osd) - int(b.osd) })
	return all
}

// authoritative returns the replica with the authoritative log (5.5), or false if there is none.
func (p *peering) authoritative() (candidate, bool) {
	all := p.copies()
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
	return best, best.info != nil
}

// isBetter reports whether a is a better choice of authoritative replica than b.
func (p *peering) isBetter(a, b candidate) bool {
	// Prefer a replica whose store has not lost objects (see unsure.go), even if its log is shorter. Entries that only
	// one replica has were never acknowledged, and an unsure replica's entries may depend on lost data.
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
	if slices.Contains(p.disjoint, id) || !p.m.IsUp(id) {
		return false
	}
	if q := p.group.peerOf(id); q != nil && q.activated {
		return !q.info.Incomplete // it has received every entry since its activation
	}
	for _, c := range p.copies() {
		if c.osd == id {
			return !c.info.Incomplete && c.info.LastUpdate.Compare(auth.info.LogTail) >= 0
		}
	}
	// A member without a replica starts out empty. It can be recovered from the log if the log was never trimmed.
	q := p.group.peerOf(id)
	return q != nil && q.info != nil && q.hasNoCopy && (p.iv.isUp(id) || p.iv.isActing(id)) && auth.info.LogTail.IsZero()
}

// chooseActing returns the desired acting set, up to the pool's size. It prefers the up set, then the current acting
// set, then strays. The primary is the first OSD in the up set if that OSD can act, and the authoritative replica
// otherwise (10.6).
func (p *peering) chooseActing(auth candidate) []osdmap.OSDID {
	up := p.iv.Up
	first := auth.osd
	if len(up) > 0 && p.canAct(up[0], auth) {
		first = up[0]
	}
	want := []osdmap.OSDID{first}
	add := func(id osdmap.OSDID) {
		if len(want) < int(p.iv.Size) && !slices.Contains(want, id) && p.canAct(id, auth) {
			want = append(want, id)
		}
	}
	for _, id := range up {
		add(id)
	}
	for _, m := range p.iv.Acting {
		add(m.OSD)
	}
	for _, c := range p.copies() {
		add(c.osd)
	}
	return want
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
	if p.wantActing == nil || !p.shouldRepeat(p.wantSent) {
		return
	}
	p.wantSent = p.now.Mono
	ask := p.wantActing
	if slices.Equal(ask, p.iv.Up) {
		ask = nil
	}
	p.emit(WantTemp{PG: p.cfg.PG, Interval: p.iv.First, OSDs: ask})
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
		if q == nil || !q.activated || q.info.Incomplete || slices.Contains(p.disjoint, id) || !p.m.IsUp(id) {
			return false
		}
	}
	return true
}
