package balance

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// Hold plans upmaps that map each remapped PG to the OSDs that have its data, as far as its rule allows. After a change
// of the hierarchy this cancels the backfill that CRUSH asks for, and Optimize then moves only what an even fill needs.
//
// The data is taken to be on the acting set. Options.MaxBytes and Options.Primaries do not apply.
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

// way is a way to spare one backfill: an OSD that has the data returns to a position.
type way struct {
	at int
	to osdmap.OSDID
}

// returns lists the ways to bring a mapping closer to the PG's data, whether or not they are legal. Those that put an
// OSD below the right root come first.
func (c *cluster) returns(p *pg, mapping []osdmap.OSDID) []way {
	var ways, foreign []way
	for at, id := range mapping {
		if id == osdmap.NoOSD || p.holds(p.acting, at, id) {
			continue
		}
		for i, has := range p.acting {
			switch {
			case c.osdmap.IsDown(has) || p.holds(mapping, i, has) || i != at && !p.pool.CanShift():
			case p.pool.reaches(at, has):
				ways = append(ways, way{at, has})
			default:
				foreign = append(foreign, way{at, has})
			}
		}
	}
	return append(ways, foreign...)
}

// taken returns a mapping after as many of the ways as do not conflict.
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

// closer returns a permitted mapping that is closer to the PG's data, or nil. Some replicas can only return together,
// for example to another rack, so it tries all of them, then all but one position, then each alone.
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

// only lists the OSDs that one mapping of the PG has and the other does not.
func (p *pg) only(mapping, other []osdmap.OSDID) string {
	var names []string
	for at, id := range mapping {
		if !p.holds(other, at, id) {
			names = append(names, id.String())
		}
	}
	return strings.Join(names, ", ")
}
