package osdmap

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"zeph/pkg/crush"
)

// Map is the state of the cluster at one epoch: its OSDs, its pools, and the rules that distribute each pool's data
// over the OSDs. It is immutable: applying a Change produces a new map, so any number of goroutines may read a map
// concurrently. Callers must not modify the slices or the CRUSH map that its methods return, because they are shared.
type Map struct {
	epoch    Epoch
	fsid     UUID
	created  UnixMilli
	modified UnixMilli
	flags    Flags
	ratios   Ratios
	requires Features

	maxOSD int32
	osds   []*OSD // indexed by id; nil if the OSD does not exist; at most maxOSD entries

	poolMax PoolID // highest id that was ever used
	pools   []Pool // sorted by id
	crush   *crush.Map

	upmap       pgTable[[]OSDID]
	upmapItems  pgTable[[]UpmapItem]
	pgTemp      pgTable[[]OSDID]
	primaryTemp pgTable[OSDID]

	upmapPrimary pgTable[OSDID] // empty unless the map requires FeatureUpmapPrimaries

	snaps      []Snap // sorted by pool and id
	newestSnap Epoch  // highest id in snaps
}

// UpmapItem replaces one OSD in the mapping that CRUSH chose for a PG.
type UpmapItem struct {
	From OSDID `cbor:"1,keyasint"`
	To   OSDID `cbor:"2,keyasint"`
}

// New returns the empty map of a new cluster, with epoch 0. The first Change applies to it.
func New(fsid UUID, created UnixMilli) *Map {
	return &Map{fsid: fsid, created: created, modified: created, ratios: DefaultRatios()}
}

func (m *Map) Epoch() Epoch        { return m.epoch }
func (m *Map) FSID() UUID          { return m.fsid }
func (m *Map) Created() UnixMilli  { return m.created }
func (m *Map) Modified() UnixMilli { return m.modified }
func (m *Map) Flags() Flags        { return m.flags }
func (m *Map) Ratios() Ratios      { return m.ratios }

// Has reports whether all the given flags are set.
func (m *Map) Has(f Flags) bool { return m.flags&f == f }

// Crush returns the CRUSH map, or nil if none has been set yet.
func (m *Map) Crush() *crush.Map { return m.crush }

// MaxOSD returns an exclusive upper bound on OSD ids. Not every id below it is in use.
func (m *Map) MaxOSD() int { return int(m.maxOSD) }

// osd returns the state of an OSD, or nil if it does not exist. Exported methods return copies of it.
func (m *Map) osd(id OSDID) *OSD {
	if id < 0 || int(id) >= len(m.osds) {
		return nil
	}
	return m.osds[id]
}

// OSD returns the state of an OSD.
func (m *Map) OSD(id OSDID) (OSD, bool) {
	if o := m.osd(id); o != nil {
		return *o, true
	}
	return OSD{}, false
}

// OSDs iterates over the OSDs that exist, by ascending id.
func (m *Map) OSDs() iter.Seq2[OSDID, OSD] {
	return func(yield func(OSDID, OSD) bool) {
		for id, o := range m.osds {
			if o != nil && !yield(OSDID(id), *o) {
				return
			}
		}
	}
}

// Exists reports whether the map has the OSD.
func (m *Map) Exists(id OSDID) bool { return m.osd(id) != nil }

// IsUp reports whether the OSD exists and is up.
func (m *Map) IsUp(id OSDID) bool {
	o := m.osd(id)
	return o != nil && o.Up
}

// IsDown reports whether the OSD is not up. As in Ceph, an OSD that does not exist is down.
func (m *Map) IsDown(id OSDID) bool { return !m.IsUp(id) }

// IsIn reports whether CRUSH may choose the OSD.
func (m *Map) IsIn(id OSDID) bool { return m.Weight(id) != 0 }

// IsOut reports whether the OSD is out, meaning that CRUSH does not choose it. An OSD that does not exist is out.
func (m *Map) IsOut(id OSDID) bool { return !m.IsIn(id) }

