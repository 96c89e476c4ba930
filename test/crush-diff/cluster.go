package main

import (
	"fmt"
	"slices"

	"zeph/internal/test/cephmap"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// cluster generates OSDs for the map's devices and a pool for each rule. Upmaps are generated for OSDs that CRUSH
// chooses, since other upmaps would have no effect.
func (c *testCase) cluster(mp *crush.Mapper, binary []byte, pgs int) *cephmap.Map {
	cl := &cephmap.Map{Crush: binary}
	c.osds(cl)
	id := osdmap.PoolID(c.rand.IntN(2))
	for i := range c.m.Rules {
		cl.Pools = append(cl.Pools, c.poolFor(&c.m.Rules[i], id, pgs))
		id += osdmap.PoolID(c.between(1, 2))
	}
	weights := make([]crush.Weight, len(cl.OSDs))
	for i, o := range cl.OSDs {
		weights[i] = o.Weight
	}
	var s crush.Scratch
	var raw []crush.ItemID
	for i := range cl.Pools {
		pool := &cl.Pools[i]
		for seed := range pool.PGNum {
			pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
			raw = mp.Map(raw[:0], &s, crush.Query{
				Rule: pool.Rule, X: placement.Seed(pool, pg), Count: int(pool.Size),
				Reweight: weights, WeightSet: mp.WeightSet(int64(pool.ID)),
			})
			cl.PGs = append(cl.PGs, c.tables(cl, pg, raw))
		}
	}
	return cl
}

// osds generates OSDs in a mix of states: down, out, partially reweighted and nonexistent. max_osd may be higher or
// lower than the CRUSH map needs.
func (c *testCase) osds(cl *cephmap.Map) {
	weights := c.deviceWeights()
	n := len(weights)
	switch {
	case c.chance(10):
		n += c.between(1, 5)
	case c.chance(5) && n > 4:
		n -= c.between(1, 3)
	}
	affinity := c.feature == "affinity" || c.chance(25)
	for id := range n {
		o := cephmap.OSD{Exists: !c.chance(5), Up: !c.chance(10), Affinity: crush.One}
		if id < len(weights) {
			o.Weight = weights[id]
		}
		if c.chance(5) {
			o.Weight = 0
		}
		if affinity && c.chance(70) {
			o.Affinity = []crush.Weight{0, crush.One / 4, 1, crush.Weight(c.rand.IntN(int(crush.One)))}[c.rand.IntN(4)]
		}
		if !o.Exists {
			// Ceph's dump has no attributes for a nonexistent OSD, so use the defaults
			o = cephmap.OSD{Affinity: crush.One}
		}
		cl.OSDs = append(cl.OSDs, o)
	}
}

// poolFor generates a pool that uses the rule. The pool and the rule have the same type, because Ceph 16 and earlier
// would otherwise not find the rule.
func (c *testCase) poolFor(r *crush.Rule, id osdmap.PoolID, pgs int) osdmap.Pool {
	p := osdmap.Pool{
		ID:         id,
		Name:       fmt.Sprintf("pool%d", id),
		Type:       osdmap.PoolType(r.Type),
		Size:       uint32(r.MaxSize),
		MinSize:    1,
		PGNum:      uint32(c.between(pgs/2, pgs)),
		Rule:       r.ID,
		ObjectHash: osdmap.HashRJenkins,
	}
	p.PGPNum = p.PGNum
	if c.chance(30) {
		p.PGPNum = uint32(c.between(1, int(p.PGNum)))
	}
	if c.chance(70) {
		p.Flags |= osdmap.PoolHashPSPool
	}
	if c.chance(20) {
		p.ObjectHash = osdmap.HashLinux
	}
	return p
}

// tables generates random upmap and temporary-mapping entries for a PG. The PG may get none.
func (c *testCase) tables(cl *cephmap.Map, pg osdmap.PGID, raw []crush.ItemID) cephmap.PG {
	t := cephmap.PG{ID: pg}
	if c.feature == "upmap" {
		if !c.chance(15) {
			t.Items = c.upmapItems(cl, raw)
		}
		if len(t.Items) == 0 || c.chance(10) {
			t.Upmap = c.mapping(cl, c.between(1, max(1, len(raw))))
		}
	}
	if c.chance(15) {
		t.Temp = c.mapping(cl, c.between(1, 12))
	}
	if c.chance(10) {
		t.PrimaryTemp = []osdmap.OSDID{c.anyOSD(cl)}
	}
	return t
}

// upmapItems generates upmap items that remap some of the OSDs that CRUSH chose. Occasionally an item remaps an OSD
// that CRUSH did not choose.
func (c *testCase) upmapItems(cl *cephmap.Map, raw []crush.ItemID) []osdmap.UpmapItem {
	var items []osdmap.UpmapItem
	for range c.between(1, 3) {
		from := c.anyOSD(cl)
		if len(raw) > 0 && !c.chance(10) {
			from = osdmap.OSDID(raw[c.rand.IntN(len(raw))])
		}
		to := c.anyOSD(cl)
		if c.chance(3) {
			to = osdmap.NoOSD
		}
		items = append(items, osdmap.UpmapItem{From: from, To: to})
	}
	return items
}

// mapping returns a list of distinct OSDs, sometimes with a hole or an unknown OSD.
func (c *testCase) mapping(cl *cephmap.Map, n int) []osdmap.OSDID {
	var list []osdmap.OSDID
	for range n {
		id := c.anyOSD(cl)
		switch {
		case c.chance(3):
			id = osdmap.NoOSD
		case c.chance(2):
			id = osdmap.OSDID(len(cl.OSDs) + c.rand.IntN(9))
		}
		if !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}

func (c *testCase) anyOSD(cl *cephmap.Map) osdmap.OSDID {
	return osdmap.OSDID(c.rand.IntN(len(cl.OSDs)))
}

// readBack checks that the osdmap m, as parsed by Zeph, matches the generated cluster cl.
func readBack(cl *cephmap.Map, m *osdmap.Map) error {
	if m.MaxOSD() != len(cl.OSDs) {
		return fmt.Errorf("max_osd %d, expected %d", m.MaxOSD(), len(cl.OSDs))
	}
	for id, want := range cl.OSDs {
		o, exists := m.OSD(osdmap.OSDID(id))
		got := cephmap.OSD{Exists: exists, Up: o.Up, Weight: o.Weight, Affinity: o.PrimaryAffinity}
		if !exists {
			got.Affinity = crush.One
		}
		if got != want {
			return fmt.Errorf("osd.%d: %+v, expected %+v", id, got, want)
		}
	}
	for _, want := range cl.Pools {
		got, _ := m.Pool(want.ID)
		if got.Size != want.Size || got.PGNum != want.PGNum || got.PGPNum != want.PGPNum || got.Rule != want.Rule ||
			got.Type != want.Type || got.Flags != want.Flags || got.ObjectHash != want.ObjectHash || got.Name != want.Name {
			return fmt.Errorf("pool %+v, expected %+v", got, want)
		}
	}
	for _, want := range cl.PGs {
		got := cephmap.PG{ID: want.ID}
		got.Upmap, _ = m.Upmap(want.ID)
		got.Items, _ = m.UpmapItems(want.ID)
		got.Temp, _ = m.PGTemp(want.ID)
		if id, ok := m.PrimaryTemp(want.ID); ok {
			got.PrimaryTemp = []osdmap.OSDID{id}
		}
		if !slices.Equal(got.Upmap, want.Upmap) || !slices.Equal(got.Items, want.Items) ||
			!slices.Equal(got.Temp, want.Temp) || !slices.Equal(got.PrimaryTemp, want.PrimaryTemp) {
			return fmt.Errorf("pg %v: %+v, expected %+v", want.ID, got, want)
		}
	}
	return nil
}
