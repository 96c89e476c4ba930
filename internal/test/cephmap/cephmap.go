// Package cephmap writes Ceph's binary osdmap, so that tests can compare Zeph with osdmaptool and ceph-mon.
package cephmap

import (
	"encoding/binary"
	"hash/crc32"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Map is the part of an osdmap that placement depends on. Unlike an osdmap.Map, it may be inconsistent.
type Map struct {
	Crush []byte // the CRUSH map in Ceph's binary format
	OSDs  []OSD  // by id
	Pools []osdmap.Pool
	PGs   []PG // sorted by pool and seed
}

// OSD is the state of an OSD.
type OSD struct {
	Exists, Up       bool
	Weight, Affinity crush.Weight
}

// PG holds the entries of an osdmap for one PG. An empty list means no entry.
type PG struct {
	ID          osdmap.PGID
	Upmap       []osdmap.OSDID
	Items       []osdmap.UpmapItem
	Temp        []osdmap.OSDID
	PrimaryTemp []osdmap.OSDID // at most one
}

// Of converts an osdmap.Map to a Map, omitting its primary_temp and pg_upmap_primaries entries. compiled is m's CRUSH
// map in Ceph's binary format.
func Of(m *osdmap.Map, compiled []byte) *Map {
	cl := &Map{Crush: compiled}
	for id := range osdmap.OSDID(m.MaxOSD()) {
		cl.OSDs = append(cl.OSDs, OSD{m.Exists(id), m.IsUp(id), m.Weight(id), m.PrimaryAffinity(id)})
	}
	for p := range m.Pools() {
		cl.Pools = append(cl.Pools, p)
		for seed := range p.PGNum {
			pg := PG{ID: osdmap.PGID{Pool: p.ID, Seed: seed}}
			pg.Upmap, _ = m.Upmap(pg.ID)
			pg.Items, _ = m.UpmapItems(pg.ID)
			pg.Temp, _ = m.PGTemp(pg.ID)
			cl.PGs = append(cl.PGs, pg)
		}
	}
	return cl
}

// osdmaptool can neither set upmaps and affinities nor read JSON. It reads Ceph's binary osdmap, so this file encodes
// the parts of that format that placement needs. Ceph decodes every older version of a struct and uses defaults for
// missing fields, so the encoder writes old versions, which have few fields:
//
//	osdmap  = version 8, since 7, length; client part; osd part; crc32c of all before
//	client  = version 5, since 1, length; fsid, epoch, times, pools, names, pool_max, flags,
//	          osds: states, weights, addresses; pg_temp, primary_temp, affinities;
//	          crush; erasure code profiles; pg_upmap, pg_upmap_items
//	osd     = version 3, since 1, length; what is known about OSDs, here all zero; ratios
//
// Integers are little-endian. Lists and maps are encoded as a 32-bit count followed by the entries.
type encoder struct {
	buf []byte
}

func (e *encoder) u8(v uint8)   { e.buf = append(e.buf, v) }
func (e *encoder) u32(v uint32) { e.buf = binary.LittleEndian.AppendUint32(e.buf, v) }
func (e *encoder) u64(v uint64) { e.buf = binary.LittleEndian.AppendUint64(e.buf, v) }
func (e *encoder) zeros(n int)  { e.buf = append(e.buf, make([]byte, n)...) }

func (e *encoder) bytes(b []byte) {
	e.u32(uint32(len(b)))
	e.buf = append(e.buf, b...)
}

// versioned writes a struct, preceded by its version, the oldest compatible version and its length.
func (e *encoder) versioned(version, since uint8, body func()) {
	e.u8(version)
	e.u8(since)
	at := len(e.buf)
	e.u32(0)
	body()
	binary.LittleEndian.PutUint32(e.buf[at:], uint32(len(e.buf)-at-4))
}

// each writes the length of a list, then its entries.
func each[T any](e *encoder, list []T, entry func(T)) {
	e.u32(uint32(len(list)))
	for _, v := range list {
		entry(v)
	}
}

// Encode returns the osdmap in Ceph's binary form.
func (cl *Map) Encode() []byte {
	e := &encoder{}
	e.versioned(8, 7, func() {
		e.versioned(5, 1, func() { e.client(cl) })
		e.versioned(3, 1, func() { e.osdPart(cl) })
		e.zeros(4)
	})
	// The checksum covers all bytes before it, and omits the usual final inversion of a CRC.
	sum := ^crc32.Checksum(e.buf[:len(e.buf)-4], crc32.MakeTable(crc32.Castagnoli))
	binary.LittleEndian.PutUint32(e.buf[len(e.buf)-4:], sum)
	return e.buf
}

func (e *encoder) client(cl *Map) {
	e.zeros(16)           // fsid
	e.u32(1)              // epoch
	e.zeros(2 * timeSize) // created, modified
	each(e, cl.Pools, e.pool)
	each(e, cl.Pools, func(p osdmap.Pool) {
		e.u64(uint64(p.ID))
		e.bytes([]byte(p.Name))
	})
	e.u32(uint32(cl.Pools[len(cl.Pools)-1].ID)) // pool_max
	e.u32(0)                                    // flags
	e.u32(uint32(len(cl.OSDs)))
	each(e, cl.OSDs, func(o OSD) { e.u32(o.state()) })
	each(e, cl.OSDs, func(o OSD) { e.u32(uint32(o.Weight)) })
	each(e, cl.OSDs, e.noAddrs)
	pgTable(e, cl, func(t PG) []osdmap.OSDID { return t.Temp }, e.osdIDs)
	pgTable(e, cl, func(t PG) []osdmap.OSDID { return t.PrimaryTemp }, func(ids []osdmap.OSDID) { e.u32(uint32(ids[0])) })
	each(e, cl.OSDs, func(o OSD) { e.u32(uint32(o.Affinity)) })
	e.bytes(cl.Crush)
	e.u32(0) // erasure code profiles
	pgTable(e, cl, func(t PG) []osdmap.OSDID { return t.Upmap }, e.osdIDs)
	pgTable(e, cl, func(t PG) []osdmap.UpmapItem { return t.Items }, func(items []osdmap.UpmapItem) {
		each(e, items, func(it osdmap.UpmapItem) {
			e.u32(uint32(it.From))
			e.u32(uint32(it.To))
		})
	})
}

const timeSize = 8 // seconds and nanoseconds

// The bits of an OSD's state.
const (
	stateExists = 1
	stateUp     = 2
)

func (o OSD) state() uint32 {
	switch {
	case !o.Exists:
		return 0
	case !o.Up:
		return stateExists
	}
	return stateExists | stateUp
}

// noAddrs writes an empty address vector: a format marker byte followed by a count of zero.
func (e *encoder) noAddrs(OSD) {
	e.u8(2)
	e.u32(0)
}

func (e *encoder) osdIDs(ids []osdmap.OSDID) {
	each(e, ids, func(id osdmap.OSDID) { e.u32(uint32(id)) })
}

// pgTable writes a map from PGs to values, for the PGs that have a value.
func pgTable[T any](e *encoder, cl *Map, of func(PG) []T, value func([]T)) {
	var has []PG
	for _, t := range cl.PGs {
		if len(of(t)) > 0 {
			has = append(has, t)
		}
	}
	each(e, has, func(t PG) {
		e.u8(1) // version
		e.u64(uint64(t.ID.Pool))
		e.u32(t.ID.Seed)
		e.u32(1<<32 - 1) // preferred OSD, no longer in use: -1
		value(of(t))
	})
}

// pool writes a pool's id and its version 7 encoding.
func (e *encoder) pool(p osdmap.Pool) {
	e.u64(uint64(p.ID))
	e.versioned(7, 5, func() {
		e.u8(uint8(p.Type))
		e.u8(uint8(p.Size))
		e.u8(uint8(p.Rule))
		e.u8(uint8(p.ObjectHash))
		e.u32(p.PGNum)
		e.u32(p.PGPNum)
		e.zeros(4 + 4)             // localized PGs, no longer in use
		e.zeros(4)                 // last_change
		e.zeros(8 + 4 + 4 + 4 + 8) // snapshots, auid
		e.u64(uint64(p.Flags))
		e.zeros(4) // crash_replay_interval, no longer in use
		e.u8(uint8(p.MinSize))
	})
}

// osdPart writes the fields that only OSDs read.
func (e *encoder) osdPart(cl *Map) {
	each(e, cl.OSDs, e.noAddrs) // heartbeat addresses on the back network
	each(e, cl.OSDs, func(OSD) {
		e.u8(1)        // version
		e.zeros(6 * 4) // epochs
	})
	e.u32(0)                                    // blocklist
	each(e, cl.OSDs, e.noAddrs)                 // cluster
	e.zeros(4 + 4)                              // snapshot epoch and name
	each(e, cl.OSDs, func(OSD) { e.zeros(16) }) // uuid
	each(e, cl.OSDs, func(OSD) {
		e.versioned(2, 1, func() {
			e.zeros(timeSize + 4 + 4) // down_stamp, laggy
			e.u64(1<<64 - 1)          // features: all set, since monitors accept upmaps only if every OSD supports them
		})
	})
	each(e, cl.OSDs, e.noAddrs) // heartbeat addresses on the front network
	e.zeros(3 * 4)              // ratios
}
