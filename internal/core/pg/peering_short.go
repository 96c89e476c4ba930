package pg

import (
	"cmp"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// While the up set is shorter than the pool's size, other OSDs fill the acting set. CRUSH has not chosen them, so the
// primary has to keep the replicas in separate failure domains itself (10.6).

// preferredWhileShort picks a full acting set from a larger number of eligible OSDs, if the up set is ready but short.
func (p *peering) preferredWhileShort(able []osdmap.OSDID) []osdmap.OSDID {
	acting := osdsOf(p.iv.Acting)
	mustGo := func(id osdmap.OSDID) bool { return !slices.Contains(able, id) || p.isLeaving(id) }
	if !p.iv.isUndersized() && !slices.ContainsFunc(acting, mustGo) {
		return acting
	}
	var taken []crush.ItemID
	for _, id := range p.iv.Up {
		taken = append(taken, p.domainOf(id))
	}
	const inUpSet, staying, leaving, inTakenDomain = 0, 1, 2, 3
	rank := func(id osdmap.OSDID) int {
		switch {
		case p.iv.isUp(id):
			return inUpSet
		case slices.Contains(taken, p.domainOf(id)):
			return inTakenDomain
		case p.isLeaving(id):
			return leaving
		}
		return staying
	}
	byRank := func(a, b osdmap.OSDID) int { return cmp.Compare(rank(a), rank(b)) }
	return slices.SortedStableFunc(slices.Values(able), byRank)[:p.iv.Size]
}

// isLeaving reports whether an OSD is out or drained.
func (p *peering) isLeaving(id osdmap.OSDID) bool {
	_, weight := parentOf(p.m.Crush(), crush.ItemID(id))
	return p.m.IsOut(id) || weight == 0
}

// domainOf returns the lowest bucket above an OSD that the pool's rule chooses, or else the OSD itself.
func (p *peering) domainOf(id osdmap.OSDID) crush.ItemID {
	m := p.m.Crush()
	rule, ok := m.Rule(p.pool.Rule)
	for b, _ := parentOf(m, crush.ItemID(id)); ok && b != nil; b, _ = parentOf(m, b.ID) {
		chooses := func(s crush.Step) bool { return s.Op.IsChoose() && crush.TypeID(s.Arg2) == b.Type }
		if slices.ContainsFunc(rule.Steps, chooses) {
			return b.ID
		}
	}
	return crush.ItemID(id)
}

// parentOf returns the first bucket that contains an item, or nil, and the item's weight there.
func parentOf(m *crush.Map, id crush.ItemID) (*crush.Bucket, crush.Weight) {
	for i := range m.Buckets {
		b := &m.Buckets[i]
		if at := slices.IndexFunc(b.Items, func(it crush.Item) bool { return it.ID == id }); at >= 0 && !b.IsShadow() {
			return b, b.Items[at].Weight
		}
	}
	return nil, 0
}
