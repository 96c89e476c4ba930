package sim

import (
	"fmt"
	"strings"

	"zeph/pkg/osdmap"
)

// isActive and isClean test a PG state string, such as active+clean.
func isActive(state string) bool { return strings.HasPrefix(state, "active") }

func isClean(state string) bool {
	return isActive(state) && strings.Contains(state, "clean") && !strings.Contains(state, "laggy")
}

// allPGs returns the ids of all PGs.
func (c *Cluster) allPGs() []osdmap.PGID {
	ids := make([]osdmap.PGID, c.pgCount())
	for i := range ids {
		ids[i] = c.pgAt(i)
	}
	return ids
}

// pgState returns a PG's state as reported by its primary in the newest map.
func (c *Cluster) pgState(id osdmap.PGID) string {
	primary := c.mapping(id).ActingPrimary
	if primary == osdmap.NoOSD {
		return "no primary"
	}
	core := c.osdCore(primary)
	if core == nil {
		return primary.String() + " is down"
	}
	state, ok := core.PGState(id)
	switch {
	case core.Epoch() != c.state().Epoch():
		return fmt.Sprintf("%v has only map e%d", primary, core.Epoch())
	case !ok:
		return primary.String() + " has no copy"
	}
	return state
}

// allClean reports whether every PG is active+clean.
func (c *Cluster) allClean() bool {
	for i := range c.pgCount() {
		id := c.pgAt(i)
		core := c.osdCore(c.mapping(id).ActingPrimary)
		if core == nil || core.Epoch() != c.state().Epoch() {
			return false
		}
		if p := core.PG(id); p == nil || !p.IsClean() {
			return false
		}
	}
	return true
}

// allIntact reports whether every PG is clean and all of its replicas are on the disks recorded in the map. A PG still
// appears clean after a member has lost its disk, until a new map reflects the loss.
func (c *Cluster) allIntact() bool {
	if !c.allClean() {
		return false
	}
	m := c.state().Map()
	for _, id := range c.allPGs() {
		// Treat a PG without redundancy as not intact, so that no fault destroys its data.
		if len(c.mapping(id).Acting) <= c.readsNeed(id) {
			return false
		}
		for _, member := range c.mapping(id).Acting {
			if o, ok := m.OSD(member); !ok || !o.Up || o.Store != c.stores[member] || !c.osds[member].Up() || c.osds[member].disk.decayed || c.osds[member].twin != nil {
				return false
			}
		}
	}
	return true
}

// uncleanPGs returns a human-readable list of the PGs that are not clean.
func (c *Cluster) uncleanPGs() string {
	var all []string
	for _, id := range c.allPGs() {
		if state := c.pgState(id); !isClean(state) {
			mapping := c.mapping(id)
			all = append(all, fmt.Sprintf("%v up %v acting %v: %s", id, mapping.Up, mapping.Acting, state))
		}
	}
	return strings.Join(all, "; ")
}

// actingNodes returns a PG's acting set in the newest map, primary first.
func (c *Cluster) actingNodes(id osdmap.PGID) []*Node {
	var acting []*Node
	for _, id := range c.mapping(id).Acting {
		acting = append(acting, c.osds[id])
	}
	return acting
}

// pgOf returns an object's placement group in the newest map.
func (c *Cluster) pgOf(object string) osdmap.PGID {
	key := c.keyOf(object)
	pool, _ := c.state().Map().Pool(key.Pool)
	return pool.PGOf(key.Hash)
}

// describePG describes the placement group of an object, its primary, and its state.
func (c *Cluster) describePG(object string) string {
	id := c.pgOf(object)
	return fmt.Sprintf("pg %v, primary %v: %s", id, c.mapping(id).ActingPrimary, c.pgState(id))
}
