package sim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// createdPool is a pool of the scenario, with the id that the cluster assigned to it.
type createdPool struct {
	scenario.Pool
	id           osdmap.PoolID
	requestedPGs int // highest pg_num that a fault or step has requested; the PGs field keeps the initial value
}

// poolOf returns an object's pool, which is determined by the number in the object's name.
func (c *Cluster) poolOf(object string) *createdPool {
	if len(c.pools) == 1 {
		return &c.pools[0]
	}
	_, number, _ := strings.Cut(object, ".")
	n, _ := strconv.Atoi(number)
	return &c.pools[n%len(c.pools)]
}

// pgCount returns the total number of placement groups in all pools.
func (c *Cluster) pgCount() int {
	n := len(c.children())
	for i := range c.pools {
		n += c.pools[i].PGs
	}
	return n
}

// pgAt returns the nth placement group across all pools, counting from 0. PGs created by splits come last.
func (c *Cluster) pgAt(n int) osdmap.PGID {
	for i := range c.pools {
		p := &c.pools[i]
		if n < p.PGs {
			return osdmap.PGID{Pool: p.id, Seed: uint32(n)}
		}
		n -= p.PGs
	}
	return c.children()[n]
}

// pgIndex returns the n for which pgAt returns id, or -1 if there is none.
func (c *Cluster) pgIndex(id osdmap.PGID) int {
	at := 0
	for i := range c.pools {
		p := &c.pools[i]
		if p.id == id.Pool && int(id.Seed) < p.PGs {
			return at + int(id.Seed)
		}
		at += p.PGs
	}
	c.children()
	if n, ok := c.splits.index[id]; ok {
		return at + n
	}
	return -1
}

// makePools creates the pools, each with a rule for its failure domain.
func (c *Cluster) makePools() bool {
	for i := range c.pools {
		p := &c.pools[i]
		c.makePool(&p.Pool)
		m := c.state().Map()
		made, ok := m.PoolNamed(p.Name)
		if p.id = made.ID; !ok {
			c.violation("the cluster does not start", "pool "+p.Name+" was not created: "+c.setback)
			return false
		}
	}
	c.pool = c.pools[0].id
	return true
}

func (c *Cluster) makePool(p *scenario.Pool) {
	args := []string{"read_lease_interval", scenario.Millis(c.cfg.Lease)}
	if p.PerZone > 1 {
		args = append(args, "rule", c.addZoneRule(p))
	}
	if p.K > 0 {
		// The leader rejects an erasure pool until every monitor has reported support for erasure coding. A monitor may
		// still be joining, so retry.
		exists := func() bool { _, ok := c.state().Map().PoolNamed(p.Name); return ok }
		for try := 0; try < 10 && !exists(); try++ {
			for _, do := range p.ErasureCommands(args...) {
				c.runCommand(do.Name, do.Args...)
			}
			c.runUntil(time.Second, exists)
		}
		return
	}
	args = slices.Concat([]string{"name", p.Name, "size", strconv.Itoa(p.Size), "min_size", strconv.Itoa(p.MinSize),
		"pg_num", strconv.Itoa(p.PGs)}, args, []string{"yes", "true"}) // "yes" confirms a long lease
	if p.Domain != "host" && p.PerZone <= 1 {
		c.runCommand("crush rule create-replicated", "name", "by-"+p.Domain, "type", p.Domain)
		args = append(args, "rule", "by-"+p.Domain)
	}
	c.runCommand("pool create", args...)
}

func (c *Cluster) hasErasurePool() bool {
	return slices.ContainsFunc(c.pools, func(p createdPool) bool { return p.K > 0 })
}

// readsNeed returns the number of OSDs needed to read an object in a PG.
func (c *Cluster) readsNeed(id osdmap.PGID) int {
	pool, _ := c.state().Map().Pool(id.Pool)
	return int(pool.ReadsNeed())
}

// longestLease returns the longest lease that any pool may have granted so far.
func (c *Cluster) longestLease() time.Duration { return max(c.cfg.Lease, c.longestSetLease) }

// smallestMinSize returns the smallest min_size of all pools.
func (c *Cluster) smallestMinSize() int {
	least := c.cfg.MinSize
	for _, p := range c.pools[1:] {
		least = min(least, p.MinSize)
	}
	return least
}

// minSize returns the min_size of an object's pool.
func (c *Cluster) minSize(object string) int {
	if p := c.poolOf(object); p.id != c.pool {
		return p.MinSize
	}
	return c.cfg.MinSize
}

// pgName returns a placement group's name as written in scenarios, which number pools from 1.
func (c *Cluster) pgName(id osdmap.PGID) string {
	n := slices.IndexFunc(c.pools, func(p createdPool) bool { return p.id == id.Pool })
	if n < 0 { // The pool is not among the initial pools, so a scenario step must have created it.
		return id.String()
	}
	return osdmap.PGID{Pool: osdmap.PoolID(n + 1), Seed: id.Seed}.String()
}

// parsePG parses a name that pgName returns.
func (c *Cluster) parsePG(name string) (osdmap.PGID, bool) {
	id, err := osdmap.ParsePGID(name)
	if n := int(id.Pool) - 1; err == nil && n >= 0 && n < len(c.pools) {
		id.Pool = c.pools[n].id
	}
	return id, err == nil && c.pgIndex(id) >= 0
}
