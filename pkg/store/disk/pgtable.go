package disk

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// pgTable holds a store's PGs. It finds an object's PG without scanning, because the PGs of a pool cover hash ranges
// (spans) of only a few different sizes, and for each size only one PG could own the object.
type pgTable struct {
	all   map[osdmap.PGID]*pgRecord
	sizes map[osdmap.PoolID]uint64 // per pool, a bit for each Span.Bits value that has been used
}

func newPGTable() *pgTable {
	return &pgTable{make(map[osdmap.PGID]*pgRecord), make(map[osdmap.PoolID]uint64)}
}

func (t *pgTable) set(p *pgRecord) {
	t.all[p.state.Span.PG] = p
	t.note(p.state.Span)
}

// update applies a batch's PG changes to the table.
func (t *pgTable) update(pgs map[osdmap.PGID]*pgState) {
	for id, p := range pgs {
		if p.gone {
			delete(t.all, id)
		} else if p.dirty {
			old := t.all[id]
			if old == nil {
				old = new(pgRecord)
			}
			*old = p.pgRecord // a copy, because the next batch reuses p
			t.set(old)
		}
	}
}

// note registers the span's size, so that owner will look for PGs of that size.
func (t *pgTable) note(span store.Span) { t.sizes[span.PG.Pool] |= 1 << span.Bits }

// owner returns the PG that owns an object, or nil. It looks up each candidate PG by calling get, and stops at the
// first match, so callers may assume that the last PG passed to get is the one returned.
func (t *pgTable) owner(k store.Key, get func(osdmap.PGID) *pgRecord) *pgRecord {
	sizes := t.sizes[k.Pool]
	for bits := uint8(0); sizes != 0; bits, sizes = bits+1, sizes>>1 {
		if sizes&1 == 0 {
			continue
		}
		id := osdmap.PGID{Pool: k.Pool, Seed: k.Hash & uint32(uint64(1)<<bits-1)}
		if p := get(id); p != nil && p.state.Span.Bits == bits {
			return p
		}
	}
	return nil
}

// ownerOf is like owner, for the PGs in the table.
func (t *pgTable) ownerOf(k store.Key) *pgRecord {
	return t.owner(k, func(id osdmap.PGID) *pgRecord { return t.all[id] })
}
