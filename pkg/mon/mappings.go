package mon

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// pgMappings has the mapping of every PG, and the epoch in which its interval began (protocol 4.1).
type pgMappings struct {
	table         *placement.Table
	firstEpoch    osdmap.Epoch                 // the first map that was examined
	intervalStart map[osdmap.PGID]osdmap.Epoch // firstEpoch stands for this epoch or an earlier one
}

// epochsToFollow is how many old maps a new leader examines to find when intervals began.
const epochsToFollow = 100

// update examines all maps up to the newest one of the state.
func (p *pgMappings) update(st *State) {
	m := st.m
	if p.table == nil || p.table.Map().Epoch() < st.base.Epoch() {
		back := st.base.Epoch()
		if m.Epoch() > back+epochsToFollow {
			back = m.Epoch() - epochsToFollow
		}
		m, _ = st.MapAt(back)
		p.reset(m)
	}
	for m = p.table.Map(); m.Epoch() < st.Epoch(); {
		if m.Epoch()+1 == st.Epoch() {
			m = st.m // shared, not computed again
		} else {
			m = st.next(m)
		}
		p.advance(m)
	}
}

// reset drops what is known, and starts with a map. All intervals count as begun in its epoch.
func (p *pgMappings) reset(m *osdmap.Map) {
	t, err := placement.NewTable(m)
	if err != nil {
		panic("mon: mappings: " + err.Error()) // osdmap has checked the CRUSH map
	}
	p.table, p.firstEpoch, p.intervalStart = t, m.Epoch(), make(map[osdmap.PGID]osdmap.Epoch)
	for pool := range m.Pools() {
		p.startIntervals(&pool, m.Epoch())
	}
}

func (p *pgMappings) startIntervals(pool *osdmap.Pool, e osdmap.Epoch) {
	for seed := range pool.PGNum {
		p.intervalStart[osdmap.PGID{Pool: pool.ID, Seed: seed}] = e
	}
}

// advance examines the next map.
func (p *pgMappings) advance(m *osdmap.Map) {
	old := p.table
	t, err := old.Next(m)
	if err != nil {
		panic("mon: mappings: " + err.Error())
	}
	p.table = t
	for pool := range m.Pools() {
		was, known := old.Map().Pool(pool.ID)
		if !known {
			p.startIntervals(&pool, m.Epoch())
			continue
		}
		before, after := old.Pool(pool.ID), t.Pool(pool.ID)
		for seed := range after {
			if !placement.IntervalOf(&was, &before[seed]).Equal(placement.IntervalOf(&pool, &after[seed])) {
				p.intervalStart[osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}] = m.Epoch()
			}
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

// isCurrentInterval reports whether the current interval of a PG began in epoch e, as far as that is known.
func (p *pgMappings) isCurrentInterval(pg osdmap.PGID, e osdmap.Epoch) bool {
	start, ok := p.intervalStart[pg]
	return ok && (e == start || start == p.firstEpoch && e <= start)
}
