package balance

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"zeph/pkg/crush"
)

// Optimize plans moves until no OSD is above its limit, no move helps any more, or the options stop it. Each move takes
// one replica from the fullest OSD that can still be relieved.
//
// The greedy search can narrowly miss its goal where PGs are few and large. Planning is cheap there, so Optimize then
// repeats the search with other tie-breaks, and returns the best plan.
func Optimize(in Input, opt Options) *Plan {
	best := NewSearch(in, opt).Run(math.MaxInt)
	replicas := 0
	for _, o := range best.Before.OSDs {
		replicas += o.PGs
	}
	for variant := 1; variant <= maxVariants && variant*replicas <= variantBudget && best.nearMiss(opt); variant++ {
		plan := newSearch(in, opt, uint32(variant)).Run(math.MaxInt)
		if !plan.cutShort() && cmp.Or(cmp.Compare(plan.miss(opt), best.miss(opt)), cmp.Compare(plan.waste(), best.waste())) < 0 {
			best = plan
		}
	}
	return best
}

// miss returns how far the fullest OSD stays above the tolerance.
func (p *Plan) miss(opt Options) (most Deviation) {
	for _, g := range p.After.Groups {
		most = max(most, g.Fullest.Deviation-Deviation(opt.tolerance()))
	}
	return most
}

func (p *Plan) waste() uint64 { return p.Bytes - p.Least }

// nearMiss reports whether a complete plan stays just above the tolerance, or reaches it with over a tenth more data
// than necessary.
func (p *Plan) nearMiss(opt Options) bool {
	miss := p.miss(opt)
	return len(p.Moves) > 0 && !p.cutShort() && miss <= Deviation(opt.tolerance()) && (miss > 0 || p.waste() > p.Least/10)
}

// Search computes the first plan of Optimize in portions, for callers that must stay responsive.
type Search struct {
	search
	stuck     []bool // by OSD: it has been found without a move in this pass
	progress  bool   // this pass has made a move, so the stuck OSDs may have one again
	explained int    // the number of OSDs, from the fullest, that have been checked for an obstacle
}

// NewSearch starts a search. It reads in.Bytes only during the call.
func NewSearch(in Input, opt Options) *Search { return newSearch(in, opt, 0) }

func newSearch(in Input, opt Options, variant uint32) *Search {
	s := &Search{search: search{planner: newPlanner(in, opt), variant: variant}}
	s.repair()
	s.setShares(opt.tolerance())
	s.plan.Before, s.stuck = s.report(), make([]bool, len(s.osds))
	for i := range s.osds {
		if o := &s.osds[i]; o.group != nil {
			s.byFill = append(s.byFill, o)
			s.allowance += o.excess() / allowanceDivisor
		}
	}
	s.allowance *= uint64(1 - variant%2) // every other variant puts bytes before the spread of pools
	slices.SortFunc(s.byFill, compareFill)
	return s
}

// Run continues the search, and returns the plan once it is complete. It returns nil instead when it has examined
// about effort pairs of a PG and a target.
func (s *Search) Run(effort int) *Plan {
	for !s.opt.KeepData && !s.plan.cutShort() && s.explained < len(s.byFill) {
		if effort <= 0 {
			return nil
		}
		effort -= s.step() * len(s.byFill)
	}
	if s.opt.Primaries {
		s.balancePrimaries()
	}
	plan := s.finish()
	plan.Least = s.least()
	return plan
}

// step relieves the fullest OSD that may have a move, or, once none has, explains why one stays above its limit. It
// returns the number of PGs that it has examined.
func (s *Search) step() int {
	for _, from := range slices.Backward(s.byFill) {
		if from.excess() == 0 || s.stuck[from.id] || s.osdmap.IsDown(from.id) {
			continue
		}
		if best := s.bestMove(from); best.pg == nil {
			s.stuck[from.id] = true
		} else {
			s.progress = s.take(from, best)
		}
		return len(from.pgs) + 1
	}
	if s.progress {
		clear(s.stuck)
		s.progress = false
		return 0
	}
	s.explained++
	o := s.byFill[len(s.byFill)-s.explained]
	if o.excess() == 0 {
		return 0
	}
	s.block(o.id.String(), "stays at %v: %s", o.deviation(), s.obstacle(o))
	return len(o.pgs)
}

