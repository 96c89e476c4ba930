package placement

import (
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Mapper computes the mappings of PGs for one osdmap. It is immutable, and goroutines may share it if each uses its own
// Scratch.
type Mapper struct {
	osds            *osdmap.Map
	crush           *crush.Mapper // nil if the osdmap has no CRUSH map
	weights         []crush.Weight
	defaultAffinity bool // every OSD has the default primary affinity
}

// Scratch is memory that a goroutine reuses from one mapping to the next. The zero value is ready for use.
type Scratch struct {
	crush crush.Scratch
	items []crush.ItemID
}

// Mapping is the result for one PG. In erasure pools, a position of Raw, Up or Acting without an OSD has the value
// osdmap.NoOSD. In replicated pools such positions are removed.
type Mapping struct {
	Raw    []osdmap.OSDID // the OSDs that CRUSH chose, excluding any that are not in the osdmap
	Up     []osdmap.OSDID // the OSDs that should hold the PG: Raw with upmaps applied, without OSDs that are down
	Acting []osdmap.OSDID // the OSDs that currently serve the PG: its pg_temp, or Up if there is none

	RawPrimary, UpPrimary, ActingPrimary osdmap.OSDID // NoOSD if there is none
}

// New returns a Mapper for an osdmap. It returns an error if the CRUSH map in it is not valid.
func New(m *osdmap.Map) (*Mapper, error) {
	var mp *crush.Mapper
	if m.Crush() != nil {
		var err error
		if mp, err = crush.NewMapper(m.Crush()); err != nil {
			return nil, fmt.Errorf("osdmap epoch %d: %w", m.Epoch(), err)
		}
	}
	return newMapper(m, mp), nil
}

// newMapper returns a Mapper that uses an existing mapper for the CRUSH map.
func newMapper(m *osdmap.Map, mp *crush.Mapper) *Mapper {
	p := &Mapper{osds: m, crush: mp, weights: m.Weights(), defaultAffinity: true}
	for _, o := range m.OSDs() {
		p.defaultAffinity = p.defaultAffinity && o.PrimaryAffinity == crush.One
	}
	return p
}

// Map computes the mapping of one PG. The stages and their order are the same as in Ceph:
//
//	pg → seed → CRUSH → exists → upmap, items, primary → up → primary affinity → pg_temp, primary_temp
func (mp *Mapper) Map(s *Scratch, pool *osdmap.Pool, pg osdmap.PGID) Mapping {
	return mp.finish(pool, pg, mp.raw(nil, s, pool, Seed(pool, pg)))
}

// raw appends the OSDs that CRUSH chooses for a seed to dst. An OSD that is in the CRUSH map but not in the osdmap is
// dropped in a replicated pool and leaves a hole in an erasure pool.
func (mp *Mapper) raw(dst []osdmap.OSDID, s *Scratch, pool *osdmap.Pool, seed uint32) []osdmap.OSDID {
	if mp.crush == nil {
		return dst
	}
	s.items = mp.crush.Map(s.items[:0], &s.crush, crush.Query{
		Rule:      pool.Rule,
		X:         seed,
		Count:     int(pool.Size),
		Reweight:  mp.weights,
		WeightSet: mp.crush.WeightSet(int64(pool.ID)),
	})
	for _, item := range s.items {
		switch id := osdmap.OSDID(item); {
		case mp.osds.Exists(id):
			dst = append(dst, id)
		case !pool.CanShift():
			dst = append(dst, osdmap.NoOSD)
		}
	}
	return dst
}

// finish computes the stages after CRUSH. Slices of the result may share memory with each other and with raw.
func (mp *Mapper) finish(pool *osdmap.Pool, pg osdmap.PGID, raw []osdmap.OSDID) Mapping {
	m := Mapping{Raw: raw, RawPrimary: firstOSD(raw)}
	m.Up = mp.withoutDown(pool, mp.applyUpmapPrimary(pg, mp.Upmapped(pg, raw)))
	m.UpPrimary = firstOSD(m.Up)
	if !mp.defaultAffinity {
		m.Up, m.UpPrimary = mp.choosePrimary(pool, Seed(pool, pg), m.Up, m.UpPrimary)
	}
	m.Acting, m.ActingPrimary = m.Up, m.UpPrimary
	if temp, ok := mp.osds.PGTemp(pg); ok {
		if live := mp.withoutDown(pool, temp); len(live) > 0 {
			m.Acting, m.ActingPrimary = live, firstOSD(live)
		}
	}
	if primary, ok := mp.osds.PrimaryTemp(pg); ok {
		m.ActingPrimary = primary
	}
	return m
}

// Upmapped applies the PG's upmaps, which replace either the whole raw mapping or individual OSDs in it. Operators and
// balancers create upmaps. Unlike the up set, the result includes OSDs that are down, and every OSD is at the position
// for which the rule chose it. The result may be shared: do not modify it.
//
// An upmap to an OSD that is out is ignored. The pairs in pg_upmap_items are applied in order, and a pair whose target
// OSD is already in the mapping is ignored.
func (mp *Mapper) Upmapped(pg osdmap.PGID, raw []osdmap.OSDID) []osdmap.OSDID {
	if whole, ok := mp.osds.Upmap(pg); ok {
		if slices.ContainsFunc(whole, mp.isOut) {
			return raw // an ignored pg_upmap also disables the PG's pg_upmap_items
		}
		raw = whole
	}
	items, ok := mp.osds.UpmapItems(pg)
	if !ok {
		return raw
	}
	mapped := slices.Clone(raw)
	for _, it := range items {
		at := slices.Index(mapped, it.From)
		if at >= 0 && !mp.isOut(it.To) && !slices.Contains(mapped, it.To) {
			mapped[at] = it.To
		}
	}
	return mapped
}

// applyUpmapPrimary swaps the OSD that pg_upmap_primaries names with the first OSD of the mapping. The entry is ignored
// if that OSD is out or not in the mapping, or if the PG's pg_upmap is ignored.
func (mp *Mapper) applyUpmapPrimary(pg osdmap.PGID, mapping []osdmap.OSDID) []osdmap.OSDID {
	primary, ok := mp.osds.UpmapPrimary(pg)
	if !ok || mp.osds.IsOut(primary) || len(mapping) == 0 {
		return mapping
	}
	at := 1 + slices.Index(mapping[1:], primary)
	if whole, _ := mp.osds.Upmap(pg); at == 0 || slices.ContainsFunc(whole, mp.isOut) {
		return mapping
	}
	swapped := slices.Clone(mapping)
	swapped[0], swapped[at] = primary, mapping[0]
	return swapped
}

// isOut reports whether id is below max_osd and has weight 0.
func (mp *Mapper) isOut(id osdmap.OSDID) bool {
	return id >= 0 && int(id) < len(mp.weights) && mp.weights[id] == 0
}

// withoutDown returns a mapping without the OSDs that are down or do not exist. In erasure pools they leave holes.
func (mp *Mapper) withoutDown(pool *osdmap.Pool, mapping []osdmap.OSDID) []osdmap.OSDID {
	if !slices.ContainsFunc(mapping, mp.osds.IsDown) {
		return mapping
	}
	live := make([]osdmap.OSDID, 0, len(mapping))
	for _, id := range mapping {
		switch {
		case mp.osds.IsUp(id):
			live = append(live, id)
		case !pool.CanShift():
			live = append(live, osdmap.NoOSD)
		}
	}
	return live
}

// choosePrimary chooses the primary by primary affinity. It tries the OSDs in order, accepting each with a probability
// equal to its affinity, and falls back to the first OSD if none is accepted. In a replicated pool the primary moves to
// the front of the mapping.
func (mp *Mapper) choosePrimary(pool *osdmap.Pool, seed uint32, up []osdmap.OSDID, primary osdmap.OSDID) ([]osdmap.OSDID, osdmap.OSDID) {
	at := slices.IndexFunc(up, func(id osdmap.OSDID) bool {
		if id == osdmap.NoOSD {
			return false
		}
		affinity := mp.osds.PrimaryAffinity(id)
		return affinity >= crush.One || crush.Weight(crush.Hash2(seed, uint32(id))>>16) < affinity
	})
	if at < 0 || up[at] == primary {
		return up, primary
	}
	primary = up[at]
	if pool.CanShift() {
		moved := append(make([]osdmap.OSDID, 0, len(up)), primary)
		up = append(append(moved, up[:at]...), up[at+1:]...)
	}
	return up, primary
}

// firstOSD returns the default primary: the first entry of a mapping that is not a hole.
func firstOSD(mapping []osdmap.OSDID) osdmap.OSDID {
	for _, id := range mapping {
		if id != osdmap.NoOSD {
			return id
		}
	}
	return osdmap.NoOSD
}
