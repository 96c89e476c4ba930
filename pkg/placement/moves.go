package placement

import (
	"cmp"
	"math/bits"
	"slices"

	"zeph/pkg/osdmap"
)

// Moves describes the data that must move when one table replaces another. It compares up sets, so it shows where data
// should be, not which OSDs serve it in the meantime. The byte counts are 0 if the sizes of the PGs are not known.
type Moves struct {
	PGs      int `json:"pgs"`      // PGs compared; if a pool's pg_num changed, the larger value is used
	Remapped int `json:"remapped"` // PGs with at least one replica that moves
	Copies   int `json:"copies"`   // replicas that move to another OSD

	// Least is the minimum number of replicas that any algorithm would have to move to reach the new table's
	// distribution over the OSDs. It is the larger of two numbers: the sum of the OSDs' net gains in replicas, and the
	// number of replicas that must be recreated because their OSDs are out or down.
	Least int `json:"least"`

	Bytes      uint64 `json:"bytes"`
	LeastBytes uint64 `json:"least_bytes"`
	Flows      []Flow `json:"flows"` // sorted by descending number of PGs

	Short  Count `json:"short"`          // PGs with fewer OSDs than their pool's size
	Idle   Count `json:"below_min_size"` // PGs with fewer OSDs than their pool's min_size
	Shared Count `json:"shared"`         // PGs with more replicas in a failure domain than their rule allows
}

// Flow is the data that moves from one OSD to another.
type Flow struct {
	From  osdmap.OSDID `json:"from"` // NoOSD if a missing replica is created
	To    osdmap.OSDID `json:"to"`   // NoOSD if a replica is removed
	PGs   int          `json:"pgs"`
	Bytes uint64       `json:"bytes"`
}

// Count is a number of PGs before and after the change.
type Count struct {
	Before int `json:"before"`
	After  int `json:"after"`
}

// Bytes returns the size of one replica of a PG. A nil Bytes means that the sizes are not known.
type Bytes func(osdmap.PGID) uint64

