package balance

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// widestGap is how much emptier an OSD may stay than one that could give it a PG (protocol 22.10). Relieving the OSDs
// above their limit does not ensure that. A host with many disks may be below its share on all of them, and a hundred
// OSDs are hardly above theirs when another joins.
const widestGap = osdmap.Whole / 10

// isBelowBy reports whether a fill is lower than another by at least the given part of it.
func isBelowBy(fill, other uint64, gap osdmap.Ratio) bool {
	return fill < other && other-fill >= mulDiv(other, uint64(gap), uint64(osdmap.Whole))
}

// isMuchEmptier reports whether an OSD should get PGs from another, even if that is within its limit.
func (s *search) isMuchEmptier(to, from *osd) bool {
	return isBelowBy(to.fill, from.fill, max(widestGap, s.opt.tolerance()))
}

// bestFill returns the best move from an OSD to a much emptier one.
//
// Any improvement is enough for a move back to CRUSH's choice, so that no hold outlasts its purpose. A move that needs a
// new upmap must be worth its cost.
func (s *search) bestFill(from *osd) (best candidate) {
	// try evaluates one target, and reports whether the PG can go there.
	try := func(p *pg, to *osd) bool {
		if to == nil || !s.isMuchEmptier(to, from) || !s.improves(p, from, to) {
			return false
		}
		c := s.newCandidate(p, from, to)
		if !s.isPossible(from, &c) {
			return false
		}
		keepsSpread := p.pool.surplus[to.id]-p.pool.surplus[from.id]+2*pgUnit <= maxSurplus
		c.fills, c.yield, c.bonus = true, int64(2*c.saves+count(keepsSpread)), 0
		if c.betterThan(&best) {
			best = c
		}
		return true
	}
	s.effort += len(from.pgs)
	for _, p := range from.pgs {
		if !p.movable() || slices.Contains(p.raw, from.id) {
			continue
		}
		for _, id := range p.raw {
			try(p, s.osd(id))
		}
	}
	if from.excess() > 0 {
		return best // bestMove has tried all other targets
	}
	emptiest := s.byFill[slices.IndexFunc(s.byFill, func(o *osd) bool { return o.group == from.group })]
	missing := above(mulDiv(from.fill, emptiest.weight, uint64(crush.One)), emptiest.load)
	for _, p := range worthMoving(from, missing) {
		for _, to := range s.byFill {
			s.effort++
			if !s.isMuchEmptier(to, from) {
				break
			}
			if to.group == from.group && halvesGap(p, from, to) && try(p, to) {
				break
			}
		}
	}
	return best
}

// halvesGap reports whether a PG is small enough that, between OSDs of equal weight, its move reverses at most half of
// their difference. Otherwise the two would do little more than trade places.
func halvesGap(p *pg, from, to *osd) bool { return to.fillAt(to.load+p.load()*4/3) <= from.fill }
