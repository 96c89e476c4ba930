package softstate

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
	Found int    // number of OSDs that the rule finds
	Cause string // why the rule cannot find more OSDs
}

// FindShortPool reports whether a pool has fewer failure domains than replicas. It returns false if the cluster has no
// OSDs, because it is too early to tell.
func FindShortPool(m *osdmap.Map, pool *osdmap.Pool) (ShortPool, bool) {
	for range m.OSDs() {
		return shortPool(m, pool, placement.NewConstraints(m, pool))
	}
	return ShortPool{}, false
}

func shortPool(m *osdmap.Map, pool *osdmap.Pool, rule *placement.Constraints) (ShortPool, bool) {
	room := rule.Capacity(m.Exists)
	c := ShortPool{Pool: *pool, Found: room.Most, Cause: room.Limit}
	if c.Found >= int(pool.Size) {
		return c, false
	}
	if drained := Drained(m, pool); len(drained) > 0 {
		c.Cause += ", and " + areText(drained) + " drained to CRUSH weight 0"
	}
	return c, true
}

// shortages caches replica shortages for one map. Finding them requires running CRUSH, so each result is computed on
// first use.
type shortages struct {
	hasPools bool // the pools, misfits and shared fields are valid
	pools    []ShortPool
	misfits  []Misfit
	shared   []SharedHosts

	hasNoPlace bool // noPlace has been computed for the OSDs in out
	out        []osdmap.OSDID
	noPlace    bool
}

// ShortPools returns the pools that have fewer failure domains than replicas.
func (p *Mappings) ShortPools() []ShortPool {
	return p.examineRules().pools
}

// Misfits returns the pools that have enough failure domains, but in which some PGs are not mapped as the CRUSH rule
// requires.
func (p *Mappings) Misfits() []Misfit { return p.examineRules().misfits }

// examineRules finds the pools whose CRUSH rule is not satisfied, or lets replicas share a host. The result is cached
// for the current map.
func (p *Mappings) examineRules() *shortages {
	known, m := &p.shortages, p.Table.Map()
	if known.hasPools {
		return known
	}
	known.hasPools = true
	var hosts hostIndex // built on first use, because few rules have several take steps
	for pool := range m.Pools() {
		rule := placement.NewConstraints(m, &pool)
		if takes := rule.Takes(); len(takes) > 1 {
			if hosts == nil {
				hosts = hostsOf(m)
			}
			if found := findSharedHosts(p.Table, &pool, takes, hosts); found.PGs > 0 {
				known.shared = append(known.shared, found)
			}
		}
		bad := badPGs(p.Table, &pool, rule)
		if len(bad) == 0 {
			continue
		}
		if c, short := shortPool(m, &pool, rule); short {
			known.pools = append(known.pools, c)
		} else {
			known.misfits = append(known.misfits, explainMisfit(p.Table, &pool, rule, bad))
		}
	}
	return known
}

// HasTooFewDomains reports whether a pool is one of ShortPools.
func (p *Mappings) HasTooFewDomains(pool osdmap.PoolID) bool {
	return slices.ContainsFunc(p.ShortPools(), func(c ShortPool) bool { return c.Pool.ID == pool })
}

// hasNoPlaceWithout reports whether some PGs are undersized and CRUSH could not find them additional OSDs even if the
// given down OSDs were marked out. It caches the result of findNoPlace.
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
			if len(at.UpMembers()) >= int(pool.Size) || looked == enough {
				continue
			}
			looked++
			then := mapper.Map(&s, &pool, osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)})
			if len(then.UpMembers()) > len(at.UpMembers()) {
				return false
			}
		}
	}
	return looked > 0
}
