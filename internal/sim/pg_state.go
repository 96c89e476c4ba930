package sim

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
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
func (c *Cluster) allClean() bool { return c.everyPG(c.isCleanPG) }

// haveAllBooted reports whether the newest map shows every running OSD process as up.
func (c *Cluster) haveAllBooted() bool {
	for id, n := range c.osds {
		if o, _ := c.state().Map().OSD(osdmap.OSDID(id)); n.Up() && (!o.Up || !n.runsAs(wire.GID(o.GID))) {
			return false
		}
	}
	return true
}

// allIntact reports whether every PG is intact.
func (c *Cluster) allIntact() bool { return c.everyPG(c.isIntact) }

func (c *Cluster) everyPG(holds func(osdmap.PGID) bool) bool {
	for i := range c.pgCount() {
		if !holds(c.pgAt(i)) {
			return false
		}
	}
	return true
}

// isCleanPG reports whether a PG is active+clean in the newest map.
func (c *Cluster) isCleanPG(id osdmap.PGID) bool {
	core := c.osdCore(c.mapping(id).ActingPrimary)
	return core != nil && core.Epoch() == c.state().Epoch() && core.PG(id) != nil && core.PG(id).IsClean()
}

// isIntact reports whether a PG is clean, has redundancy, and is served by the very processes and disks that the map
// records. A PG still appears clean after a member has lost its disk, until a new map reflects the loss.
func (c *Cluster) isIntact(id osdmap.PGID) bool {
	if !c.isCleanPG(id) {
		return false
	}
	acting := c.mapping(id).Acting
	return len(acting) > c.readsNeed(id) && !slices.ContainsFunc(acting, func(member osdmap.OSDID) bool {
		n := c.osds[member]
		o, _ := c.state().Map().OSD(member)
		return !o.Up || o.Store != c.stores[member] || !n.runsAs(wire.GID(o.GID)) || n.disk.corruptMetadata || n.twin != nil
	})
}

// isIntactSpan reports whether a PG is intact, along with any children that it has split into.
func (c *Cluster) isIntactSpan(span store.Span) bool {
	return !slices.ContainsFunc(c.pgsIn(span), func(id osdmap.PGID) bool { return !c.isIntact(id) })
}

// runsAs reports whether the node's current process has the given gid.
func (n *Node) runsAs(gid wire.GID) bool { return n.Up() && n.GID() == gid }

// uncleanPGs returns a human-readable list of the PGs that are not clean.
func (c *Cluster) uncleanPGs() string {
	var all []string
	for _, id := range c.allPGs() {
		if !isClean(c.pgState(id)) {
			all = append(all, c.describeState(id))
		}
	}
	return strings.Join(all, "; ")
}

// describeState describes a PG's mapping and state.
func (c *Cluster) describeState(id osdmap.PGID) string {
	mapping := c.mapping(id)
	return fmt.Sprintf("%v up %v acting %v: %s", id, mapping.Up, mapping.Acting, c.pgState(id))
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

// pgHistory returns what an OSD knows about a PG's history, or nil. If the OSD is down, the history is read from its
// disk.
func (c *Cluster) pgHistory(id int, pgid osdmap.PGID) *wire.PGInfo {
	if core := c.osdCore(osdmap.OSDID(id)); core != nil {
		if p := replicaOf(core, pgid); p != nil {
			return p.History()
		}
		return nil
	}
	state := storedReplicaOf(c.osds[id].Store(), pgid)
	var info wire.PGInfo
	if len(state.Info) == 0 || wire.ParseBody(state.Info, &info, false) != nil {
		return nil
	}
	return &info
}

// activePrimary returns a PG's primary according to the newest map, or nil if the PG is not active on that OSD.
func (c *Cluster) activePrimary(id osdmap.PGID) *Node {
	mapping := c.mapping(id)
	if core := c.osdCore(mapping.ActingPrimary); core != nil {
		if state, ok := core.PGState(id); ok && isActive(state) {
			return c.osds[mapping.ActingPrimary]
		}
	}
	return nil
}

// intervalOf returns the first epoch of the current interval of an object's PG.
func (c *Cluster) intervalOf(object string) osdmap.Epoch {
	id := c.pgOf(object)
	if core := c.osdCore(c.mapping(id).ActingPrimary); core != nil && core.PG(id) != nil {
		return core.PG(id).Look().Interval
	}
	return c.state().Epoch()
}

// canWrite reports whether a PG could complete a write now. Unlike the PG's state, this reflects a failed replica or
// link before any daemon has noticed.
func (c *Cluster) canWrite(id osdmap.PGID) bool {
	osd := c.mapping(id).ActingPrimary
	core := c.osdCore(osd)
	if core == nil || core.PG(id) == nil {
		return false
	}
	primary, p := c.osds[osd], core.PG(id)
	if !p.IsActive() || !p.Ready(primary.Time()) {
		return false
	}
	for _, m := range p.History().Interval.Acting {
		o := c.osds[m.OSD]
		if o.GID() != m.GID || o.paused || o.hung || o.disk.stuck ||
			!c.w.Reaches(primary, o, wire.Data) || !c.w.Reaches(o, primary, wire.Data) {
			return false
		}
	}
	return true
}

// servesOnOldMap reports whether a PG counts as active even if its primary is behind. An OSD serves while it stores a
// new map, which takes long enough on a modeled disk to be seen every time.
func (c *Cluster) servesOnOldMap(id osdmap.PGID) bool { return c.w.machines != nil && c.canWrite(id) }

// objectSubject returns an object, with its placement group, as the subject of a violation.
func (c *Cluster) objectSubject(name string) subject {
	return subject{c.pgOf(name), name}
}
