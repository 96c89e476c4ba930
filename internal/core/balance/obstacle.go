package balance

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// obstacle explains why no PG can be moved off an OSD that is above its limit.
func (s *search) obstacle(from *osd) string {
	if s.osdmap.IsDown(from.id) {
		return "it is down"
	}
	pgs := worthMoving(from, from.excess())
	if len(pgs) == 0 {
		return "its data is in pools that are left out, or fixed by pg_upmap"
	}
	var tooLarge *pg
	var example string
	for _, p := range slices.Backward(pgs) {
		for _, to := range s.byFill {
			if to.fill >= from.fill {
				break
			}
			switch {
			case s.osdmap.IsDown(to.id) || !p.pool.reaches(p.position(from), to.id) || slices.Contains(p.osds, to.id):
			case !s.canMove(p, from, to):
				if example == "" && to.excess() == 0 {
					example = fmt.Sprintf(" (%v to %v: %s)", p.id, to.id, s.whyNot(p, from, to))
				}
			case s.improves(p, from, to):
				return fmt.Sprintf("the OSDs that could take its PGs, such as %v, would become backfillfull", to.id)
			case tooLarge == nil && to.excess() == 0:
				tooLarge = p
			}
		}
	}
	if tooLarge != nil {
		return fmt.Sprintf("its PGs are too large: even %s would make its target at least as full; more PGs would help",
			s.sizeOf(tooLarge))
	}
	return "no OSD that is up and below its limit may take one of its PGs" + example
}

// whyNot explains why canMove rejects a move.
func (s *search) whyNot(p *pg, from, to *osd) string {
	mapping := s.moved(p, p.position(from), to.id)
	if err := s.objection(p, mapping); err != nil {
		return err.Error()
	}
	return "two replicas would share a failure domain"
}

// reaches reports whether the pool's rule can choose an OSD for a position.
func (p *pool) reaches(at int, id osdmap.OSDID) bool {
	t := p.rule.takeAt(at)
	return t != nil && t.Weight(id) > 0
}
