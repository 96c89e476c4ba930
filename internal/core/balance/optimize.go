package balance

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Optimize plans moves until no further move helps, or a limit in the options is reached. Each move takes a replica
// from the fullest OSD that is above its limit and can still be relieved. Once there is none, moves fill the OSDs that
// are a tenth emptier than others.
//
// The greedy search can narrowly miss its goal when PGs are few and large. Planning is cheap in that case, so Optimize
// repeats the search with different tie-breaks and returns the best plan.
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

// CanRelieve reports whether one of the OSDs is far enough above its share to wake the automatic balancer, and a move
// off it is found within the given effort.
func CanRelieve(in Input, ids []osdmap.OSDID, effort int) bool {
	s := NewSearch(in, Options{Tolerance: 2 * DefaultTolerance, Automatic: true})
	for _, id := range ids {
		o := s.osd(id)
		if effort <= 0 || o == nil || o.group == nil || o.excess() == 0 {
			continue
		}
		if s.bestMove(o).pg != nil {
			return true
		}
		effort -= len(o.pgs) * len(s.byFill)
	}
	return false
}

// miss returns the amount by which the fullest OSD's deviation still exceeds the tolerance after the plan.
func (p *Plan) miss(opt Options) (most Deviation) {
	for _, g := range p.After.Groups {
		most = max(most, g.Fullest.Deviation-Deviation(opt.tolerance()))
	}
	return most
}

func (p *Plan) waste() uint64 { return p.Bytes - p.Least }

// nearMiss reports whether a plan that ran to completion leaves the fullest OSD just above the tolerance, or meets the
// tolerance but moves over 10 % more data than necessary.
func (p *Plan) nearMiss(opt Options) bool {
	miss := p.miss(opt)
	return len(p.Moves) > 0 && !p.cutShort() && miss <= Deviation(opt.tolerance()) && (miss > 0 || p.waste() > p.Least/10)
}

// Search is an incremental form of Optimize, for callers that must stay responsive. Unlike Optimize, it does not retry
// with different tie-breaks.
type Search struct {
	search
	stuck     []bool // by OSD: no move was found for it in this pass
	progress  bool   // this pass has made a move, so stuck OSDs are worth retrying
	isFilling bool   // this pass fills much emptier OSDs, because no OSD above its limit can be relieved
	// explained counts the OSDs, fullest first, for which the search has already looked for the reason why they remain
	// above their limit.
	explained int

	redirector *redirector // nil unless pending moves remain to be examined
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
	// Odd-numbered variants get no allowance, so they minimize the bytes moved instead of keeping pools evenly spread.
	s.allowance *= uint64(1 - variant%2)
	slices.SortFunc(s.byFill, compareFill)
	if !opt.KeepData && slices.ContainsFunc(s.pools, func(p *pool) bool { return p.hasPending }) {
		s.redirector = &redirector{search: &s.search, tried: make([]bool, len(s.osds))}
	}
	return s
}

// Run continues the search and returns the plan once it is complete. effort is the approximate number of (PG, target
// OSD) pairs that it may examine; if the search needs more, Run returns nil.
func (s *Search) Run(effort int) *Plan {
	for s.redirector != nil {
		if effort <= 0 {
			return nil
		}
		before := s.effort
		if !s.redirector.step() {
			s.redirector = nil
		}
		effort -= s.effort - before + len(s.byFill)
	}
	mayAdd := !s.opt.KeepData && !s.opt.PendingOnly && !s.plan.Redirects
	for mayAdd && !s.plan.cutShort() && s.explained < len(s.byFill) {
		if effort <= 0 {
			return nil
		}
		before := s.effort
		s.step()
		effort -= s.effort - before + len(s.byFill)
	}
	// A new primary would interrupt a running backfill.
	if s.opt.Primaries && !s.plan.Redirects && len(s.in.Running) == 0 {
		s.balancePrimaries()
	}
	plan := s.finish()
	plan.Least = s.least()
	return plan
}

// step tries to move a PG off the fullest OSD that is not stuck (known to have no possible move). Once all OSDs are
// stuck in both kinds of pass, each call instead records why one OSD stays above its limit.
func (s *Search) step() {
	needsMove, bestMove := func(o *osd) bool { return o.excess() > 0 }, s.bestMove
	if s.isFilling {
		needsMove, bestMove = func(o *osd) bool { return s.isMuchEmptier(s.byFill[0], o) }, s.bestFill
	}
	for _, from := range slices.Backward(s.byFill) {
		if !needsMove(from) || s.stuck[from.id] || s.osdmap.IsDown(from.id) {
			continue
		}
		if best := bestMove(from); best.pg == nil {
			s.stuck[from.id] = true
		} else {
			s.progress = s.take(from, best)
		}
		return
	}
	if s.progress || !s.isFilling {
		clear(s.stuck)
		s.isFilling, s.progress = !s.progress, false
		return
	}
	s.explained++
	o := s.byFill[len(s.byFill)-s.explained]
	if o.excess() > 0 {
		s.block(o.id.String(), "stays at %v: %s", o.deviation(), s.obstacle(o))
		s.effort += len(o.pgs) * len(s.byFill)
	}
}

