package soft

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// ShortPool is a pool whose CRUSH rule could not place every replica even if all OSDs were up and in. This usually
// means that there are fewer failure domains than replicas.
type ShortPool struct {
	Pool  osdmap.Pool
	Found int // number of OSDs that the rule finds
}

// FindShortPool reports whether a pool has fewer failure domains than replicas. It returns false if the cluster has no
// OSDs, because it is too early to tell.
func FindShortPool(m *osdmap.Map, pool *osdmap.Pool) (ShortPool, bool) {
	all, err := placement.AllUpIn(m)
	if err != nil {
		return ShortPool{}, false
	}
	mapper, err := placement.New(all)
	if err != nil {
		return ShortPool{}, false
	}
	const enough = 64 // PGs to sample, because CRUSH can fail for a single PG by chance
	c := ShortPool{Pool: *pool}
	var s placement.Scratch
	for seed := range min(pool.PGNum, enough) {
		c.Found = max(c.Found, len(mapper.Map(&s, pool, osdmap.PGID{Pool: pool.ID, Seed: seed}).Up))
	}
	return c, c.Found > 0 && c.Found < int(pool.Size)
}

// shortages caches replica shortages for one map. Finding them requires running CRUSH, so each result is computed on
// first use.
type shortages struct {
	hasPools bool // the pools field is valid
	pools    []ShortPool

	hasNoPlace bool // noPlace has been computed for the OSDs in out
	out        []osdmap.OSDID
	noPlace    bool
}

// ShortPools returns the pools that have fewer failure domains than replicas.
func (p *Mappings) ShortPools() []ShortPool {
	known, m := &p.shortages, p.Table.Map()
	if known.hasPools {
		return known.pools
	}
	known.hasPools = true
	for pool := range m.Pools() {
		if !slices.ContainsFunc(p.Table.Pool(pool.ID), func(at placement.Mapping) bool { return len(at.Up) < int(pool.Size) }) {
			continue
		}
		if c, yes := FindShortPool(m, &pool); yes {
			known.pools = append(known.pools, c)
		}
	}
	return known.pools
}

// HasTooFewDomains reports whether a pool is one of ShortPools.
func (p *Mappings) HasTooFewDomains(pool osdmap.PoolID) bool {
	return slices.ContainsFunc(p.ShortPools(), func(c ShortPool) bool { return c.Pool.ID == pool })
}

// hasNoPlaceWithout reports whether there are undersized PGs that CRUSH could not fill even if the given down OSDs were
// marked out.
func (p *Mappings) hasNoPlaceWithout(out []osdmap.OSDID) bool {
	known := &p.shortages
	if !known.hasNoPlace || !slices.Equal(known.out, out) {
		known.hasNoPlace, known.out, known.noPlace = true, out, findNoPlace(p.Table, out)
	}
	return known.noPlace
}

// findNoPlace reports whether some PGs are undersized and none of them would gain an OSD if the given OSDs were marked
// out.
func findNoPlace(now *placement.Table, out []osdmap.OSDID) bool {
	m := now.Map()
	if len(out) > 0 {
		change, none := m.Next(m.Modified()), crush.Weight(0)
		for _, id := range out {
			change.OSDs[id] = osdmap.OSDChange{Weight: &none}
		}
		var err error
		if m, err = m.Apply(change); err != nil {
			return false
		}
	}
	mapper, err := placement.New(m)
	if err != nil {
		return false
	}
	const enough = 64 // PGs to sample
	looked := 0
	var s placement.Scratch
	for pool := range m.Pools() {
		for seed, at := range now.Pool(pool.ID) {
			if len(at.Up) >= int(pool.Size) || looked == enough {
				continue
			}
			looked++
			if len(mapper.Map(&s, &pool, osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}).Up) > len(at.Up) {
				return false
			}
		}
	}
	return looked > 0
}
