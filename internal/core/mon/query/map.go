package query

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Map describes a cluster map for display. oldest is the oldest epoch that the monitors keep.
func Map(m *osdmap.Map, oldest osdmap.Epoch) *status.ClusterMap {
	r := m.Ratios()
	c := &status.ClusterMap{
		Epoch: m.Epoch(), FSID: m.FSID().String(), CreatedMS: m.Created(), ModifiedMS: m.Modified(), Flags: status.List(m.Flags().String()),
		NearFull: status.OfRatio(r.NearFull), BackfillFull: status.OfRatio(r.BackfillFull), Full: status.OfRatio(r.Full), MaxOSD: m.MaxOSD(),
		Pools: Pools(m, "").Pools, OSDs: describeOSDs(m), PGTemp: []status.PGOSDs{}, Upmap: []status.PGOSDs{}, UpmapItems: []status.PGMoves{},
		OldestEpoch: oldest, Requires: m.Requires().Names(),
	}
	for pg, osds := range m.AllPGTemps() {
		c.PGTemp = append(c.PGTemp, status.PGOSDs{PG: pg.String(), OSDs: status.IDs(osds)})
	}
	for pg, osds := range m.AllUpmaps() {
		c.Upmap = append(c.Upmap, status.PGOSDs{PG: pg.String(), OSDs: status.IDs(osds)})
	}
	for pg, items := range m.AllUpmapItems() {
		moves := status.PGMoves{PG: pg.String()}
		for _, it := range items {
			moves.Moves = append(moves.Moves, status.Move{From: it.From, To: it.To})
		}
		c.UpmapItems = append(c.UpmapItems, moves)
	}
	for pg, osd := range m.AllUpmapPrimaries() {
		c.UpmapPrimaries = append(c.UpmapPrimaries, status.PGPrimary{PG: pg.String(), OSD: osd})
	}
	return c
}

// Pools describes the named pool, or all pools if the name is empty.
func Pools(m *osdmap.Map, only string) *status.Pools {
	list := &status.Pools{Pools: []status.Pool{}}
	for p := range m.Pools() {
		if only == "" || p.Name == only {
			list.Pools = append(list.Pools, Pool(m, &p))
		}
	}
	return list
}

// Pool describes one pool.
func Pool(m *osdmap.Map, p *osdmap.Pool) status.Pool {
	rule := ""
	if r, ok := m.Crush().Rule(p.Rule); ok {
		rule = r.Name
	}
	described := status.Pool{
		ID: p.ID, Name: p.Name, Type: p.Type.String(), Size: p.Size, MinSize: p.MinSize, PGNum: p.PGNum, PGPNum: p.PGPNum,
		Rule: rule, RuleID: int32(p.Rule), Flags: status.List(p.Flags.String()), QuotaBytes: p.Quota.MaxBytes, QuotaCount: p.Quota.MaxObjects,
		ReadLeaseMS: p.LeaseMS(), Application: p.Application, Created: p.Created, Changed: p.LastChange,
		PGNumTarget: p.PGNumTarget, PGPNumTarget: p.PGPNumTarget,
	}
	if p.K != 0 {
		described.K, described.M, described.Profile = p.K, p.Size-p.K, p.Profile
	}
	return described
}

// Rules returns the CRUSH rules, and the pools that use each.
func Rules(m *osdmap.Map) *status.Rules {
	list := &status.Rules{Rules: []status.Rule{}}
	c := m.Crush()
	for _, r := range c.Rules {
		one := status.Rule{ID: int32(r.ID), Name: r.Name, Type: r.Type.String(), Steps: []string{}, Pools: []string{}}
		for _, s := range r.Steps {
			one.Steps = append(one.Steps, c.StepText(s))
		}
		for p := range m.Pools() {
			if p.Rule == r.ID {
				one.Pools = append(one.Pools, p.Name)
			}
		}
		list.Rules = append(list.Rules, one)
	}
	return list
}
