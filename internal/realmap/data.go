package realmap

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// The default scale aims at objectsPerPG, within limits that keep a small cluster accurate and a large one affordable.
const (
	objectsPerPG = 8
	leastObjects = 10_000
	mostObjects  = 200_000
)

// Below fewObjectsPerPG, the check at a quarter of the objects leaves some PGs empty.
const fewObjectsPerPG = 4

const (
	maxDataBytes = 1 << 60
	maxNames     = 200_000_000 // that Objects may have to hash for one pool
)

// pgBytes returns the size of a PG's data before replication.
func (c *Cluster) pgBytes(pool *osdmap.Pool, seed uint32) uint64 {
	shard := c.bytes(osdmap.PGID{Pool: pool.ID, Seed: seed})
	return min(shard, maxDataBytes/osdmap.MaxPoolSize) * uint64(pool.ReadsNeed())
}

func (c *Cluster) sumData() error {
	for i := range c.Pools {
		for seed := range c.Pools[i].PGNum {
			if c.DataBytes += c.pgBytes(&c.Pools[i], seed); c.DataBytes >= maxDataBytes {
				return errors.New("the pools hold an exbibyte or more; check --bytes")
			}
		}
	}
	return nil
}

// DefaultScale returns the factor by which the data is scaled down, unless the scenario sets one.
func (c *Cluster) DefaultScale(objectSize int) int {
	pgs := uint64(0)
	for i := range c.Pools {
		if c.pgBytes(&c.Pools[i], 0) > 0 {
			pgs += uint64(c.Pools[i].PGNum)
		}
	}
	unit := min(max(leastObjects, objectsPerPG*pgs), mostObjects) * uint64(objectSize)
	return int(max(1, (c.DataBytes+unit-1)/unit))
}

// counts returns the number of objects in each PG of a pool. What rounding takes from one PG goes to the next.
func (c *Cluster) counts(pool *osdmap.Pool, scale, objectSize int) (counts []int, sum int) {
	unit := uint64(scale) * uint64(objectSize)
	bytes := unit / 2
	for seed := range pool.PGNum {
		bytes += c.pgBytes(pool, seed)
		n := int(bytes / unit)
		counts, sum, bytes = append(counts, n), sum+n, bytes%unit
	}
	return counts, sum
}

// CountIn returns the number of objects in the pool with an index in Pools.
func (c *Cluster) CountIn(pool, scale, objectSize int) int {
	_, sum := c.counts(&c.Pools[pool], scale, objectSize)
	return sum
}

// Count returns the number of objects at a scale, or an error if Objects cannot provide them.
func (c *Cluster) Count(scale, objectSize int) (int, error) {
	total := 0
	for i := range c.Pools {
		counts, sum := c.counts(&c.Pools[i], scale, objectSize)
		if most := slices.Max(counts); most > maxNames/len(counts) {
			return 0, fmt.Errorf("at scale %d, a PG of pool %s has %d objects: expected a larger scale", scale,
				c.Pools[i].Name, most)
		}
		total += sum
	}
	if total == 0 {
		return 0, fmt.Errorf("at scale %d, the pools hold less than one object: expected more data, or a smaller scale",
			scale)
	}
	return total, nil
}

// IsCoarse reports whether most objects are in pools with very few objects for each PG. The fixed cost of moving a PG
// then dominates the time, and a second scale can hide that, because it also has to copy single objects.
func (c *Cluster) IsCoarse(scale, objectSize int) bool {
	sparse, total := 0, 0
	for i := range c.Pools {
		n := c.CountIn(i, scale, objectSize)
		total += n
		if n < fewObjectsPerPG*int(c.Pools[i].PGNum) {
			sparse += n
		}
	}
	return scale > 1 && 2*sparse > total
}

// Object is an object of the scaled-down data.
type Object struct {
	Name string
	Pool int // index in Pools
}

// Objects returns the objects at a scale. It picks names that give each PG its exact share, because a few objects with
// arbitrary names would be spread far less evenly than the many that they stand for.
func (c *Cluster) Objects(prefix string, scale, objectSize int) []Object {
	var all []Object
	for i := range c.Pools {
		pool := &c.Pools[i]
		missing, sum := c.counts(pool, scale, objectSize)
		// The simulator's checkers take an object's number modulo the number of pools for its pool.
		for n := i; sum > 0; n += len(c.Pools) {
			name := prefix + strconv.Itoa(n)
			if seed := pool.PGOf(placement.Object{Name: name}.Hash(pool)).Seed; missing[seed] > 0 {
				missing[seed]--
				sum--
				all = append(all, Object{name, i})
			}
		}
	}
	return all
}
