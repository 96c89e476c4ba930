package placement

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Next returns the table of another map, usually the next epoch's. The result is the same as NewTable's, but Next
// computes only the mappings that can differ:
//
//   - All PGs of a pool, if CRUSH may choose an OSD that it did not choose before. This happens if the CRUSH map, pool
//     size or rule changed, if an OSD's weight increased, or if an OSD was created or removed. The old mappings do not
//     show which PGs are affected.
//   - Otherwise, the PGs on an OSD whose weight decreased. CRUSH makes further draws only after it has rejected an OSD,
//     so other PGs are not affected.
//   - PGs on an OSD that went up or down, and PGs with an upmap or a temporary mapping. These keep CRUSH's choice, and
//     only the later stages are recomputed.
func (t *Table) Next(m *osdmap.Map) (*Table, error) {
	mapper := newMapper(m, t.mapper.crush)
	if m.Crush() != t.mapper.osds.Crush() {
		var err error
		if mapper, err = New(m); err != nil {
			return nil, err
		}
	}
	next := &Table{mapper: mapper}
	d := compareMappers(t.mapper, mapper)
	var s Scratch
	for pool := range m.Pools() {
		i, known := t.find(pool.ID)
		if known && !d.redrawAll && sameCRUSHInput(&t.pools[i].pool, &pool) {
			next.pools = append(next.pools, mapper.updatePool(&s, t.pools[i], pool, &d))
		} else {
			next.pools = append(next.pools, mapper.mapPool(&s, pool))
		}
	}
	return next, nil
}

// difference holds the changes between two maps that can affect placement.
type difference struct {
	redrawAll  bool                 // all PGs must be recomputed, because CRUSH may now choose different OSDs
	reduced    []bool               // indexed by OSD id: its weight decreased, so CRUSH may reject it more often
	anyChanged bool                 // at least one entry of the changed slice is true
	anyReduced bool                 // at least one entry of the reduced slice is true
	changed    []bool               // indexed by OSD id: its up/down state, primary affinity or weight changed
	corrected  map[osdmap.PGID]bool // PGs with an upmap or a temporary mapping in either map
}

func compareMappers(old, next *Mapper) difference {
	n := max(len(old.weights), len(next.weights))
	d := difference{
		redrawAll: old.osds.Crush() != next.osds.Crush(),
		reduced:   make([]bool, n),
		changed:   make([]bool, n),
		corrected: make(map[osdmap.PGID]bool),
	}
	for i := range n {
		id := osdmap.OSDID(i)
		before, after := old.osds.Weight(id), next.osds.Weight(id)
		d.redrawAll = d.redrawAll || after > before || old.osds.Exists(id) != next.osds.Exists(id)
		d.reduced[i] = after < before
		d.changed[i] = d.reduced[i] || old.osds.IsUp(id) != next.osds.IsUp(id) ||
			old.osds.PrimaryAffinity(id) != next.osds.PrimaryAffinity(id)
		d.anyReduced = d.anyReduced || d.reduced[i]
		d.anyChanged = d.anyChanged || d.changed[i]
	}
	d.addCorrected(old.osds)
	d.addCorrected(next.osds)
	return d
}

// addCorrected adds the PGs that have an upmap or a temporary mapping in a map.
func (d *difference) addCorrected(m *osdmap.Map) {
	for pg := range m.AllUpmaps() {
		d.corrected[pg] = true
	}
	for pg := range m.AllUpmapItems() {
		d.corrected[pg] = true
	}
	for pg := range m.AllUpmapPrimaries() {
		d.corrected[pg] = true
	}
	for pg := range m.AllPGTemps() {
		d.corrected[pg] = true
	}
	for pg := range m.AllPrimaryTemps() {
		d.corrected[pg] = true
	}
}

// sameCRUSHInput reports whether two versions of a pool give CRUSH the same input for their PGs.
func sameCRUSHInput(a, b *osdmap.Pool) bool {
	const relevant = osdmap.PoolHashPSPool
	return a.PGNum == b.PGNum && a.PGPNum == b.PGPNum && a.Size == b.Size &&
		a.Rule == b.Rule && a.Type == b.Type && a.Flags&relevant == b.Flags&relevant
}

