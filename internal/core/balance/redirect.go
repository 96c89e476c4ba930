package balance

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// These limit the (PG, target OSD) pairs that are examined for one chain and for one plan. In a very large cluster, a
// plan that is complete would come after the data has moved.
const (
	chainEffort    = 100_000
	redirectEffort = 4_000_000
)

// redirector evens out the OSDs without adding backfill, by changing the moves that have not started: it cancels them,
// gives them another target, or lets another replica move instead.
//
// A single move rarely does that, because the fullest OSD is often one that CRUSH takes nothing from. So the redirector
// looks for the cheapest chain of moves, as a search for shortest paths does.
type redirector struct {
	*search
	tried    []bool // by OSD: no chain starts there in this pass
	progress bool   // this pass has taken a chain
	saved    int64  // bytes of backfill that the plan has cancelled, less those that it has added
}

// step looks for a chain from the fullest OSD that has not been tried. It reports whether there is more to do.
func (r *redirector) step() bool {
	if r.plan.cutShort() || r.effort >= redirectEffort {
		return false
	}
	for _, from := range slices.Backward(r.byFill) {
		if r.tried[from.id] || r.osdmap.IsDown(from.id) {
			continue
		}
		if best := r.bestChain(from); best != nil {
			r.takeChain(from, best)
		} else {
			r.tried[from.id] = true
		}
		return true
	}
	r.cancelTogether()
	again := r.progress
	r.progress = false
	clear(r.tried)
	return again
}

// bestChain returns the best chain from an OSD in the pool with the largest PGs that has one, or nil.
func (r *redirector) bestChain(from *osd) *chain {
	var searched []*pool
	limit := r.effort + chainEffort
	for _, p := range worthMoving(from, from.excess()) {
		if !p.pool.hasPending || slices.Contains(searched, p.pool) {
			continue
		}
		searched = append(searched, p.pool)
		s := chainSearch{redirector: r, from: from, pool: p.pool, cheapest: make([]*chain, len(r.osds))}
		if best := s.run(limit); best != nil {
			return best
		}
	}
	return nil
}

// takeChain adds all of a chain's moves to the plan, or none, because a part of it could overfill an OSD.
func (r *redirector) takeChain(from *osd, c *chain) {
	if r.opt.MaxMoves > 0 && len(r.plan.Moves)+c.hops > r.opt.MaxMoves {
		r.plan.Stop = MoveLimit
		return
	}
	purpose := fmt.Sprintf("to relieve %v at %v", from.id, from.deviation())
	if c.to == from || from.excess() == 0 {
		purpose = "to move less data"
	}
	r.plan.Redirects = true
	for _, hop := range slices.Backward(slices.Collect(c.backward)) {
		action := "redirects a backfill"
		switch {
		case hop.backfills < hop.before.backfills:
			action = "cancels a backfill"
		case hop.backfills > hop.before.backfills:
			action = "moves instead of another PG"
		}
		m := r.setItems(hop.pg, r.moved(hop.pg, hop.pg.position(hop.before.to), hop.to.id))
		m.Reason = action + ", " + purpose
	}
	r.saved -= c.bytes
	r.progress = true
	slices.SortFunc(r.byFill, compareFill)
}

// chainSearch finds the best chain from one OSD in one pool.
type chainSearch struct {
	*redirector
	from     *osd
	pool     *pool
	cheapest []*chain // by OSD: the cheapest known chain that ends there
	best     *chain   // of those that are worth taking
}

// run extends the chains one hop at a time, until the redirector's effort reaches the limit.
func (s *chainSearch) run(limit int) *chain {
	ends := []*chain{{to: s.from}}
	for hops := 1; hops <= min(maxHops, cmp.Or(s.opt.MaxMoves, maxHops)); hops++ {
		for _, c := range ends {
			if s.effort >= limit {
				return s.best
			}
			s.extend(c)
		}
		ends = ends[:0]
		for _, o := range s.byFill {
			if c := s.cheapest[o.id]; c != nil && c.hops == hops {
				ends = append(ends, c)
			}
		}
	}
	return s.best
}

