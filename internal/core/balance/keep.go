package balance

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Keep returns the upmaps that keep PGs where their data is, so that nothing moves after a change to the map until a plan
// has chosen what should. A PG in in.Started keeps its destination instead. in.Table has the mappings after the change,
// and mayKeep selects PGs.
//
// A replica still moves if the rule no longer allows its OSD, if that OSD is short of space, or if staying would leave
// the PG in fewer failure domains. Nor is it kept from an OSD that is down, because no plan could release it there. Of
// the options, only MaxMoves and SkipPools apply.
func Keep(before *placement.Table, in Input, opt Options, mayKeep func(osdmap.PGID) bool) []Move {
	c := newCluster(in, Options{Automatic: true, SkipPools: opt.SkipPools})
	var moves []Move
	for _, pool := range c.pools {
		for i := range pool.pgs {
			p := &pool.pgs[i]
			was, existed := before.PG(p.id)
			wanted := was.Acting
			if p.isStarted {
				wanted = was.Up
			}
			if !existed || !p.movable() || slices.Equal(wanted, p.osds) || !mayKeep(p.id) {
				continue
			}
			mapping := c.closestTo(p, wanted)
			if slices.Equal(mapping, p.osds) {
				continue
			}
			items, _ := itemsFor(p.raw, mapping)
			moves = append(moves, Move{PG: p.id, Kind: SetItems, Items: items})
			if len(moves) == opt.MaxMoves {
				return moves
			}
		}
	}
	return moves
}

// closestTo returns a safe mapping for a PG that has as many as possible of the wanted OSDs.
func (c *cluster) closestTo(p *pg, wanted []osdmap.OSDID) []osdmap.OSDID {
	trial := *p
	trial.acting = slices.Clone(wanted)
	for at, id := range wanted {
		if o := c.osd(id); o == nil || o.needsRelief || o.weight == 0 {
			trial.acting[at] = osdmap.NoOSD
		}
	}
	for _, id := range p.osds {
		if id != osdmap.NoOSD && c.osdmap.IsDown(id) {
			trial.acting = append(trial.acting, id) // so that it keeps its position
		}
	}
	mapping := p.osds
	for next := c.closer(&trial, mapping); next != nil && c.isSafe(p, next); next = c.closer(&trial, mapping) {
		mapping = next
	}
	return mapping
}