// CompareTables returns the data movement between two tables, for the pools that exist in both.
func CompareTables(before, after *Table, bytes Bytes) *Moves {
	c := &comparison{before: before, after: after, bytes: bytes, flows: make(map[[2]osdmap.OSDID]*Flow)}
	for pool := range after.Map().Pools() {
		if old, ok := before.Map().Pool(pool.ID); ok {
			c.comparePool(&old, &pool)
		}
	}
	c.Flows = make([]Flow, 0, len(c.flows))
	for _, f := range c.flows {
		c.Flows = append(c.Flows, *f)
	}
	slices.SortFunc(c.Flows, func(a, b Flow) int {
		return cmp.Or(cmp.Compare(b.PGs, a.PGs), cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return &c.Moves
}

type comparison struct {
	Moves
	before, after *Table
	bytes         Bytes
	flows         map[[2]osdmap.OSDID]*Flow
}

// comparePool adds the moves of one pool. If pg_num differs, it iterates over the larger set of PGs. Each PG is
// compared with the PG that it splits from or merges into, and is assigned a share of that PG's data.
func (c *comparison) comparePool(old, now *osdmap.Pool) {
	was, is := c.before.Pool(old.ID), c.after.Pool(now.ID)
	gone, sizes := c.unusableOSDs(), c.pieceSizes(old, now)
	copies, bytes := make(balance), make(balance)
	lacking, lackingBytes := int64(0), int64(0)
	for seed := range max(old.PGNum, now.PGNum) {
		parent := stableMod(seed, old.PGNum)
		from, to, size := was[parent], is[stableMod(seed, now.PGNum)], sizes[seed]
		c.PGs++
		if slices.Equal(from.Up, to.Up) && !containsAny(from.Up, gone) {
			continue // most PGs of a large cluster stay where they are
		}
		if moves := pairMoves(now, from.Up, to.Up); len(moves) > 0 {
			c.Remapped++
			c.addFlows(moves, size)
		}
		copies.add(from.Up, to.Up, 1)
		bytes.add(from.Up, to.Up, int64(size))
		n := int64(max(0, countOSDs(to.Up, nil)-countOSDs(from.Up, gone)))
		lacking += n
		lackingBytes += n * int64(size)
	}
	c.Least += int(max(lacking, copies.gains()))
	c.LeastBytes += uint64(max(lackingBytes, bytes.gains()))
	c.Short.Before += countShort(was, old.Size)
	c.Short.After += countShort(is, now.Size)
	c.Idle.Before += countShort(was, old.MinSize)
	c.Idle.After += countShort(is, now.MinSize)
	c.Shared.Before += countShared(c.before, old, was)
	c.Shared.After += countShared(c.after, now, is)
}

// pieceSizes returns the size of each PG under the larger of the two pg_nums. An old PG's size is divided among the PGs
// that it splits into, in proportion to their shares of its hash space.
func (c *comparison) pieceSizes(old, now *osdmap.Pool) []uint64 {
	pieces := max(old.PGNum, now.PGNum)
	sizes := make([]uint64, pieces)
	if c.bytes == nil {
		return sizes
	}
	parts := make([]uint64, old.PGNum) // for each old PG, the sum of its children's hash shares
	for seed := range pieces {
		parts[stableMod(seed, old.PGNum)] += hashParts(seed, pieces)
	}
	for seed := range pieces {
		parent := stableMod(seed, old.PGNum)
		bytes := c.bytes(osdmap.PGID{Pool: old.ID, Seed: parent})
		hi, lo := bits.Mul64(bytes, hashParts(seed, pieces))
		sizes[seed], _ = bits.Div64(hi, lo, parts[parent])
	}
	return sizes
}

// hashParts returns the relative share of the hash space that belongs to the PG with the given seed, in a pool of n
// PGs. Unless n is a power of two, only some PGs have been split in half (see stableMod). Each half has a share of 1,
// and a PG that has not been split yet has a share of 2. The seeds of two halves differ only in the highest bit.
func hashParts(seed, n uint32) uint64 {
	half := uint32(1) << bits.Len32(n-1) >> 1
	if half > 0 && seed < half && seed+half >= n {
		return 2
	}
	return 1
}

// addFlows adds the moves of one PG to the flows between OSDs. size is the size of one replica.
func (c *comparison) addFlows(moves [][2]osdmap.OSDID, size uint64) {
	for _, m := range moves {
		f := c.flows[m]
		if f == nil {
			f = &Flow{From: m[0], To: m[1]}
			c.flows[m] = f
		}
		f.PGs++
		f.Bytes += size
		if m[1] != osdmap.NoOSD {
			c.Copies++
			c.Bytes += size
		}
	}
}

// pairMoves pairs the OSDs that lose a replica with the OSDs that gain one. In Ceph's erasure pools each position has
// its own shard, so a shard moves to the OSD at the same position. In other pools, any pairing will do.
func pairMoves(pool *osdmap.Pool, from, to []osdmap.OSDID) [][2]osdmap.OSDID {
	var moves [][2]osdmap.OSDID
	if pool.ShardsByPosition() {
		for i := range max(len(from), len(to)) {
			if a, b := osdAt(from, i), osdAt(to, i); a != b {
				moves = append(moves, [2]osdmap.OSDID{a, b})
			}
		}
		return moves
	}
	left := without(from, to)
	come := without(to, from)
	for i := range max(len(left), len(come)) {
		moves = append(moves, [2]osdmap.OSDID{osdAt(left, i), osdAt(come, i)})
	}
	return moves
}

// containsAny reports whether a mapping contains any OSD in the given set.
func containsAny(mapping []osdmap.OSDID, some map[osdmap.OSDID]bool) bool {
	return len(some) > 0 && slices.ContainsFunc(mapping, func(id osdmap.OSDID) bool { return some[id] })
}

// osdAt returns the OSD at position i of a mapping, or NoOSD if the mapping is shorter.
func osdAt(mapping []osdmap.OSDID, i int) osdmap.OSDID {
	if i < len(mapping) {
		return mapping[i]
	}
	return osdmap.NoOSD
}

// without returns the OSDs of a mapping that are not in the other mapping.
func without(mapping, other []osdmap.OSDID) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(mapping), func(id osdmap.OSDID) bool {
		return id == osdmap.NoOSD || slices.Contains(other, id)
	})
}

// unusableOSDs returns the OSDs of the old map that can no longer hold data because they are out or down in the new
// map.
func (c *comparison) unusableOSDs() map[osdmap.OSDID]bool {
	gone := make(map[osdmap.OSDID]bool)
	for id := range c.before.Map().OSDs() {
		if m := c.after.Map(); m.IsOut(id) || m.IsDown(id) {
			gone[id] = true
		}
	}
	return gone
}

// balance holds each OSD's net change in data.
type balance map[osdmap.OSDID]int64

func (b balance) add(from, to []osdmap.OSDID, amount int64) {
	for _, id := range from {
		b[id] -= amount
	}
	for _, id := range to {
		b[id] += amount
	}
}

// gains returns the sum of the OSDs' gains, ignoring losses.
func (b balance) gains() int64 {
	sum := int64(0)
	for id, more := range b {
		if id != osdmap.NoOSD {
			sum += max(0, more)
		}
	}
	return sum
}

// countShort returns the number of PGs that are mapped to fewer than the wanted number of OSDs.
func countShort(pgs []Mapping, wanted uint32) int {
	n := 0
	for i := range pgs {
		if countOSDs(pgs[i].Up, nil) < int(wanted) {
			n++
		}
	}
	return n
}

// countOSDs returns the number of OSDs in a mapping, not counting holes or OSDs in the gone set.
func countOSDs(mapping []osdmap.OSDID, gone map[osdmap.OSDID]bool) int {
	n := 0
	for _, id := range mapping {
		if id != osdmap.NoOSD && !gone[id] {
			n++
		}
	}
	return n
}

// countShared returns the number of PGs that have more replicas in a failure domain than their rule allows.
func countShared(t *Table, pool *osdmap.Pool, pgs []Mapping) int {
	if t.Map().Crush() == nil {
		return 0
	}
	d := newDomainLimits(t.Map().Crush(), pool)
	n := 0
	for i := range pgs {
		if !d.allows(pgs[i].Up) {
			n++
		}
	}
	return n
}
