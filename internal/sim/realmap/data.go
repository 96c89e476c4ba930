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

// pgBytes returns the size of a PG's data before replication, or 0 if the PG starts with too few OSDs to hold any.
func (c *Cluster) pgBytes(pool *osdmap.Pool, seed uint32) uint64 {
	if len(c.Stages[0].Pool(pool.ID)[seed].UpMembers()) < int(pool.ReadsNeed()) {
		return 0
	}
	shard := c.data.Bytes(osdmap.PGID{Pool: pool.ID, Seed: seed})
	return min(shard, maxDataBytes/osdmap.MaxPoolSize) * uint64(pool.ReadsNeed())
}

// BytesIn returns the data before replication in the pool with an index in Pools, at most maxDataBytes.
func (c *Cluster) BytesIn(pool int) (sum uint64) {
	for seed := range c.Pools[pool].PGNum {
		sum = min(sum+c.pgBytes(&c.Pools[pool], seed), maxDataBytes)
	}
	return sum
}

func (c *Cluster) sumData() error {
	for i := range c.Pools {
		if c.DataBytes += c.BytesIn(i); c.DataBytes >= maxDataBytes {
			return errors.New("the pools hold an exbibyte or more; check --bytes")
		}
	}
	isUnreadable := func(p osdmap.Pool) bool { return countBelow(c.Stages[0], p.ID, p.ReadsNeed()) > 0 }
	if c.DataBytes == 0 && slices.ContainsFunc(c.Pools, isUnreadable) {
		return errors.New("no PG with data has enough OSDs to be read; see zeph whatif, and --mark-up-in")
	}
	return nil
}

// ObjectSize returns the size of the objects in the pool with an index in Pools.
func (c *Cluster) ObjectSize(pool int) int { return c.data.ObjectSize[c.Pools[pool].ID] }

// DefaultScale returns the factor by which the data is scaled down, unless the scenario sets one.
func (c *Cluster) DefaultScale() int {
	pgs, objects := 0, 0
	for i := range c.Pools {
		if n := c.CountIn(i, 1); n > 0 {
			pgs, objects = pgs+int(c.Pools[i].PGNum), objects+n
		}
	}
	aim := min(max(leastObjects, objectsPerPG*pgs), mostObjects)
	return max(1, (objects+aim-1)/aim)
}

// counts returns the number of objects in each PG of a pool. What rounding takes from one PG goes to the next.
func (c *Cluster) counts(pool *osdmap.Pool, scale int) (counts []int, sum int) {
	unit := uint64(scale) * uint64(c.data.ObjectSize[pool.ID])
	bytes := unit / 2
	for seed := range pool.PGNum {
		bytes += c.pgBytes(pool, seed)
		n := int(bytes / unit)
		counts, sum, bytes = append(counts, n), sum+n, bytes%unit
	}
	return counts, sum
}

// CountIn returns the number of objects in the pool with an index in Pools.
func (c *Cluster) CountIn(pool, scale int) int {
	_, sum := c.counts(&c.Pools[pool], scale)
	return sum
}

// Count returns the number of objects at a scale, or an error if Objects cannot provide them.
func (c *Cluster) Count(scale int) (int, error) {
	total := 0
	for i := range c.Pools {
		counts, sum := c.counts(&c.Pools[i], scale)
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

// MeanSize returns the mean size of the objects at a scale for which Count succeeds.
func (c *Cluster) MeanSize(scale int) int {
	var objects, bytes uint64
	for i := range c.Pools {
		n := uint64(c.CountIn(i, scale))
		objects, bytes = objects+n, bytes+n*uint64(c.ObjectSize(i))
	}
	return int(bytes / objects)
}

// IsCoarse reports whether most objects, or most bytes, are in pools with very few objects for each PG. The fixed cost
// of moving a PG then dominates the time, and a second scale can hide that, because it also has to copy single objects.
func (c *Cluster) IsCoarse(scale int) bool {
	var objects, sparseObjects, sparseBytes uint64
	for i := range c.Pools {
		n := c.CountIn(i, scale)
		objects += uint64(n)
		if n < fewObjectsPerPG*int(c.Pools[i].PGNum) {
			sparseObjects += uint64(n)
			sparseBytes += c.BytesIn(i)
		}
	}
	return scale > 1 && (2*sparseObjects > objects || 2*sparseBytes > c.DataBytes)
}

// Object is an object of the scaled-down data.
type Object struct {
	Name string
	Pool int // index in Pools
	Size int
}

// Objects returns the objects at a scale. It picks names that give each PG its exact share, because a few objects with
// arbitrary names would be spread far less evenly than the many that they stand for.
func (c *Cluster) Objects(prefix string, scale int) []Object {
	var all []Object
	for i := range c.Pools {
		pool := &c.Pools[i]
		missing, sum := c.counts(pool, scale)
		// The simulator's checkers take an object's number modulo the number of pools for its pool.
		for n := i; sum > 0; n += len(c.Pools) {
			name := prefix + strconv.Itoa(n)
			if seed := pool.PGOf(placement.Object{Name: name}.Hash(pool)).Seed; missing[seed] > 0 {
				missing[seed]--
				sum--
				all = append(all, Object{name, i, c.ObjectSize(i)})
			}
		}
	}
	return all
}
