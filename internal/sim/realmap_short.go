package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/measure"
	"zeph/internal/sim/realmap"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// A real map may have too few OSDs for some PGs, such as two hosts for three replicas. Such a PG is short. It never
// becomes clean, so a run waits until it has settled instead: it has done all that its OSDs allow.
//
// Whether a PG is short depends only on the map, and on the OSDs that the scenario has stopped. It never depends on
// which daemons are running or what the disks hold, because a bug would then excuse itself. No PG is short without a real map.

// settledWords lists the words that the state of a short PG may have once nothing is left to peer or copy.
var settledWords = []string{
	"active", "peered", "undersized", "degraded", "remapped", "scrubbing", "deep", "repair", "inconsistent", "snaptrim",
}

// blockedWords lists the words that show a PG waiting for OSDs with its data.
var blockedWords = []string{"down", "incomplete", "peered", "recovery_unfound"}

// dataSets has the acting sets on which a PG depends.
type dataSets struct {
	complete []osdmap.OSDID // the newest one that had all objects
	serving  []osdmap.OSDID // the newest one that could accept writes
}

// standing is how far a PG has come.
type standing int

const (
	unsettled        standing = iota
	standsClean               // it is active and clean
	standsShort               // it is active, and has every object on the OSDs that the map allows
	standsInactive            // likewise, but those are fewer than min_size
	standsUnreadable          // too few OSDs with its data are running
)

// standingOf accepts a PG that is not clean only if it is in the very state that its map implies.
func (c *Cluster) standingOf(id osdmap.PGID) standing {
	if c.isCleanPG(id) {
		return standsClean
	}
	if c.real == nil || !c.isDownAsPlanned() {
		return unsettled
	}
	pool, _ := c.state().Map().Pool(id.Pool)
	mapping, words := c.mapping(id), strings.Split(c.pgState(id), "+")
	_, _, isStranded := c.holdersOf(id)
	isBusy := slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(settledWords, word) })
	hasTarget := slices.ContainsFunc(mapping.Up, func(o osdmap.OSDID) bool { return !slices.Contains(mapping.Acting, o) })
	isDone := len(mapping.Up) < int(pool.Size) && !isBusy && !hasTarget
	isBlocked := slices.ContainsFunc(words, func(word string) bool { return slices.Contains(blockedWords, word) })
	switch isBelowMinSize := len(mapping.Acting) < int(pool.MinSize); {
	case isStranded && (isBlocked || mapping.ActingPrimary == osdmap.NoOSD):
		return standsUnreadable
	case isDone && isBelowMinSize && words[0] == "peered":
		return standsInactive
	case isDone && !isBelowMinSize && words[0] == "active":
		return standsShort
	}
	return unsettled
}

// hasAllObjects reports whether each acting OSD of the PG must have all of its objects.
func (s standing) hasAllObjects() bool { return s != unsettled && s != standsUnreadable }

// deniesService reports whether the map keeps the PG from serving clients.
func (s standing) deniesService() bool { return s == standsInactive || s == standsUnreadable }

// allSettled reports whether every PG is clean, or is short and has settled.
func (c *Cluster) allSettled() bool { return c.everyPG(c.isSettled) }

func (c *Cluster) isSettled(id osdmap.PGID) bool { return c.standingOf(id) != unsettled }

// isSettledShort reports whether a PG has settled without being clean.
func (c *Cluster) isSettledShort(id osdmap.PGID) bool {
	return c.real != nil && c.standingOf(id) > standsClean
}

// isStopped reports whether the map or a step keeps an OSD down.
func (c *Cluster) isStopped(id osdmap.OSDID) bool {
	return c.real.stopped[id] || slices.Contains(c.held, c.osds[id])
}

// downOSDs returns the OSDs that are down in the newest map.
func (c *Cluster) downOSDs() []osdmap.OSDID {
	if m := c.state().Map(); m != c.real.downIn {
		c.real.downIn, c.real.down = m, nil
		for id, o := range m.OSDs() {
			if !o.Up {
				c.real.down = append(c.real.down, id)
			}
		}
	}
	return c.real.down
}

// isDownAsPlanned reports whether the scenario accounts for every OSD that is down. Any other one has to come back.
func (c *Cluster) isDownAsPlanned() bool {
	return !slices.ContainsFunc(c.downOSDs(), func(id osdmap.OSDID) bool { return !c.isStopped(id) })
}

