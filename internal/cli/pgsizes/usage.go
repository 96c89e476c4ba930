package pgsizes

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"zeph/internal/core/balance"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Usage relates the sizes of PGs to the space on a Ceph cluster's disks.
type Usage struct {
	OnDisk    placement.Bytes          // the space that one replica or shard of a PG occupies
	Pending   map[osdmap.OSDID]float64 // the bytes that each OSD gains once the backfills in progress have finished
	PerWeight float64                  // the mean capacity for a CRUSH weight of 1, in bytes
	Ratios    osdmap.Ratios
	Estimated bool   // the files do not have the usage of every OSD that is in
	IsStale   bool   // Ceph had no statistics for some PGs
	Mismatch  string // how the totals contradict each other or the map; empty if they add up
}

const (
	maxBytes = 1 << 60
	// maxOverhead limits the disk space that is attributed to a byte of data if Ceph does not count it by pool. In a
	// nearly empty cluster, most of the used space belongs to no PG.
	maxOverhead = 2
)

// Whole converts an estimate to bytes.
func Whole(bytes float64) uint64 { return uint64(min(max(bytes+0.5, 0), maxBytes)) }

// Weights returns the CRUSH weight of each OSD that is in a bucket.
func Weights(m *crush.Map) map[osdmap.OSDID]float64 {
	all := make(map[osdmap.OSDID]float64)
	for i := range m.Buckets {
		for _, item := range m.Buckets[i].Items {
			if item.ID >= 0 {
				all[osdmap.OSDID(item.ID)] = max(all[osdmap.OSDID(item.ID)], item.Weight.Float())
			}
		}
	}
	return all
}

// estimator divides a cluster's totals among its OSDs.
type estimator struct {
	*totals
	table *placement.Table
	in    []osdmap.OSDID // the OSDs that the totals count
	db    float64        // the size of their separate metadata devices
}

// addUsage sets Usage and completes Disks, if the files say how large the OSDs are.
func (s *Sizes) addUsage(m *osdmap.Map) error {
	t, err := parseTotals(m.Ratios(), s.sources...)
	if err != nil || (t.size == 0 && len(t.devices)+len(s.Disks) == 0) {
		return err
	}
	e := estimator{totals: t}
	if e.table, err = placement.NewTable(m); err != nil {
		return err
	}
	for id := range m.OSDs() {
		if m.IsIn(id) {
			e.in, e.db = append(e.in, id), e.db+t.devices[id].db
		}
	}
	capacity, perWeight := e.capacities(s.Disks)
	if perWeight == 0 {
		return nil
	}
	factors := e.factors(s.reported)
	u := &Usage{OnDisk: e.onDisk(s.Of, factors), PerWeight: perWeight, Ratios: t.ratios, IsStale: t.isStale}
	u.Mismatch = e.mismatch()
	reported, _ := e.load(e.onDisk(s.reported, factors), e.holders)
	held, _ := e.load(u.OnDisk, e.holders) // differs from reported by what --bytes adds
	u.Pending, _ = e.load(u.OnDisk, func(pg *placement.Mapping) []osdmap.OSDID { return pg.Up })
	fixed := e.fixedUsage(capacity, reported)
	for id := range m.OSDs() {
		if disk, isMeasured := s.Disks[id]; isMeasured {
			fixed[id] = float64(disk.Used) - reported[id]
		} else if m.IsIn(id) {
			u.Estimated = true
		}
		if size := Whole(capacity[id]); size > 0 {
			s.Disks[id] = balance.Disk{Size: size, Used: Whole(fixed[id] + held[id])}
		}
		u.Pending[id] -= held[id]
	}
	s.Usage = u
	return nil
}

// mismatch says how the totals fail to add up, or returns "". The pools' totals keep a dead OSD after it is marked out,
// and all totals lose it when the manager restarts, even if it is still in.
func (e *estimator) mismatch() string {
	const tolerance = 1.02 // the sums are not taken at one instant, and a smaller error hardly changes the result
	var allocated float64
	for pool := range e.table.Map().Pools() {
		allocated += e.pools[pool.ID].data
	}
	switch {
	case e.osds > 0 && e.osds*tolerance < float64(len(e.in)):
		return fmt.Sprintf("its totals cover only %.0f of the %d OSDs that are in", e.osds, len(e.in))
	case e.data > 0 && allocated > e.data*tolerance:
		return "its pools occupy more space than its OSDs report"
	}
	return ""
}

