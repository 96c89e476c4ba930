package softstate

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Mappings tracks each PG's mapping and the epoch in which its current interval started (protocol 4.1).
type Mappings struct {
	Table *placement.Table // mappings for the newest map examined; nil until the first map is examined

	firstEpoch osdmap.Epoch // the first map that was examined
	// first epoch of each PG's current interval; if it equals firstEpoch, the interval may have started earlier
	intervalStart map[osdmap.PGID]osdmap.Epoch

	shortages shortages // cached for the map in Table
}

// Reset starts over from m, treating every PG's interval as starting in m's epoch.
func (p *Mappings) Reset(m *osdmap.Map) {
	t, err := placement.NewTable(m)
	if err != nil {
		panic("mon: mappings: " + err.Error()) // cannot happen: osdmap has validated the CRUSH map
	}
	p.Table, p.firstEpoch, p.intervalStart = t, m.Epoch(), make(map[osdmap.PGID]osdmap.Epoch)
	p.shortages = shortages{}
	for pool := range m.Pools() {
		p.startIntervals(&pool, m.Epoch())
	}
}

func (p *Mappings) startIntervals(pool *osdmap.Pool, e osdmap.Epoch) {
	for seed := range pool.PGNum {
		p.intervalStart[osdmap.PGID{Pool: pool.ID, Seed: seed}] = e
	}
}

// Advance updates the mappings for the next map.
func (p *Mappings) Advance(m *osdmap.Map) {
	old := p.Table
	t, err := old.Next(m)
	if err != nil {
		panic("mon: mappings: " + err.Error())
	}
	p.Table, p.shortages = t, shortages{}
	for pool := range m.Pools() {
		was, known := old.Map().Pool(pool.ID)
		if !known {
			p.startIntervals(&pool, m.Epoch())
			continue
		}
		before, after := old.Pool(pool.ID), t.Pool(pool.ID)
		for seed := range before {
			id := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			if !placement.IntervalOfPG(&was, id, &before[seed]).Equal(placement.IntervalOfPG(&pool, id, &after[seed])) {
				p.intervalStart[id] = m.Epoch()
			}
		}
		for seed := was.PGNum; seed < pool.PGNum; seed++ { // PGs newly created by a split
			p.intervalStart[pool.PGOf(seed)] = m.Epoch()
		}
	}
	for pool := range old.Map().Pools() {
		if _, stays := m.Pool(pool.ID); !stays {
			for seed := range pool.PGNum {
				delete(p.intervalStart, osdmap.PGID{Pool: pool.ID, Seed: seed})
			}
		}
	}
}

// IsCurrentInterval reports whether a PG's current interval started in epoch e, as far as the leader can tell.
func (p *Mappings) IsCurrentInterval(pg osdmap.PGID, e osdmap.Epoch) bool {
	start, ok := p.intervalStart[pg]
	mayBeEarlier := start == p.firstEpoch // the leader has seen no older map
	return ok && (e == start || (mayBeEarlier && e <= start))
}

// IntervalStart returns the epoch in which a PG's current interval started. If the interval predates the first map that
// p examined, it returns that map's epoch.
func (p *Mappings) IntervalStart(pg osdmap.PGID) osdmap.Epoch { return p.intervalStart[pg] }
