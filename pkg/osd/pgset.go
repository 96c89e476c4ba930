package osd

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/wire"
)

// localPG is a PG as this OSD keeps it.
type localPG struct {
	id    osdmap.PGID
	pg    *pg.PG
	epoch osdmap.Epoch // last epoch that the PG has processed

	stats  wire.PGStat // cache of the method stat
	statOf uint64      // number of the PG's steps when stats was computed
	given  uint64      // value of pgSet.given at the PG's newest event
}

// stat returns the PG's statistics. The caller must not modify them.
func (s *localPG) stat() *wire.PGStat {
	if steps := s.pg.Steps(); s.statOf != steps {
		s.stats, s.statOf = s.pg.Stat(), steps
	}
	return &s.stats
}

func (s *localPG) primary() bool { return s.pg.IsPrimary() }

// pgSet has the PGs of this OSD. Core adds and removes them, and passes them events. Other parts only read them.
type pgSet struct {
	order   []*localPG               // in ascending order of their ids
	byID    map[osdmap.PGID]*localPG // the same PGs, for look-ups only
	given   uint64                   // number of events that PGs have handled, since the start
	dropped uint64                   // number of PGs that were removed, since the start
}

// get returns a PG, or nil if it is not here.
func (p *pgSet) get(id osdmap.PGID) *localPG { return p.byID[id] }

// find returns the index of a PG in order, or the index at which to insert it.
func (p *pgSet) find(id osdmap.PGID) (int, bool) {
	return slices.BinarySearchFunc(p.order, id, func(s *localPG, id osdmap.PGID) int { return s.id.Compare(id) })
}

func (p *pgSet) add(s *localPG) {
	i, _ := p.find(s.id)
	p.order = slices.Insert(p.order, i, s)
	p.byID[s.id] = s
}

func (p *pgSet) remove(id osdmap.PGID) {
	if i, ok := p.find(id); ok {
		p.order = slices.Delete(p.order, i, i+1)
		p.dropped++
		delete(p.byID, id)
	}
}

// slowest returns the epoch of the PG that is furthest behind, but at most the epoch e.
func (p *pgSet) slowest(e osdmap.Epoch) osdmap.Epoch {
	for _, s := range p.order {
		e = min(e, s.epoch)
	}
	return e
}