// updatePool returns a pool's table updated for the map changes in d. It does not modify the old table, and reuses the
// old mappings if none of them changes.
func (mp *Mapper) updatePool(s *Scratch, old poolTable, pool osdmap.Pool, d *difference) poolTable {
	pt := poolTable{pool: pool, pgs: old.pgs}
	if !d.anyChanged && len(d.corrected) == 0 {
		return pt
	}
	for i := range old.pgs {
		mapping, changed := mp.update(s, &pool, osdmap.PGID{Pool: pool.ID, Seed: uint32(i)}, old.pgs[i].Raw, d)
		if !changed {
			continue
		}
		if &pt.pgs[0] == &old.pgs[0] {
			pt.pgs = slices.Clone(old.pgs)
		}
		pt.pgs[i] = mapping
	}
	return pt
}

// update recomputes the mapping of a PG for which CRUSH chose raw before. It returns false instead if the map changes in
// d cannot affect the PG.
func (mp *Mapper) update(s *Scratch, pool *osdmap.Pool, pg osdmap.PGID, raw []osdmap.OSDID, d *difference) (Mapping, bool) {
	switch {
	case d.anyReduced && (containsMarked(d.reduced, raw) || (mp.crush != nil && mp.emitsRepeatedly(pool.Rule))):
		return mp.Map(s, pool, pg), true
	case containsMarked(d.changed, raw) || d.corrected[pg]:
		return mp.finish(pool, pg, raw), true
	}
	return Mapping{}, false
}

// Tracker follows some PGs through a sequence of maps. Like Table.Next, it recomputes only the mappings that can differ.
type Tracker struct {
	pgs      []osdmap.PGID
	mappings []Mapping
	mapper   *Mapper // nil before the first map
	scratch  Scratch
}

// NewTracker returns a Tracker for the given PGs. Until a split has created a PG, it has the mapping of its ancestor.
func NewTracker(pgs []osdmap.PGID) *Tracker {
	return &Tracker{pgs: pgs, mappings: make([]Mapping, len(pgs))}
}

// Advance moves on to the map of mp. For each PG whose pool is new or has changed, or whose mapping may have changed, it
// calls changed with the PG's index and its mappings before and after.
func (t *Tracker) Advance(mp *Mapper, changed func(i int, before, after Mapping)) {
	old, d := t.mapper, difference{redrawAll: true}
	if old != nil {
		d = compareMappers(old, mp)
	}
	t.mapper = mp
	var pool osdmap.Pool
	var exists, same bool
	for i, id := range t.pgs {
		if i == 0 || id.Pool != t.pgs[i-1].Pool {
			pool, exists = mp.osds.Pool(id.Pool)
			if same = !d.redrawAll; same {
				was, _ := old.osds.Pool(id.Pool)
				same = was == pool
			}
		}
		if !exists {
			continue
		}
		before, pg := t.mappings[i], pool.PGOf(id.Seed)
		if !same {
			t.mappings[i] = mp.Map(&t.scratch, &pool, pg)
		} else if mapping, ok := mp.update(&t.scratch, &pool, pg, before.Raw, &d); ok {
			t.mappings[i] = mapping
		} else {
			continue
		}
		changed(i, before, t.mappings[i])
	}
}

// containsMarked reports whether marked, which is indexed by OSD id, is true for any of the ids.
func containsMarked(marked []bool, ids []osdmap.OSDID) bool {
	for _, id := range ids {
		if id >= 0 && int(id) < len(marked) && marked[id] {
			return true
		}
	}
	return false
}

// emitsRepeatedly reports whether a rule has several emit steps. Such a rule can choose more devices than the pool's
// size, and the surplus is truncated, so the mapping does not reveal whether rejecting an OSD would affect it.
func (mp *Mapper) emitsRepeatedly(rule crush.RuleID) bool {
	r, ok := mp.osds.Crush().Rule(rule)
	if !ok {
		return false
	}
	emits := 0
	for _, step := range r.Steps {
		if step.Op == crush.OpEmit {
			emits++
		}
	}
	return emits > 1
}
