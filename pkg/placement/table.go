package placement

import (
	"cmp"
	"sort"

	"zeph/pkg/osdmap"
)

// Table holds every PG's mapping for one map. It is immutable, and goroutines may share it.
type Table struct {
	mapper *Mapper
	pools  []poolTable // ascending pool id
}

// poolTable holds the mappings of one pool, indexed by PG seed. Tables of consecutive epochs share the mappings if none
// changed.
type poolTable struct {
	pool osdmap.Pool
	pgs  []Mapping
}

// NewTable computes the mappings of all PGs of a map.
func NewTable(m *osdmap.Map) (*Table, error) {
	mp, err := New(m)
	if err != nil {
		return nil, err
	}
	t := &Table{mapper: mp}
	var s Scratch
	for pool := range m.Pools() {
		t.pools = append(t.pools, mp.mapPool(&s, pool))
	}
	return t, nil
}

func (mp *Mapper) mapPool(s *Scratch, pool osdmap.Pool) poolTable {
	pt := poolTable{pool: pool, pgs: make([]Mapping, pool.PGNum)}
	arena := make([]osdmap.OSDID, 0, int(pool.PGNum)*int(pool.Size))
	for seed := range pool.PGNum {
		pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
		start := len(arena)
		arena = mp.raw(arena, s, &pool, Seed(&pool, pg))
		pt.pgs[seed] = mp.finish(&pool, pg, arena[start:len(arena):len(arena)])
	}
	return pt
}

// Map returns the osdmap that the table was computed from.
func (t *Table) Map() *osdmap.Map { return t.mapper.osds }

// Mapper returns the Mapper of the table's osdmap.
func (t *Table) Mapper() *Mapper { return t.mapper }

// PG returns the mapping of a PG. It is shared: do not modify it.
func (t *Table) PG(pg osdmap.PGID) (Mapping, bool) {
	i, ok := t.find(pg.Pool)
	if !ok || uint64(pg.Seed) >= uint64(len(t.pools[i].pgs)) {
		return Mapping{}, false
	}
	return t.pools[i].pgs[pg.Seed], true
}

// Pool returns the mappings of a pool, indexed by PG seed. They are shared: do not modify them.
func (t *Table) Pool(id osdmap.PoolID) []Mapping {
	if i, ok := t.find(id); ok {
		return t.pools[i].pgs
	}
	return nil
}

func (t *Table) find(id osdmap.PoolID) (int, bool) {
	return sort.Find(len(t.pools), func(i int) int { return cmp.Compare(id, t.pools[i].pool.ID) })
}