// countedDB returns 1 if the totals include the separate metadata devices, and 0 if they do not.
func (e *estimator) countedDB() float64 {
	extra := e.size
	for _, id := range e.in {
		extra -= e.devices[id].main
	}
	if math.Abs(extra-e.db) < math.Abs(extra) {
		return 1
	}
	return 0
}

// capacities returns the size of each OSD, and the mean for a CRUSH weight of 1, which fills the gaps.
func (e *estimator) capacities(measured map[osdmap.OSDID]balance.Disk) (all map[osdmap.OSDID]float64, perWeight float64) {
	m, counted := e.table.Map(), e.countedDB()
	all, weights := make(map[osdmap.OSDID]float64), Weights(m.Crush())
	var bytes, weight float64
	for id := range m.OSDs() {
		all[id] = cmp.Or(float64(measured[id].Size), e.devices[id].main+counted*e.devices[id].db)
		if all[id] > 0 && weights[id] > 0 {
			bytes, weight = bytes+all[id], weight+weights[id]
		}
	}
	if bytes == 0 {
		bytes = e.size
		for _, id := range e.in {
			weight += weights[id]
		}
	}
	if weight > 0 {
		perWeight = bytes / weight
	}
	for id, size := range all {
		all[id] = cmp.Or(size, weights[id]*perWeight)
	}
	return all, perWeight
}

// holders returns the OSDs that have a PG's data now. One that is down counts until it is out.
func (e *estimator) holders(pg *placement.Mapping) []osdmap.OSDID {
	return append(slices.DeleteFunc(slices.Clone(pg.Raw), e.table.Map().IsUp), pg.Acting...)
}

// load adds up the replicas on some OSDs of each PG.
func (e *estimator) load(bytes placement.Bytes, on func(*placement.Mapping) []osdmap.OSDID) (
	byOSD map[osdmap.OSDID]float64, byPool map[osdmap.PoolID]float64,
) {
	byOSD, byPool = make(map[osdmap.OSDID]float64), make(map[osdmap.PoolID]float64)
	for pool := range e.table.Map().Pools() {
		for seed, pg := range e.table.Pool(pool.ID) {
			size := float64(bytes(osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}))
			for _, id := range on(&pg) {
				if id != osdmap.NoOSD {
					byOSD[id] += size
					byPool[pool.ID] += size
				}
			}
		}
	}
	return byOSD, byPool
}

// factors returns, by pool, the disk space that a byte of a replica occupies.
func (e *estimator) factors(reported placement.Bytes) map[osdmap.PoolID]float64 {
	_, stored := e.load(reported, e.holders)
	var allStored, allocated float64
	for pool := range e.table.Map().Pools() {
		allStored, allocated = allStored+stored[pool.ID], allocated+e.pools[pool.ID].data
	}
	common := 1.0
	if data := cmp.Or(e.data, e.used-e.countedDB()*e.db); allocated == 0 && allStored > 0 && data > 0 {
		common = min(data/allStored, maxOverhead)
	}
	all := make(map[osdmap.PoolID]float64)
	for pool := range e.table.Map().Pools() {
		all[pool.ID] = common
		if own := e.pools[pool.ID].data; own > 0 && stored[pool.ID] > 0 {
			all[pool.ID] = own / stored[pool.ID]
		}
	}
	return all
}

// onDisk converts the sizes of PGs to disk space. Omaps count only if they share the devices with the data.
func (e *estimator) onDisk(bytes placement.Bytes, factors map[osdmap.PoolID]float64) placement.Bytes {
	return func(pg osdmap.PGID) uint64 {
		space := float64(bytes(pg)) * factors[pg.Pool]
		if pool, ok := e.table.Map().Pool(pg.Pool); ok && e.db == 0 {
			space += float64(ShareOf(Whole(e.pools[pg.Pool].omap), &pool, pg.Seed)) / float64(pool.Size)
		}
		return Whole(space)
	}
}

// fixedUsage divides the used space that belongs to no PG, and so does not move. It goes to the metadata devices first,
// and then to all OSDs by their size.
func (e *estimator) fixedUsage(capacity, held map[osdmap.OSDID]float64) map[osdmap.OSDID]float64 {
	rest, size := e.used, 0.0
	for _, id := range e.in {
		rest, size = rest-held[id], size+capacity[id]
	}
	rest = max(rest, 0)
	onDB := min(rest, e.countedDB()*e.db)
	all := make(map[osdmap.OSDID]float64)
	for id := range capacity {
		all[id] = onDB*e.devices[id].db/max(e.db, 1) + (rest-onDB)*capacity[id]/max(size, 1)
	}
	return all
}
