package sim

import (
	"math/bits"
	"slices"

	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Checkers identify PGs by their ids in the newest map. An OSD that has not seen a split yet still holds the ancestor
// PG, so this file translates between the two.

// splits records the PGs that splits have created.
type splits struct {
	nextState int                 // index of the first monitor state that has not been examined
	last      *osdmap.Map         // the map in the last state that was examined
	children  []osdmap.PGID       // in order of creation, so that the index of a PG never changes
	index     map[osdmap.PGID]int // position in children; never iterated
	onChild   func(m *osdmap.Map, pool *osdmap.Pool, parent, child osdmap.PGID)
}

// children returns the PGs that were added after the scenario's initial PGs, either by a split or by a step that
// created a pool.
func (c *Cluster) children() []osdmap.PGID {
	s := &c.splits
	for s.nextState < len(c.states()) {
		before, m := s.last, c.states()[s.nextState].(*mon.State).Map()
		s.nextState, s.last = s.nextState+1, m
		if before != nil && before != m {
			c.noteSplits(before, m)
		}
	}
	return s.children
}

// noteSplits records the PGs that are new in map m, whether from a split or from a pool that a step created.
func (c *Cluster) noteSplits(before, m *osdmap.Map) {
	s := &c.splits
	for pool := range m.Pools() {
		was, known := before.Pool(pool.ID)
		for seed := was.PGNum; (known || slices.Contains(c.laterPools, pool.Name)) && seed < pool.PGNum; seed++ {
			child := osdmap.PGID{Pool: pool.ID, Seed: seed}
			if s.index == nil {
				s.index = make(map[osdmap.PGID]int)
			}
			s.index[child], s.children = len(s.children), append(s.children, child)
			if known {
				s.onChild(m, &pool, was.PGOf(seed), child)
			}
		}
	}
}

// pgsIn returns the PGs of the newest map that a replica's span covers.
func (c *Cluster) pgsIn(span store.Span) []osdmap.PGID {
	ids := []osdmap.PGID{span.PG}
	for _, id := range c.children() {
		if id != span.PG && span.Has(store.Key{Pool: id.Pool, Hash: id.Seed}) {
			ids = append(ids, id)
		}
	}
	return ids
}

// holderOf returns the PG under which an OSD stores the objects of PG id: either id itself, or an ancestor that has not
// split yet. spanOf must return the span of the OSD's replica of a PG, if one exists.
func holderOf(id osdmap.PGID, spanOf func(osdmap.PGID) (store.Span, bool)) (osdmap.PGID, bool) {
	for at := id; ; at.Seed &^= 1 << (bits.Len32(at.Seed) - 1) {
		if span, ok := spanOf(at); ok || at.Seed == 0 {
			return at, ok && span.Has(store.Key{Pool: id.Pool, Hash: id.Seed})
		}
	}
}

// replicaOf returns the replica that holds PG id's objects on a running OSD, or nil.
func replicaOf(core *osd.Core, id osdmap.PGID) *pg.PG {
	holder, ok := holderOf(id, func(at osdmap.PGID) (store.Span, bool) {
		if p := core.PG(at); p != nil {
			return p.Span(), true
		}
		return store.Span{}, false
	})
	if !ok {
		return nil
	}
	return core.PG(holder)
}

// storedReplicaOf is like replicaOf, but reads from an OSD's store. If there is no readable replica, the result has no
// info.
func storedReplicaOf(s store.Reader, id osdmap.PGID) (state store.PGState) {
	_, ok := holderOf(id, func(at osdmap.PGID) (store.Span, bool) {
		state, _ = s.PG(at)
		return state.Span, state.Span.PG == at
	})
	if !ok {
		return store.PGState{}
	}
	return state
}
