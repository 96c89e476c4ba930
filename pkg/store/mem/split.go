package mem

import "slices"

// splitPG divides a PG in two, see store.Txn.SplitPG.
func (s *Store) splitPG(p *pg) {
	isCorrupt := func(o *object) bool { return o.broken && p.state.Span.Has(o.key) }
	lost := p.state.LostWrites || s.counted(p) != p.state.Stats || slices.ContainsFunc(s.objects, isCorrupt)

	child := new(pg)
	p.state.Span, child.state.Span = p.state.Span.Halves()
	for _, half := range []*pg{p, child} {
		half.state.Info, half.broken = nil, false
		half.state.Stats, half.state.LostWrites = s.counted(half), lost
	}
	at, _ := s.findPG(child.state.Span.PG)
	s.pgs = slices.Insert(s.pgs, at, child)
}
