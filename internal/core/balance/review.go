package balance

import (
	"errors"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Review returns the moves that remove every upmap that violates its pool's CRUSH rule or has no effect. An upmap that
// was legal when it was set can become illegal after any change to the weights, the hierarchy or the rule. Unlike Ceph,
// Review keeps a PG's other upmap items if removing one makes the mapping legal. Review's cost depends on the number of
// upmaps, not on the number of PGs.
func Review(t *placement.Table) []Move {
	var moves []Move
	for _, f := range review(t, false) {
		moves = append(moves, f.Move)
	}
	return moves
}

// HasUpmaps reports whether Review has anything to check.
func HasUpmaps(m *osdmap.Map) bool {
	items, primaries := CountUpmaps(m)
	return items+primaries > 0
}

// CountUpmaps returns the number of entries that move replicas, and the number that select a primary.
func CountUpmaps(m *osdmap.Map) (items, primaries int) {
	for range m.AllUpmaps() {
		items++
	}
	for range m.AllUpmapItems() {
		items++
	}
	for range m.AllUpmapPrimaries() {
		primaries++
	}
	return items, primaries
}

// fix is a move that Review proposes, together with the PG's mapping after all fixes for that PG.
type fix struct {
	Move
	mapping []osdmap.OSDID
}

func review(t *placement.Table, forCeph bool) []fix {
	m := t.Map()
	var pgs []osdmap.PGID
	for id := range m.AllUpmaps() {
		pgs = append(pgs, id)
	}
	for id := range m.AllUpmapItems() {
		pgs = append(pgs, id)
	}
	for id := range m.AllUpmapPrimaries() {
		pgs = append(pgs, id)
	}
	slices.SortFunc(pgs, osdmap.PGID.Compare)
	rules := newRules(m, forCeph)
	var fixes []fix
	for _, id := range slices.Compact(pgs) {
		p, _ := m.Pool(id.Pool)
		mapping, _ := t.PG(id)
		fixes = append(fixes, reviewPG(m, rules.of(&p), id, mapping.Raw)...)
	}
	return fixes
}

func reviewPG(m *osdmap.Map, r *rule, id osdmap.PGID, raw []osdmap.OSDID) []fix {
	var moves []Move
	mapping := raw
	if whole, ok := m.Upmap(id); ok {
		p, _ := m.Pool(id.Pool)
		if err := checkWhole(r, &p, raw, whole); err != nil {
			moves = append(moves, Move{PG: id, Kind: RemoveUpmap, Reason: err.Error()})
		} else {
			mapping = whole
		}
	}
	if items, ok := m.UpmapItems(id); ok {
		kept, err := legalItems(m, r, mapping, items)
		if err != nil {
			moves = append(moves, Move{PG: id, Kind: SetItems, Items: kept, Reason: err.Error()})
		}
		mapping, _, _ = applyItems(m, mapping, kept)
	}
	if primary, ok := m.UpmapPrimary(id); ok {
		if at := slices.Index(mapping, primary); at <= 0 {
			reason := " has no replica"
			if at == 0 {
				reason = " is first anyway"
			}
			moves = append(moves, Move{PG: id, Kind: SetPrimary, Primary: osdmap.NoOSD, Reason: primary.String() + reason})
		}
	}
	var fixes []fix
	for _, move := range moves {
		fixes = append(fixes, fix{move, mapping})
	}
	return fixes
}

// checkWhole returns the reason to remove a pg_upmap entry, or nil.
func checkWhole(r *rule, p *osdmap.Pool, raw, whole []osdmap.OSDID) error {
	switch {
	case slices.Equal(raw, whole):
		return errors.New("CRUSH chooses the same OSDs")
	case len(whole) != int(p.Size):
		return errors.New("the number of its OSDs differs from the pool's size")
	}
	return r.check(whole)
}

// legalItems returns the items to keep. If it drops any, it also returns the reason.
func legalItems(m *osdmap.Map, r *rule, base []osdmap.OSDID, items []osdmap.UpmapItem) ([]osdmap.UpmapItem, error) {
	mapping, used, unused := applyItems(m, base, items)
	if len(used) == 0 {
		return nil, unused
	}
	if slices.Equal(mapping, base) {
		return nil, errors.New("the items cancel each other")
	}
	illegal := r.check(mapping)
	if illegal == nil {
		return used, unused
	}
	for i := range used {
		mapping, kept, _ := applyItems(m, base, slices.Delete(slices.Clone(used), i, i+1))
		if !slices.Equal(mapping, base) && r.allows(mapping) {
			return kept, illegal
		}
	}
	return nil, illegal
}

// repair starts the plan with the fixes proposed by Review that change a PG's mapping. If the plan left them out, the
// monitors would apply them later, and the cluster would not end up in the planned state.
func (pl *planner) repair() {
	for _, f := range review(pl.in.Table, pl.opt.ForCeph) {
		p := pl.pg(f.PG)
		// Never skip the removal of a pg_upmap, because it can activate upmap items that the pg_upmap was overriding.
		_, whole := pl.osdmap.Upmap(f.PG)
		if p.pool.skipped || f.Kind == SetPrimary || (slices.Equal(f.mapping, p.start) && !whole) {
			continue
		}
		f.Reason = "removes an invalid upmap: " + f.Reason
		if pl.add(f.Move, f.mapping) != nil && f.Kind == RemoveUpmap {
			p.pinned = false
		}
	}
}
