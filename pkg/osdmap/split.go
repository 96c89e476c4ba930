package osdmap

import (
	"cmp"
	"maps"
	"math/bits"
)

// TargetPGNum returns the pg_num that the pool is growing to, which is PGNum if it is not growing.
func (p *Pool) TargetPGNum() uint32 { return cmp.Or(p.PGNumTarget, p.PGNum) }

// TargetPGPNum returns the pool's target pgp_num, or PGPNum if no change is in progress.
func (p *Pool) TargetPGPNum() uint32 { return cmp.Or(p.PGPNumTarget, p.PGPNum) }

// Resizing reports whether pg_num or pgp_num has yet to reach its target.
func (p *Pool) Resizing() bool { return p.TargetPGNum() != p.PGNum || p.TargetPGPNum() != p.PGPNum }

// PGOf returns the PG that an object hash maps to. A PG's seed is itself a hash that maps to that PG. Passing the seed
// of a PG that does not exist yet therefore returns the ancestor from which that PG will be split.
func (p *Pool) PGOf(hash uint32) PGID {
	mask := uint32(1)<<bits.Len32(p.PGNum-1) - 1
	if hash&mask >= p.PGNum {
		mask >>= 1
	}
	return PGID{p.ID, hash & mask}
}

// SpanBits returns how many low bits of a hash must equal a PG's seed for the object to belong to that PG, in a pool
// with pgNum PGs. Each split of the PG adds one bit.
func SpanBits(seed, pgNum uint32) uint8 {
	if pgNum <= 1 {
		return 0
	}
	b := bits.Len32(pgNum - 1)
	if half := uint32(1) << (b - 1); seed < half && uint64(seed)+uint64(half) >= uint64(pgNum) {
		b-- // this PG has not been split on the top bit yet
	}
	return uint8(b)
}

// checkResize checks a pool's pg_num and targets, and clears any target that has been reached. old is the pool's
// previous state, or nil if the pool is new.
func (m *Map) checkResize(old, p *Pool) error {
	if p.PGNumTarget == p.PGNum {
		p.PGNumTarget = 0
	}
	if p.PGPNumTarget == p.PGPNum {
		p.PGPNumTarget = 0
	}
	canSplit := m.requires&FeatureSplit != 0
	switch {
	case old != nil && p.PGNum < old.PGNum:
		return invalid("pg_num %d: it is %d, and PGs cannot be merged", p.PGNum, old.PGNum)
	case old != nil && p.PGNum > old.PGNum && !canSplit:
		return invalid("pg_num %d: it is %d, and cannot rise unless the map requires %v",
			p.PGNum, old.PGNum, FeatureSplit)
	case !p.Resizing():
		return nil
	case !canSplit:
		return invalid("pg_num and pgp_num cannot have targets unless the map requires %v", FeatureSplit)
	case p.TargetPGNum() < p.PGNum || p.TargetPGNum() > MaxPGs:
		return invalid("pg_num target %d: must be %d to %d", p.TargetPGNum(), p.PGNum, MaxPGs)
	case p.TargetPGPNum() > p.TargetPGNum():
		return invalid("pgp_num target %d: must be at most the pg_num target %d", p.TargetPGPNum(), p.TargetPGNum())
	}
	return nil
}

// inherit copies ancestors' upmaps and temporary mappings to the PGs that were split off since the previous map, so
// that a split moves no data. If the Change has its own entry for a new PG, that entry takes precedence.
func (m *Map) inherit(previous *Map, c *Change) {
	m.upmap = withChildren(previous, m, m.upmap, c.Upmap)
	m.upmapItems = withChildren(previous, m, m.upmapItems, c.UpmapItems)
	m.pgTemp = withChildren(previous, m, m.pgTemp, c.PGTemp)
	m.primaryTemp = withChildren(previous, m, m.primaryTemp, c.PrimaryTemp)
	m.upmapPrimary = withChildren(previous, m, m.upmapPrimary, c.UpmapPrimary)
}

// withChildren returns t extended with the entries that new PGs inherit from their ancestors. The table t must belong
// to the newer map, after. PGs that have an entry in edited inherit nothing.
func withChildren[V any](before, after *Map, t pgTable[V], edited map[PGID]V) pgTable[V] {
	children := inherited(before, after, t)
	maps.DeleteFunc(children, func(pg PGID, _ V) bool { _, ok := edited[pg]; return ok })
	return t.with(tableOf(children), func(V) bool { return false })
}

// inherited returns the entries that new PGs inherit. For each PG that a split created between the two maps, the result
// holds its ancestor's entry in t, if the ancestor has one.
func inherited[V any](before, after *Map, t pgTable[V]) map[PGID]V {
	if len(t) == 0 {
		return nil
	}
	children := make(map[PGID]V)
	for i := range after.pools {
		p := &after.pools[i]
		old := before.pool(p.ID)
		if old == nil {
			continue
		}
		for seed := old.PGNum; seed < p.PGNum; seed++ {
			if v, ok := t.get(old.PGOf(seed)); ok {
				children[PGID{p.ID, seed}] = v
			}
		}
	}
	return children
}

// diffInherited adds an explicit removal to edits for each new PG that has no entry in t although its ancestor does.
// Otherwise Apply would make the new PG inherit the ancestor's entry.
func diffInherited[V any](edits map[PGID]V, before, after *Map, t pgTable[V], none V) {
	for pg := range inherited(before, after, t) {
		if _, ok := t.get(pg); !ok {
			edits[pg] = none
		}
	}
}