// Weight returns the OSD's in/out weight, or 0 if it is out or does not exist. See OSD.Weight.
func (m *Map) Weight(id OSDID) crush.Weight {
	if o := m.osd(id); o != nil {
		return o.Weight
	}
	return 0
}

// Weights returns the in/out weights of all OSDs by id, in the form that a crush.Query needs.
func (m *Map) Weights() []crush.Weight {
	weights := make([]crush.Weight, m.maxOSD)
	for id, o := range m.osds {
		if o != nil {
			weights[id] = o.Weight
		}
	}
	return weights
}

// PrimaryAffinity returns the OSD's primary affinity. See OSD.PrimaryAffinity.
func (m *Map) PrimaryAffinity(id OSDID) crush.Weight {
	if o := m.osd(id); o != nil {
		return o.PrimaryAffinity
	}
	return crush.One
}

// PoolMax returns the highest pool id ever assigned. New pools get higher ids.
func (m *Map) PoolMax() PoolID { return m.poolMax }

func findPool(pools []Pool, id PoolID) (int, bool) {
	return sort.Find(len(pools), func(i int) int { return cmp.Compare(id, pools[i].ID) })
}

func comparePools(p Pool, id PoolID) int { return cmp.Compare(p.ID, id) }

// pool returns the state of a pool, or nil if it does not exist. Exported methods return copies of it.
func (m *Map) pool(id PoolID) *Pool {
	i, ok := findPool(m.pools, id)
	if !ok {
		return nil
	}
	return &m.pools[i]
}

// Pool returns the pool with the given id.
func (m *Map) Pool(id PoolID) (Pool, bool) {
	if p := m.pool(id); p != nil {
		return *p, true
	}
	return Pool{}, false
}

// PoolNamed returns the pool with the given name.
func (m *Map) PoolNamed(name string) (Pool, bool) {
	i := slices.IndexFunc(m.pools, func(p Pool) bool { return p.Name == name })
	if i < 0 {
		return Pool{}, false
	}
	return m.pools[i], true
}

// Pools iterates over the pools, by ascending id.
func (m *Map) Pools() iter.Seq[Pool] { return slices.Values(m.pools) }

// HasPG reports whether the PG's pool exists and has a PG with this seed.
func (m *Map) HasPG(pg PGID) bool {
	p := m.pool(pg.Pool)
	return p != nil && pg.Seed < p.PGNum
}

// Upmap returns the mapping that replaces CRUSH's choice for the PG.
func (m *Map) Upmap(pg PGID) ([]OSDID, bool) { return m.upmap.get(pg) }

// UpmapItems returns the individual OSD replacements for the PG, in the order in which they apply to CRUSH's choice.
func (m *Map) UpmapItems(pg PGID) ([]UpmapItem, bool) { return m.upmapItems.get(pg) }

// UpmapPrimary returns the OSD that pg_upmap_primaries selects as the PG's primary. That OSD is moved to the front of
// the mapping after the upmaps have been applied.
func (m *Map) UpmapPrimary(pg PGID) (OSDID, bool) { return m.upmapPrimary.get(pg) }

// PGTemp returns the OSDs that temporarily serve the PG until the OSDs in its up set have been backfilled.
func (m *Map) PGTemp(pg PGID) ([]OSDID, bool) { return m.pgTemp.get(pg) }

// PrimaryTemp returns the PG's temporary primary, which serves until the regular primary can take over.
func (m *Map) PrimaryTemp(pg PGID) (OSDID, bool) { return m.primaryTemp.get(pg) }

// AllUpmaps iterates over all upmaps in PG order. The other All methods do the same for their tables.
func (m *Map) AllUpmaps() iter.Seq2[PGID, []OSDID]         { return m.upmap.all() }
func (m *Map) AllUpmapItems() iter.Seq2[PGID, []UpmapItem] { return m.upmapItems.all() }
func (m *Map) AllPGTemps() iter.Seq2[PGID, []OSDID]        { return m.pgTemp.all() }
func (m *Map) AllPrimaryTemps() iter.Seq2[PGID, OSDID]     { return m.primaryTemp.all() }
func (m *Map) AllUpmapPrimaries() iter.Seq2[PGID, OSDID]   { return m.upmapPrimary.all() }