// noteActing records the acting set of a PG that can accept writes.
func (c *Cluster) noteActing(id osdmap.PGID, s standing) {
	if c.real == nil {
		return
	}
	mapping, sets := c.mapping(id), c.real.dataSets[id]
	if c.osdCore(mapping.ActingPrimary).Epoch() != c.state().Epoch() {
		return
	}
	sets.serving = mapping.Acting
	if s.hasAllObjects() || sets.complete == nil { // the PG may have just split off
		sets.complete = mapping.Acting
	}
	c.real.dataSets[id] = sets
}

// holdersOf reports whether a PG is stranded: too few OSDs of one of its dataSets are running to read it. If so, it
// also returns how many are, and which ones have been stopped.
func (c *Cluster) holdersOf(id osdmap.PGID) (running int, stopped []osdmap.OSDID, isStranded bool) {
	sets, isKnown := c.real.dataSets[id]
	for _, set := range [][]osdmap.OSDID{sets.complete, sets.serving} {
		stopped = slices.DeleteFunc(slices.Clone(set), func(o osdmap.OSDID) bool { return !c.isStopped(o) })
		if running = len(set) - len(stopped); isKnown && running < c.readsNeed(id) {
			return running, stopped, true
		}
	}
	return 0, nil, false
}

// shortfalls describes the short PGs that have settled, by pool and state.
func (c *Cluster) shortfalls() []measure.Shortfall {
	type kind struct {
		pool   osdmap.PoolID
		state  string
		acting int
	}
	var kinds []kind
	pgs := make(map[kind][]osdmap.PGID) // never iterated
	for _, id := range c.allPGs() {
		pool, _ := c.state().Map().Pool(id.Pool)
		k := kind{pool: id.Pool, state: measure.Remapped, acting: len(c.mapping(id).Acting)}
		switch s := c.standingOf(id); {
		case s == unsettled || s == standsClean:
			continue
		case s == standsUnreadable:
			k.state = measure.Unreadable
			k.acting, _, _ = c.holdersOf(id)
		case s == standsInactive:
			k.state = measure.Inactive
		case k.acting < int(pool.Size):
			k.state = measure.Undersized
		}
		if pgs[k] == nil {
			kinds = append(kinds, k)
		}
		pgs[k] = append(pgs[k], id)
	}
	slices.SortStableFunc(kinds, func(a, b kind) int { return cmp.Or(cmp.Compare(a.pool, b.pool), a.acting-b.acting) })
	var all []measure.Shortfall
	for _, k := range kinds {
		pool, _ := c.state().Map().Pool(k.pool)
		s := measure.Shortfall{
			Pool: pool.Name, State: k.state, Acting: k.acting, Size: int(pool.Size), MinSize: int(pool.MinSize),
			Why: c.whyShort(&pool, pgs[k]),
		}
		if k.state == measure.Unreadable {
			s.Why = cmp.Or(c.whyStranded(pgs[k]), s.Why)
		}
		for _, id := range pgs[k] {
			s.PGs = append(s.PGs, realmap.SourcePG(id).String())
		}
		all = append(all, s)
	}
	return all
}

// whyShort explains why the newest map has too few OSDs for some PGs of a pool.
func (c *Cluster) whyShort(pool *osdmap.Pool, pgs []osdmap.PGID) string {
	m := c.state().Map()
	mapper := must(c.atlas.Mapper(m))
	var down []osdmap.OSDID
	for _, id := range pgs {
		for _, o := range mapper.Upmapped(id, c.mapping(id).Raw) {
			if m.Exists(o) && m.IsDown(o) {
				down = append(down, o)
			}
		}
	}
	isUsable := func(id osdmap.OSDID) bool { return m.IsUp(id) && m.IsIn(id) }
	limit := placement.NewConstraints(m, pool).Capacity(isUsable).Limit
	switch {
	case down == nil:
		return cmp.Or(limit, "CRUSH gives up before it finds enough OSDs; see the rule's weights and set_choose_tries")
	case limit == "":
		return osdsAre(down) + " down but still in, and recovery starts only once an OSD is out"
	}
	return osdsAre(down) + " down, and " + limit
}

// whyStranded names the stopped OSDs that have the data of some PGs, or returns "" if the PGs never had enough OSDs.
func (c *Cluster) whyStranded(pgs []osdmap.PGID) string {
	var all []osdmap.OSDID
	for _, id := range pgs {
		_, stopped, _ := c.holdersOf(id)
		all = append(all, stopped...)
	}
	if all == nil {
		return ""
	}
	return osdsAre(all) + " down; their data is lost unless enough OSDs return"
}

// osdsAre starts a sentence about some OSDs, which may be listed more than once.
func osdsAre(ids []osdmap.OSDID) string {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(ids) == 1 {
		return fmt.Sprint(ids[0], " is")
	}
	return status.OSDNames(ids) + " are"
}
