package soft

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Mappings has the mapping of every PG, and the epoch in which its interval began (protocol 4.1).
type Mappings struct {
	Table *placement.Table // of the newest map that was examined; nil: there was none

	firstEpoch    osdmap.Epoch                 // the first map that was examined
	intervalStart map[osdmap.PGID]osdmap.Epoch // firstEpoch stands for this epoch or an earlier one

	shortages shortages // of the map in Table
}

// Reset drops what is known, and starts with a map. All intervals count as begun in its epoch.
func (p *Mappings) Reset(m *osdmap.Map) {
	t, err := placement.NewTable(m)
	if err != nil {
		panic("mon: mappings: " + err.Error()) // osdmap has checked the CRUSH map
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

// Advance examines the next map.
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
			if !placement.IntervalOf(&was, &before[seed]).Equal(placement.IntervalOf(&pool, &after[seed])) {
				p.intervalStart[osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}] = m.Epoch()
			}
		}
		for seed := was.PGNum; seed < pool.PGNum; seed++ { // a split starts an interval in the parent and the child
			p.intervalStart[was.PGOf(seed)], p.intervalStart[pool.PGOf(seed)] = m.Epoch(), m.Epoch()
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

// IsCurrentInterval reports whether the current interval of a PG began in epoch e, as far as that is known.
func (p *Mappings) IsCurrentInterval(pg osdmap.PGID, e osdmap.Epoch) bool {
	start, ok := p.intervalStart[pg]
	return ok && (e == start || start == p.firstEpoch && e <= start)
}

// IntervalStart returns the epoch in which the current interval of a PG began, or the first epoch examined if that is later.
func (p *Mappings) IntervalStart(pg osdmap.PGID) osdmap.Epoch { return p.intervalStart[pg] }
