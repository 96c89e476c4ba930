package osdmap

import (
	"fmt"
	"slices"
)

// applyTables updates the upmaps and temporary mappings. It must be the last step of Apply, because it validates their
// entries against the updated pools and OSDs.
func (m *Map) applyTables(c *Change) (err error) {
	if len(c.RemovedPools) > 0 {
		m.dropUnknownPGs()
	}
	if m.upmap, err = applyEdits(m, c, m.upmap, cloneLists(c.Upmap), isEmpty, m.checkMapping); err != nil {
		return fmt.Errorf("pg_upmap %w", err)
	}
	if m.upmapItems, err = applyEdits(m, c, m.upmapItems, cloneLists(c.UpmapItems), isEmpty, m.checkItems); err != nil {
		return fmt.Errorf("pg_upmap_items %w", err)
	}
	if m.pgTemp, err = applyEdits(m, c, m.pgTemp, cloneLists(c.PGTemp), isEmpty, m.checkMapping); err != nil {
		return fmt.Errorf("pg_temp %w", err)
	}
	if m.primaryTemp, err = applyEdits(m, c, m.primaryTemp, c.PrimaryTemp, isNoOSD, m.checkPrimary); err != nil {
		return fmt.Errorf("primary_temp %w", err)
	}
	if m.upmapPrimary, err = applyEdits(m, c, m.upmapPrimary, c.UpmapPrimary, isNoOSD, m.checkUpmapPrimary); err != nil {
		return fmt.Errorf("pg_upmap_primaries %w", err)
	}
	return nil
}

// applyEdits returns a table with the edits applied. An empty value removes an entry, and every other value is
// validated by the check callback. The edits are validated in PG order, so that every process returns the same error.
func applyEdits[V any](m *Map, c *Change, t pgTable[V], edits map[PGID]V, empty func(V) bool, check func(*Pool, V) error) (pgTable[V], error) {
	rows := tableOf(edits)
	for i := range rows {
		pg, removed := rows[i].pg(), empty(rows[i].Val)
		p := m.pool(pg.Pool)
		switch {
		case p == nil && removed && slices.Contains(c.RemovedPools, pg.Pool):
			continue // the entry was removed along with its pool
		case p == nil:
			return nil, fmt.Errorf("%v: %w %d", pg, ErrUnknownPool, pg.Pool)
		case pg.Seed >= p.PGNum:
			return nil, fmt.Errorf("%v: pool %d %q has pg_num %d: %w", pg, p.ID, p.Name, p.PGNum, ErrUnknownPG)
		case removed:
			continue
		}
		if err := check(p, rows[i].Val); err != nil {
			return nil, fmt.Errorf("%v: %w", pg, err)
		}
	}
	return t.with(rows, empty), nil
}

// dropUnknownPGs removes the upmaps and temporary mappings of PGs that do not exist.
func (m *Map) dropUnknownPGs() {
	m.upmap = m.upmap.filter(m.HasPG)
	m.upmapItems = m.upmapItems.filter(m.HasPG)
	m.pgTemp = m.pgTemp.filter(m.HasPG)
	m.primaryTemp = m.primaryTemp.filter(m.HasPG)
	m.upmapPrimary = m.upmapPrimary.filter(m.HasPG)
}

func isEmpty[T any](list []T) bool { return len(list) == 0 }

func isNoOSD(id OSDID) bool { return id == NoOSD }

// cloneLists copies a Change's lists so that the map does not alias them, because the caller may modify the Change
// later.
func cloneLists[T any](edits map[PGID][]T) map[PGID][]T {
	own := make(map[PGID][]T, len(edits))
	for pg, list := range edits {
		own[pg] = slices.Clone(list)
	}
	return own
}

// checkMapping checks that a mapping consists of distinct, existing OSDs and is no longer than the pool's size. In an
// erasure-coded pool, the mapping may have empty positions (NoOSD).
func (m *Map) checkMapping(p *Pool, osds []OSDID) error {
	if !slices.ContainsFunc(osds, func(id OSDID) bool { return id != NoOSD }) {
		return invalid("the mapping has no osd")
	}
	if len(osds) > int(p.Size) {
		return invalid("%d osds, but the pool has size %d", len(osds), p.Size)
	}
	for i, id := range osds {
		if id == NoOSD && !p.CanShift() {
			continue
		}
		if !m.Exists(id) {
			return fmt.Errorf("osd %d: %w", id, ErrUnknownOSD)
		}
		if slices.Contains(osds[:i], id) {
			return invalid("%v appears twice", id)
		}
	}
	return nil
}

// checkItems checks that upmap items name OSDs that exist, and that no OSD is the source or the target of two items.
func (m *Map) checkItems(p *Pool, items []UpmapItem) error {
	if len(items) > int(p.Size) {
		return invalid("%d items, but the pool has size %d", len(items), p.Size)
	}
	for i, it := range items {
		for _, id := range []OSDID{it.From, it.To} {
			if !m.Exists(id) {
				return fmt.Errorf("osd %d: %w", id, ErrUnknownOSD)
			}
		}
		clash := func(other UpmapItem) bool { return other.From == it.From || other.To == it.To }
		if it.From == it.To || slices.ContainsFunc(items[:i], clash) {
			return invalid("%v to %v: both are the same osd, or another item has the same source or target", it.From, it.To)
		}
	}
	return nil
}

func (m *Map) checkPrimary(_ *Pool, id OSDID) error {
	if !m.Exists(id) {
		return fmt.Errorf("osd %d: %w", id, ErrUnknownOSD)
	}
	return nil
}

// checkUpmapPrimary validates an entry of pg_upmap_primaries. Erasure-coded pools cannot have such entries, because
// moving an OSD to the front of the mapping would change which shard each OSD holds.
func (m *Map) checkUpmapPrimary(p *Pool, id OSDID) error {
	switch {
	case m.requires&FeatureUpmapPrimaries == 0:
		return invalid("the map does not require %v", FeatureUpmapPrimaries)
	case !p.CanShift():
		return invalid("pool %d %q is not replicated", p.ID, p.Name)
	}
	return m.checkPrimary(p, id)
}
