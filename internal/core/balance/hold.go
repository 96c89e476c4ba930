package balance

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// Hold plans upmaps that map each remapped PG back to the OSDs that have its data, as far as its CRUSH rule allows.
// After a change to the CRUSH hierarchy, this cancels the resulting backfill, so that Optimize can then move only the
// data needed to fill the OSDs evenly.
//
// The data is assumed to be on the acting set. Options.MaxBytes and Options.Primaries do not apply.
func Hold(in Input, opt Options) *Plan {
	opt.MaxBytes = 0
	pl := newPlanner(in, opt)
	pl.repair()
	pl.setShares(opt.tolerance())
	pl.plan.Before = pl.report()
	for _, pool := range pl.pools {
		for i := range pool.pgs {
			if p := &pool.pgs[i]; !pool.skipped && !pl.plan.cutShort() && len(pl.returns(p, p.osds)) > 0 {
				pl.hold(p)
			}
		}
	}
	return pl.finish()
}

// way is a candidate move that avoids a backfill: it puts an OSD that still has the PG's data back into the mapping at
// a given position.
type way struct {
	at int
	to osdmap.OSDID
}

// returns lists the candidate moves that put an OSD which still has the PG's data back into mapping, whether or not the
// rule allows them. Moves whose OSD is under the CRUSH root that the rule uses for that position are listed first.
func (c *cluster) returns(p *pg, mapping []osdmap.OSDID) []way {
	var ways, foreign []way
	for at, id := range mapping {
		if id == osdmap.NoOSD || p.holds(p.acting, at, id) {
			continue
		}
		for i, has := range p.acting {
			switch {
			case c.osdmap.IsDown(has) || p.holds(mapping, i, has) || (i != at && p.pool.ShardsByPosition()):
			case p.pool.reaches(at, has):
				ways = append(ways, way{at, has})
			default:
				foreign = append(foreign, way{at, has})
			}
		}
	}
	return append(ways, foreign...)
}

// taken returns the mapping that results from applying the given candidate moves in order, skipping any move that
// conflicts with an earlier one.
func (p *pg) taken(mapping []osdmap.OSDID, ways ...way) []osdmap.OSDID {
	next := slices.Clone(mapping)
	for _, w := range ways {
		if next[w.at] == mapping[w.at] && !p.holds(next, w.at, w.to) {
			next[w.at] = w.to
		}
	}
	p.settle(next)
	return next
}

// closer returns a permitted mapping that uses more of the OSDs that already have the PG's data, or nil. Some replicas
// can only move back together, for example to another rack, so closer first tries all candidate moves together, then
// all except the moves for one position, and finally each move alone.
func (c *cluster) closer(p *pg, mapping []osdmap.OSDID) []osdmap.OSDID {
	ways := c.returns(p, mapping)
	tries := [][]way{ways}
	for at := range mapping {
		tries = append(tries, slices.DeleteFunc(slices.Clone(ways), func(w way) bool { return w.at == at }))
	}
	for _, w := range ways {
		tries = append(tries, []way{w})
	}
	for _, ways := range tries {
		if next := p.taken(mapping, ways...); len(ways) > 0 && c.permits(p, next) {
			return next
		}
	}
	return nil
}

func (pl *planner) hold(p *pg) {
	subject := "pg " + p.id.String()
	if p.pinned {
		pl.block(subject, "still moves: pg_upmap fixes its OSDs")
		return
	}
	was, mapping := p.osds, p.osds
	for next := pl.closer(p, mapping); next != nil; next = pl.closer(p, mapping) {
		mapping = next
	}
	if !slices.Equal(mapping, was) {
		if m := pl.setItems(p, mapping); m != nil {
			m.Reason = fmt.Sprintf("stays on %s instead of moving to %s", p.only(mapping, was), p.only(was, mapping))
		}
	}
	if ways := pl.returns(p, mapping); len(ways) > 0 {
		pl.block(subject, "still moves: %v", pl.objection(p, p.taken(mapping, ways...)))
	}
}

// only lists the OSDs that are in mapping but not in other.
func (p *pg) only(mapping, other []osdmap.OSDID) string {
	var names []string
	for at, id := range mapping {
		if !p.holds(other, at, id) {
			names = append(names, id.String())
		}
	}
	return strings.Join(names, ", ")
}
