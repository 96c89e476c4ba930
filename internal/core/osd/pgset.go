package osd

import (
	"slices"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// localPG is the OSD's record of one of its PGs.
type localPG struct {
	id    osdmap.PGID
	pg    *pg.PG
	epoch osdmap.Epoch // last epoch that the PG has processed

	stats  wire.PGStat // cached result of stat
	statOf uint64      // value of pg.Steps when stats was computed; used to detect a stale cache
	given  uint64      // value of pgSet.given when the PG last handled an event
}

// stat returns the PG's statistics. The caller must not modify them.
func (s *localPG) stat() *wire.PGStat {
	if steps := s.pg.Steps(); s.statOf != steps {
		s.stats, s.statOf = s.pg.Stat(), steps
	}
	return &s.stats
}

func (s *localPG) primary() bool { return s.pg.IsPrimary() }

// pgSet holds this OSD's PGs. Only Core adds PGs, removes them and passes events to them. The OSD's other components
// have read-only access.
type pgSet struct {
	order   []*localPG               // sorted by id
	byID    map[osdmap.PGID]*localPG // index of the same PGs by id; used only for lookups
	given   uint64                   // number of events that PGs have handled since startup
	dropped uint64                   // number of PGs removed since startup

	recoveredByDropped uint64 // bytes that the removed PGs had recovered
}

// get returns the PG with the given id, or nil if it is not on this OSD.
func (p *pgSet) get(id osdmap.PGID) *localPG { return p.byID[id] }

// find returns a PG's index in p.order, or its insertion point if it is absent.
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
		p.recoveredByDropped += p.order[i].pg.Stat().Recovered
		p.order = slices.Delete(p.order, i, i+1)
		p.dropped++
		delete(p.byID, id)
	}
}

// recovered returns the bytes that this OSD has recovered as a primary since startup.
func (p *pgSet) recovered() uint64 {
	n := p.recoveredByDropped
	for _, s := range p.order {
		n += s.stat().Recovered
	}
	return n
}

// slowest returns the epoch of the PG that is furthest behind, capped at e.
func (p *pgSet) slowest(e osdmap.Epoch) osdmap.Epoch {
	for _, s := range p.order {
		e = min(e, s.epoch)
	}
	return e
}