const (
	// maxVariants limits the repeated searches, and variantBudget the replicas that they cover together.
	maxVariants   = 32
	variantBudget = 16384

	// maxSurplus is how far from its share an OSD's number of PGs of one pool should be at most. Balancing by bytes
	// alone can strip an OSD of a small pool, and that pool's requests then concentrate on the other OSDs.
	maxSurplus = 2 * pgUnit

	// allowanceDivisor limits the extra data that a plan moves for maxSurplus to this fraction of the initial excess.
	allowanceDivisor = 20

	// overheadDivisor gives each move a fixed cost of this fraction of its source's share, because it adds an upmap and
	// makes a PG peer. Without it, many tiny PGs would always beat one that is slightly too large.
	overheadDivisor = 8192

	// negligibleDivisor excludes an OSD's smallest PGs if together they are less than this fraction of its excess.
	negligibleDivisor = 8
)

// search finds single moves.
type search struct {
	*planner
	variant   uint32 // selects the tie-breaks; see rank
	byFill    []*osd // the OSDs with weight, emptiest first
	allowance uint64 // bytes that may still be wasted to keep pools spread
}

func compareFill(a, b *osd) int { return cmp.Or(cmp.Compare(a.fill, b.fill), cmp.Compare(a.id, b.id)) }

// take adds a move to the plan, unless a limit forbids it.
func (s *search) take(from *osd, c candidate) bool {
	fromWas, toWas := from.deviation(), c.to.deviation()
	m := s.setItems(c.pg, s.moved(c.pg, c.pg.position(from), c.to.id))
	if m == nil {
		return false
	}
	m.Reason = fmt.Sprintf("relieves %v, %s → %v; %v %s → %v",
		from.id, fromWas.number(), from.deviation(), c.to.id, toWas.number(), c.to.deviation())
	switch {
	case c.saves == 2:
		m.Reason += "; cancels a backfill"
	case c.undoes:
		m.Reason += "; removes an upmap item"
	}
	slices.SortFunc(s.byFill, compareFill)
	return true
}

// candidate is a possible move of a PG from a given OSD. The zero value is no move, and is worse than any other.
type candidate struct {
	pg     *pg
	to     *osd
	waste  uint64 // the part of the PG's load that does not reduce the total excess; up to twice the load
	yield  int64  // excess removed for each byte moved, in fixed point; see perfect
	saves  int    // 1 if the source has not received the data yet or the target still has it, 2 if both
	rank   uint64 // breaks the remaining ties
	undoes bool   // the target is CRUSH's choice
}

// perfect is the yield of a move that wastes nothing and is worth its overhead.
const perfect = 1 << 30

