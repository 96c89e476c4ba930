package balance

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// An OSD is absent if the monitors have marked it out automatically, so that it will be marked in when it boots. An
// upmap item is dormant if it has no effect now, but may have one again when absent OSDs return (protocol 22.1).

// ReviewKeepingDormant is like Review, and results in the same mappings, but it leaves dormant items in the map.
func ReviewKeepingDormant(t *placement.Table) []Move {
	m, fixes := t.Map(), review(t, false)
	if len(fixes) == 0 {
		return nil
	}
	returned := afterReturn(m)
	var moves []Move
	for _, f := range fixes {
		_, isOverridden := m.Upmap(f.PG)
		if returned != nil && f.Kind == SetItems && !isOverridden {
			f.Items = returned.withDormant(t, &f)
			if items, _ := m.UpmapItems(f.PG); slices.Equal(items, f.Items) {
				continue
			}
		}
		moves = append(moves, f.Move)
	}
	return moves
}

func isAbsent(m *osdmap.Map, id osdmap.OSDID) bool {
	o, _ := m.OSD(id)
	return o.OldWeight != 0
}

// returnedMap is a map as it will be once all absent OSDs are back.
type returnedMap struct {
	*rules
	mapper  *placement.Mapper
	scratch placement.Scratch
}

// afterReturn returns nil if no OSD is absent.
func afterReturn(m *osdmap.Map) *returnedMap {
	c := m.Next(m.Modified())
	for id, o := range m.OSDs() {
		if isAbsent(m, id) {
			c.OSDs[id] = osdmap.OSDChange{Weight: new(o.OldWeight)}
		}
	}
	if len(c.OSDs) == 0 {
		return nil
	}
	next, err := m.Apply(c)
	if err != nil {
		return nil // the OSDs cannot return either
	}
	mapper, err := placement.New(next)
	if err != nil {
		panic(fmt.Sprintf("balance: the CRUSH map of a table is invalid: %v", err))
	}
	return &returnedMap{rules: newRules(next, false), mapper: mapper}
}

// withDormant returns the items that a fix keeps and the PG's dormant ones, in their original order.
func (r *returnedMap) withDormant(t *placement.Table, f *fix) []osdmap.UpmapItem {
	m := t.Map()
	pool, _ := m.Pool(f.PG.Pool)
	now, _ := t.PG(f.PG)
	items, _ := m.UpmapItems(f.PG)
	legalLater, _ := legalItems(r.osdmap, r.of(&pool), r.mapper.Map(&r.scratch, &pool, f.PG).Raw, items)
	isGone := func(id osdmap.OSDID) bool { return !r.osdmap.IsIn(id) }

	var kept []osdmap.UpmapItem
	for _, it := range items {
		// An item that names an absent OSD may be needed if only some of them return.
		namesAbsent := (isAbsent(m, it.From) || isAbsent(m, it.To)) && !isGone(it.From) && !isGone(it.To)
		_, effective, _ := applyItems(m, now.Raw, append(slices.Clip(kept), it))
		isDormant := !slices.Contains(effective, it) && (namesAbsent || slices.Contains(legalLater, it))
		if isDormant || slices.Contains(f.Items, it) {
			kept = append(kept, it)
		}
	}
	return kept
}

// hasDormant reports whether a PG has items without effect, which a move would drop. In a map that the monitors have
// reviewed, all such items are dormant.
func (c *cluster) hasDormant(p *pg) bool {
	items, ok := c.osdmap.UpmapItems(p.id)
	if !ok {
		return false
	}
	_, used, _ := applyItems(c.osdmap, p.raw, items)
	return len(used) < len(items)
}

// awaitsReturn reports whether an automatic plan must leave a PG alone for the sake of its dormant items.
func (c *cluster) awaitsReturn(p *pg) bool {
	return c.hasDormant(p) && !slices.ContainsFunc(p.osds, func(id osdmap.OSDID) bool {
		o := c.osd(id)
		return o != nil && o.needsRelief
	})
}
