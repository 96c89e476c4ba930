package realmap

import (
	"maps"

	"zeph/pkg/osdmap"
)

// poolZero is the id that a run gives to pool 0, which old Ceph clusters have and Zeph's stores reserve. Placement uses
// only the low 32 bits of an id, so the PGs stay on the same OSDs.
const poolZero osdmap.PoolID = 1 << 32

// SourcePG returns the id that a PG of a run has in the real cluster.
func SourcePG(pg osdmap.PGID) osdmap.PGID {
	if pg.Pool == poolZero {
		pg.Pool = 0
	}
	return pg
}

// withoutPoolZero returns a map and its data in which pool 0, if there is one, has the id poolZero.
func withoutPoolZero(m *osdmap.Map, data Data) (*osdmap.Map, Data, error) {
	pool, exists := m.Pool(0)
	if !exists {
		return m, data, nil
	}
	removal := m.Next(m.Modified())
	removal.RemovedPools = []osdmap.PoolID{0}
	others, err := m.Apply(removal)
	if err != nil {
		return nil, data, err
	}
	change := others.Next(m.Modified())
	pool.ID = poolZero
	change.Pools = []osdmap.Pool{pool}
	for seed := range pool.PGNum {
		from, to := osdmap.PGID{Seed: seed}, osdmap.PGID{Pool: poolZero, Seed: seed}
		if osds, ok := m.Upmap(from); ok {
			change.Upmap[to] = osds
		}
		if items, ok := m.UpmapItems(from); ok {
			change.UpmapItems[to] = items
		}
		if primary, ok := m.UpmapPrimary(from); ok {
			change.UpmapPrimary[to] = primary
		}
	}
	renamed := Data{
		Bytes:  func(pg osdmap.PGID) uint64 { return data.Bytes(SourcePG(pg)) },
		Shards: maps.Clone(data.Shards), ObjectSize: maps.Clone(data.ObjectSize),
	}
	renamed.Shards[poolZero], renamed.ObjectSize[poolZero] = data.Shards[0], data.ObjectSize[0]
	m, err = others.Apply(change)
	return m, renamed, err
}