// extend tries the hops that can follow a chain.
func (s *chainSearch) extend(c *chain) {
	var open []chain // hops that have no target yet
	for _, p := range c.to.pgs {
		if p.pool != s.pool || !p.movable() || s.overfills(c, p) {
			continue
		}
		if s.opt.PendingOnly && !p.isSentByCrush(c.to) {
			continue
		}
		for _, ids := range [][]osdmap.OSDID{p.acting, p.raw} {
			for _, id := range ids {
				if to := s.osd(id); to != nil && !slices.Contains(p.osds, id) {
					s.try(c.extended(p, to))
				}
			}
		}
		if next := c.extended(p, nil); s.isAffordable(&next) {
			open = append(open, next)
		}
	}
	s.effort += len(c.to.pgs)
	slices.SortFunc(open, func(a, b chain) int {
		return cmp.Or(cmp.Compare(a.price, b.price), cmp.Compare(a.pg.bytes, b.pg.bytes), a.pg.id.Compare(b.pg.id))
	})
	for _, to := range s.byFill {
		for _, next := range open {
			next.to = to
			s.effort++
			if !s.isPromising(&next) {
				break
			}
			s.try(c.extended(next.pg, to))
		}
	}
}

// overfills reports whether the chain's last OSD, if it passed p on, would rise above the OSD that is being relieved.
func (s *chainSearch) overfills(c *chain, p *pg) bool {
	return c.pg != nil && c.to.fillAt(c.to.load+c.pg.load()-p.load()) > max(c.to.fill, s.from.fill)
}

// isAffordable reports whether a chain's backfills allow it to be pursued. It may be one ahead, which a later hop must
// cancel. From an OSD that needs no relief, only savings are of interest.
func (s *chainSearch) isAffordable(c *chain) bool {
	if c.backfills > c.before.backfills && s.mustYield(c.before.to) {
		return false
	}
	if s.from.excess() == 0 {
		return c.backfills < min(c.hops-1, 1)
	}
	return c.backfills <= 1
}

// isPromising reports whether a chain is the cheapest way to an OSD that is of use.
func (s *chainSearch) isPromising(c *chain) bool {
	known := s.cheapest[c.to.id]
	isCheapest := known == nil || c.price < known.price
	return isCheapest && c.to != c.before.to && c.to.group == s.from.group && s.osdmap.IsUp(c.to.id)
}

// try records a chain if it is promising and its last hop is legal.
func (s *chainSearch) try(c chain) {
	if !s.isAffordable(&c) || !s.isPromising(&c) || c.repeats() || slices.Contains(c.pg.osds, c.to.id) {
		return
	}
	if s.opt.PendingOnly && slices.Contains(c.pg.raw, c.to.id) {
		return // that would undo an older item
	}
	isLoop := c.to == s.from
	if (isLoop && c.backfills >= 0) || !s.hasRoom(c.to, c.pg) || !s.canMove(c.pg, c.before.to, c.to) {
		return
	}
	kept := new(c)
	if !isLoop {
		s.cheapest[c.to.id] = kept
	}
	if s.beatsBest(kept) && s.isWorthTaking(kept) {
		s.best = kept
	}
}

// beatsBest prefers the chain that saves the most, and then one that leaves its last OSD within its limit.
func (s *chainSearch) beatsBest(c *chain) bool {
	overshoots := func(c *chain) int { return count(c.to.load+c.pg.load() > c.to.limit) }
	return s.best == nil || cmp.Or(
		cmp.Compare(c.backfills, s.best.backfills),
		cmp.Compare(overshoots(c), overshoots(s.best)),
		cmp.Compare(c.price, s.best.price),
		compareFill(c.to, s.best.to),
	) < 0
}

// isWorthTaking reports whether a chain saves backfill or relieves its first OSD, without making the other worse.
func (s *chainSearch) isWorthTaking(c *chain) bool {
	if c.backfills > 0 || c.bytes > s.saved {
		return false
	}
	if c.backfills < 0 {
		// The first chain must make the OSDs more even, so that every plan does, and balancing ends.
		order := c.compareFills()
		return order < 0 || (order == 0 && s.plan.Redirects)
	}
	surplus := s.pool.surplus
	keepsSpread := surplus[c.to.id]+pgUnit-(surplus[s.from.id]-pgUnit) <= 2*maxSurplus
	return s.from.excess() > 0 && keepsSpread && s.improves(c.pg, s.from, c.to) && c.compareFills() < 0
}