const (
	// maxVariants limits how many times Optimize searches with different tie-breaks. variantBudget limits the number of
	// searches multiplied by the number of PG replicas, so larger clusters get fewer searches.
	maxVariants   = 32
	variantBudget = 16384

	// maxSurplus limits how far an OSD's PG count in any one pool should deviate from its share. Balancing by bytes
	// alone can move all PGs of a small pool off an OSD, which concentrates that pool's requests on the other OSDs.
	maxSurplus = 2 * pgUnit

	// allowanceDivisor limits the extra data that a plan moves in order to respect maxSurplus. The limit is the total
	// excess load of all OSDs at the start of planning, divided by this number.
	allowanceDivisor = 20

	// overheadDivisor sets the fixed cost of a move, which is the source OSD's share divided by this number. The cost
	// reflects that each move adds an upmap and forces a PG to peer. Without it, moving many tiny PGs would always
	// score better than moving one PG that is slightly too large.
	overheadDivisor = 8192

	// negligibleDivisor determines which PGs are too small to be worth moving. An OSD's smallest PGs are left alone if
	// their total size is less than the load to be moved divided by this number.
	negligibleDivisor = 8
)

// search finds one move at a time.
type search struct {
	*planner
	variant   uint32 // selects the tie-breaks; see rank
	byFill    []*osd // the OSDs with nonzero weight, emptiest first
	allowance uint64 // extra bytes that may still be moved to keep pools spread out
	effort    int    // (PG, target OSD) pairs examined so far
}

func compareFill(a, b *osd) int { return cmp.Or(cmp.Compare(a.fill, b.fill), cmp.Compare(a.id, b.id)) }

// take adds a move to the plan, unless a limit forbids it.
func (s *search) take(from *osd, c candidate) bool {
	if s.mustYield(from) {
		s.plan.Stop = Yielded
		return false
	}
	fromWas, toWas := from.deviation(), c.to.deviation()
	m := s.setItems(c.pg, s.mappingAfter(from, &c))
	if m == nil {
		return false
	}
	source := fmt.Sprintf("%s → %v", fromWas.number(), from.deviation())
	target := fmt.Sprintf("%s → %v", toWas.number(), c.to.deviation())
	m.Reason = fmt.Sprintf("relieves %v, %s; %v %s", from.id, source, c.to.id, target)
	if c.fills {
		m.Reason = fmt.Sprintf("fills %v, %s; %v %s", c.to.id, target, from.id, source)
		from.hasFilled = true
	}
	for _, other := range c.along {
		m.Reason += fmt.Sprintf("; the rule makes %v → %v go along", other.from.id, other.to.id)
		other.from.hasFilled = other.from.hasFilled || c.fills
	}
	switch {
	case c.saves == 2*(1+len(c.along)):
		m.Reason += "; cancels a backfill"
	case c.undoes:
		m.Reason += "; removes an upmap item"
	}
	slices.SortFunc(s.byFill, compareFill)
	return true
}

// candidate is a possible move of a PG from a given OSD. The zero value means no move and ranks below every other
// candidate.
type candidate struct {
	pg    *pg
	to    *osd
	along []shift // other replicas of the PG that must move with this one
	fills bool    // the move is for the sake of its target; see bestFill

	waste uint64 // the part of the PG's load that does not reduce the total excess; at most twice the PG's load
	yield int64  // reduction in excess load per byte moved, in fixed point; see the constant perfect
	// saves is the number of backfills that the move avoids: one if the source has not received the data yet, plus one
	// if the target still has it.
	saves  int
	rank   uint64 // breaks the remaining ties
	undoes bool   // the target is the OSD that CRUSH chose, so the move undoes an upmap
	// isUpmapped is set in automatic plans if CRUSH did not choose the source, so that the move needs no further upmap.
	isUpmapped bool
	bonus      int64 // counts like yield; see itemBonus
}

// perfect is the best possible candidate.yield. A move achieves it if every byte moved reduces excess load and the PG
// is large enough to justify the fixed cost of a move.
const perfect = 1 << 30

// itemBonus is the yield that an upmap item is worth in a plan that replaces CRUSH's moves. Holding PGs has added many
// items, which would pile up if a slightly better fit always won over removing one. A larger bonus moves more data.
const itemBonus = perfect / 32

