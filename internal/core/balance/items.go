package balance

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// applyItems applies upmap items in the same way as the mapper. It returns the resulting mapping and the items that
// took effect. If any item had no effect, the error explains why for the first such item.
func applyItems(m *osdmap.Map, base []osdmap.OSDID, items []osdmap.UpmapItem) (
	mapping []osdmap.OSDID, used []osdmap.UpmapItem, unused error,
) {
	mapping = slices.Clone(base)
	for _, it := range items {
		switch at := slices.Index(mapping, it.From); {
		case at < 0:
			unused = cmp.Or(unused, fmt.Errorf("CRUSH does not map the PG to %v, but to %d", it.From, base))
		case !m.Exists(it.To):
			unused = cmp.Or(unused, fmt.Errorf("%v does not exist", it.To))
		case m.IsOut(it.To):
			unused = cmp.Or(unused, fmt.Errorf("%v is out", it.To))
		case slices.Contains(mapping, it.To):
			unused = cmp.Or(unused, fmt.Errorf("%v already has a replica", it.To))
		default:
			mapping[at] = it.To
			used = append(used, it)
		}
	}
	return mapping, used, unused
}

// itemsFor returns the upmap items that turn the raw mapping into want. Every item's source is in raw, because Ceph's
// monitors drop items with any other source. An item has no effect while its target is already in the mapping, so the
// order of the items matters, and two OSDs cannot swap positions. If want requires a swap, ok is false.
func itemsFor(raw, want []osdmap.OSDID) (items []osdmap.UpmapItem, ok bool) {
	now := slices.Clone(raw)
	for progress := true; progress; {
		progress = false
		for at, from := range now {
			if to := want[at]; from != osdmap.NoOSD && slices.Index(now, from) == at && !slices.Contains(now, to) {
				items = append(items, osdmap.UpmapItem{From: from, To: to})
				now[at], progress = to, true
			}
		}
	}
	for i, it := range items {
		if slices.ContainsFunc(items[:i], func(old osdmap.UpmapItem) bool { return old.From == it.From }) {
			// CRUSH chose the same OSD twice, but an OSD map allows an OSD to be the source of only one of a PG's upmap
			// items.
			return nil, false
		}
	}
	return items, slices.Equal(now, want)
}

// moved returns the PG's mapping with the OSD at one position replaced. The result is valid until the next call.
func (c *cluster) moved(p *pg, at int, to osdmap.OSDID) []osdmap.OSDID {
	c.scratch = append(c.scratch[:0], p.osds...)
	c.scratch[at] = to
	p.settle(c.scratch)
	return c.scratch
}

// settle reorders a mapping so that each OSD that CRUSH chose is in its original position, where it needs no upmap
// item. It does nothing in pools where an OSD's position determines which shard it stores.
func (p *pg) settle(mapping []osdmap.OSDID) {
	if p.pool.ShardsByPosition() {
		return
	}
	for at, id := range p.raw {
		if i := slices.Index(mapping, id); id != osdmap.NoOSD && i >= 0 && mapping[i] != p.raw[i] {
			mapping[at], mapping[i] = id, mapping[at]
		}
	}
}

// permits reports whether a mapping can be expressed with upmap items and is allowed by the PG's rule.
func (c *cluster) permits(p *pg, mapping []osdmap.OSDID) bool {
	r := p.pool.rule
	if !r.allows(mapping) {
		return false
	}
	// Ceph validates a mapping after pg_upmap_primaries has reordered it, so check the reordered mapping too.
	if primary, ok := c.osdmap.UpmapPrimary(p.id); ok && r.forCeph && !r.cephKeeps(withPrimary(mapping, primary)) {
		return false
	}
	_, ok := itemsFor(p.raw, mapping)
	return ok
}

// objection explains why permits rejects a mapping, or returns nil if the mapping is permitted.
func (c *cluster) objection(p *pg, mapping []osdmap.OSDID) error {
	if err := p.pool.rule.check(mapping); err != nil || c.permits(p, mapping) {
		return err
	}
	if _, ok := itemsFor(p.raw, mapping); ok {
		return errCephDrops
	}
	return errors.New("upmap items cannot make two shards trade places")
}

// withPrimary returns the mapping as reordered by a pg_upmap_primaries entry.
func withPrimary(mapping []osdmap.OSDID, primary osdmap.OSDID) []osdmap.OSDID {
	mapping = slices.Clone(mapping)
	if at := slices.Index(mapping, primary); at > 0 {
		mapping[0], mapping[at] = primary, mapping[0]
	}
	return mapping
}