func (c *candidate) betterThan(other *candidate) bool {
	return other.pg == nil || cmp.Or(
		cmp.Compare(c.yield, other.yield),
		cmp.Compare(c.saves, other.saves),
		cmp.Compare(count(c.undoes), count(other.undoes)),
		cmp.Compare(c.rank, other.rank),
	) > 0
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// rank orders moves that are equally good. The first search prefers larger PGs, which need fewer upmaps. Later ones
// blur the sizes, and the last ones ignore them.
func (s *search) rank(p *pg) uint64 {
	if s.variant <= 1 {
		return p.load()
	}
	noise := uint64(crush.Hash2(uint32(p.id.Pool)<<24^p.id.Seed, s.variant))
	if s.variant <= maxVariants/2 {
		return p.load() + mulDiv(p.load(), noise, 1<<32)
	}
	return noise
}

func (s *search) newCandidate(p *pg, from, to *osd) candidate {
	load, at, overhead := p.load(), p.position(from), from.share/overheadDivisor
	relief, added := min(load, from.excess()), above(to.load+load, to.limit)-to.excess()
	c := candidate{
		pg: p, to: to, waste: load - relief + added, yield: perfect, rank: s.rank(p),
		saves:  count(!p.holds(p.acting, at, from.id)) + count(p.holds(p.acting, at, to.id)),
		undoes: p.holds(p.raw, at, to.id),
	}
	if c.waste > 0 || load < 8*overhead {
		c.yield = int64(mulDiv(relief, perfect-1, load+overhead)) - int64(mulDiv(added, perfect-1, load+overhead))
	}
	return c
}

// bestMove returns the best move from an OSD. It prefers one that keeps the pool spread, as long as the allowance pays
// for the difference.
func (s *search) bestMove(from *osd) candidate {
	var best, spread candidate
	for _, p := range s.worthMoving(from) {
		// try considers one target, and reports whether the fuller ones cannot be better.
		try := func(to *osd) bool {
			if to == nil || !s.improves(p, from, to) {
				return false
			}
			c := s.newCandidate(p, from, to)
			fromOK := p.pool.surplus[from.id]-pgUnit >= -maxSurplus
			spreads := fromOK && p.pool.surplus[to.id]+pgUnit <= maxSurplus
			enough := to.load+p.load() <= to.limit && (spreads || !fromOK)
			isBest, isSpread := c.betterThan(&best), spreads && c.betterThan(&spread)
			if !isBest && !isSpread {
				return enough
			}
			if !s.hasRoom(to, p) || !s.canMove(p, from, to) {
				return false
			}
			if isBest {
				best = c
			}
			if isSpread {
				spread = c
			}
			return enough
		}
		for _, id := range slices.Concat(p.acting, p.raw) {
			try(s.osd(id))
		}
		for _, to := range s.byFill {
			if to.fill >= from.fill || try(to) {
				break
			}
		}
	}
	if extra := above(spread.waste, best.waste); spread.pg != nil && extra <= s.allowance {
		s.allowance -= extra
		return spread
	}
	return best
}

// worthMoving returns the PGs that a plan may take from an OSD, largest first. It omits those that are too small to
// matter even together, such as the PGs of empty pools.
func (s *search) worthMoving(from *osd) []*pg {
	pgs := slices.DeleteFunc(slices.Clone(from.pgs), func(p *pg) bool { return !p.movable() })
	slices.SortFunc(pgs, func(a, b *pg) int { return cmp.Or(cmp.Compare(b.load(), a.load()), a.id.Compare(b.id)) })
	sum, keep := uint64(0), len(pgs)
	for i, p := range slices.Backward(pgs) {
		if sum += p.load(); sum >= from.excess()/negligibleDivisor {
			break
		}
		if i == 0 || pgs[i-1].load() > 2*p.load() { // PGs of similar size are all kept or all omitted
			keep = i
		}
	}
	return pgs[:keep]
}

// improves reports whether a target would stay emptier than the source is now.
func (s *search) improves(p *pg, from, to *osd) bool {
	return to.group != nil && to.fillAt(to.load+p.load()) < from.fill && s.osdmap.IsUp(to.id)
}

// canMove reports whether a move is legal and does not reduce the PG's failure domains.
func (s *search) canMove(p *pg, from, to *osd) bool {
	mapping, r := s.moved(p, p.position(from), to.id), p.pool.rule
	return s.permits(p, mapping) && (len(r.Takes()) == 1 || r.Domains(mapping) >= r.Domains(p.osds))
}

// least computes Plan.Least. An OSD that stays above its limit does not raise the final fill of the others.
func (s *search) least() uint64 {
	final := make(map[*group]*osd) // the fullest OSD of each group
	for _, o := range s.byFill {
		final[o.group] = o
	}
	var least, moved uint64
	for _, before := range s.plan.Before.OSDs {
		o := s.osd(before.ID)
		level := mulDiv(final[o.group].load, o.weight, final[o.group].weight)
		least += above(before.Load, max(o.load, min(level, o.limit)))
	}
	for _, p := range s.pools {
		for i := range p.pgs {
			moved += p.pgs[i].missing(p.pgs[i].start) * p.pgs[i].load()
		}
	}
	if least >= moved {
		return s.plan.Bytes
	}
	return mulDiv(s.plan.Bytes, least, moved) // from load to bytes, which differ for PGs below minLoad
}