func (c *candidate) betterThan(other *candidate) bool {
	return other.pg == nil || cmp.Or(
		cmp.Compare(c.yield+c.bonus, other.yield+other.bonus),
		cmp.Compare(c.saves, other.saves),
		cmp.Compare(count(c.undoes), count(other.undoes)),
		cmp.Compare(count(c.isUpmapped), count(other.isUpmapped)),
		cmp.Compare(c.rank, other.rank),
	) > 0
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// rank breaks ties between equally good moves. The first search prefers larger PGs, which need fewer upmaps. Later
// searches add noise to the sizes, and the last ones ignore size entirely.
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
	at := p.position(from)
	c := candidate{
		pg: p, to: to, along: s.companions(p, from, to, s.firstTarget), yield: perfect, rank: s.rank(p),
		undoes: p.holds(p.raw, at, to.id), isUpmapped: s.opt.Automatic && !p.holds(p.raw, at, from.id),
	}
	var load, relief, added uint64
	add := func(from, to *osd) {
		at := p.position(from)
		load += p.load()
		relief += min(p.load(), from.excess())
		added += above(to.load+p.load(), to.limit) - to.excess()
		c.saves += count(!p.holds(p.acting, at, from.id)) + count(p.holds(p.acting, at, to.id))
	}
	add(from, to)
	for _, other := range c.along {
		add(other.from, other.to)
	}
	c.waste = load - relief + added
	if s.opt.StandsIn {
		c.bonus = int64(count(c.undoes)+count(c.isUpmapped)) * itemBonus
	}
	if overhead := from.share / overheadDivisor; c.waste > 0 || load < 8*overhead {
		c.yield = int64(mulDiv(relief, perfect-1, load+overhead)) - int64(mulDiv(added, perfect-1, load+overhead))
	}
	return c
}

// bestMove returns the best move of a PG off an OSD. It prefers a move that keeps the PG's pool evenly spread, as long
// as the extra bytes moved fit within s.allowance.
func (s *search) bestMove(from *osd) candidate {
	var best, spread candidate
	for _, p := range worthMoving(from, from.excess()) {
		// try evaluates one target, and reports whether fuller targets can be skipped because they cannot be better.
		try := func(to *osd) bool {
			s.effort++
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
			if !s.isPossible(from, &c) {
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

// worthMoving returns the PGs that a plan may take from an OSD, largest first. It omits PGs that are too small to
// matter for the wanted bytes even in total, such as the PGs of empty pools.
func worthMoving(from *osd, wanted uint64) []*pg {
	pgs := slices.DeleteFunc(slices.Clone(from.pgs), func(p *pg) bool { return !p.movable() })
	slices.SortFunc(pgs, func(a, b *pg) int { return cmp.Or(cmp.Compare(b.load(), a.load()), a.id.Compare(b.id)) })
	sum, keep := uint64(0), len(pgs)
	for i, p := range slices.Backward(pgs) {
		if sum += p.load(); sum >= wanted/negligibleDivisor {
			break
		}
		// cut the list only at a large gap in size, so that PGs of similar size are all kept or all omitted
		if i == 0 || pgs[i-1].load() > 2*p.load() {
			keep = i
		}
	}
	return pgs[:keep]
}

// improves reports whether the target, after receiving the PG, would still be emptier than the source is now.
func (s *search) improves(p *pg, from, to *osd) bool {
	return to.group != nil && to.fillAt(to.load+p.load()) < from.fill && s.osdmap.IsUp(to.id)
}

// isPossible reports whether a candidate fits and is safe, and whether the replicas that go along leave it an
// improvement.
func (s *search) isPossible(from *osd, c *candidate) bool {
	return s.hasRoom(c.to, c.pg) && s.isSafe(c.pg, s.mappingAfter(from, c)) && c.improvesTogether(from)
}

// canMove reports whether a move is legal and does not reduce the number of failure domains that the PG spans.
func (c *cluster) canMove(p *pg, from, to *osd) bool {
	return c.isSafe(p, c.moved(p, p.position(from), to.id))
}

// isSafe is like canMove, for a whole mapping.
func (c *cluster) isSafe(p *pg, mapping []osdmap.OSDID) bool {
	r := p.pool.rule
	return c.permits(p, mapping) && (len(r.Takes()) == 1 || r.Domains(mapping) >= r.Domains(p.osds))
}

// least computes Plan.Least, a lower bound on the bytes that had to move. It assumes that each OSD only had to shed
// load until it reached the final fill of the fullest OSD in its group. That target is capped at the OSD's own limit,
// so that one overfull OSD does not distort the bound. What an OSD gives to much emptier ones had to move as well.
func (s *search) least() uint64 {
	final := make(map[*group]*osd) // the fullest OSD of each group
	for _, o := range s.byFill {
		final[o.group] = o
	}
	var least, moved uint64
	for _, before := range s.plan.Before.OSDs {
		o := s.osd(before.ID)
		level := mulDiv(final[o.group].load, o.weight, final[o.group].weight)
		if o.hasFilled {
			level = 0
		}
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
	return mulDiv(s.plan.Bytes, least, moved) // convert load to bytes; they differ for PGs below minLoad
}
