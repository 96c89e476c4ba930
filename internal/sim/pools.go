package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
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
	if p := c.poolOf(object); p.id != c.pools[0].id {
		return p.MinSize
	}
	return c.cfg.MinSize
}

// pgName returns a placement group's name as written in scenarios, which number pools from 1.
func (c *Cluster) pgName(id osdmap.PGID) string {
	n := slices.IndexFunc(c.pools, func(p createdPool) bool { return p.id == id.Pool })
	if n < 0 || c.real != nil { // a step has created the pool, or it has its id from a map
		return id.String()
	}
	return osdmap.PGID{Pool: osdmap.PoolID(n + 1), Seed: id.Seed}.String()
}

// parsePG parses a name that pgName returns.
func (c *Cluster) parsePG(name string) (osdmap.PGID, bool) {
	id, err := osdmap.ParsePGID(name)
	if n := int(id.Pool) - 1; err == nil && n >= 0 && n < len(c.pools) && c.real == nil {
		id.Pool = c.pools[n].id
	}
	return id, err == nil && c.pgIndex(id) >= 0
}

// keyOf returns an object's key in the stores.
func (c *Cluster) keyOf(object string) store.Key {
	in := c.poolOf(object).id
	key, known := c.keyByObject[object]
	if !known || key.Pool != in { // the pool may have been replaced by one with the same name
		pool, _ := c.state().Map().Pool(in)
		key = store.Key{Pool: pool.ID, Hash: placement.Object{Name: object}.Hash(&pool), Name: object}
		c.keyByObject[object] = key
	}
	return key
}

// objectNames returns the names of the workload's objects. It includes the given number of registers (objects that are
// overwritten) and a quarter as many logs (objects that are appended to).
func objectNames(objects int) []string {
	var names []string
	for i := range objects {
		names = append(names, fmt.Sprint("reg.", i))
	}
	for i := range max(1, objects/4) {
		names = append(names, fmt.Sprint("log.", i))
	}
	return names
}

// objectNamed returns the objecter's name for one of the workload's objects.
func (c *Cluster) objectNamed(name string) objecter.Object {
	return objecter.Object{Pool: objecter.Pool{Name: c.poolOf(name).Name}, Name: name}
}

// resizingPools describes the pools that have not yet reached their target pg_num and pgp_num.
func (c *Cluster) resizingPools() []string {
	var all []string
	for p := range c.state().Map().Pools() {
		if p.Resizing() {
			all = append(all, fmt.Sprintf("pool %s has pg_num %d of %d and pgp_num %d of %d",
				p.Name, p.PGNum, p.TargetPGNum(), p.PGPNum, p.TargetPGPNum()))
		}
	}
	return all
}
