package softstate

import (
	"zeph/internal/core/headroom"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Fullness is how full an OSD is.
type Fullness uint8

// The levels of fullness. The map holds the threshold for each.
const (
	NotFull Fullness = iota
	NearFull
	BackfillFull
	Full
)

// Fullness returns how full an OSD is, according to its last beacon.
func (v *View) Fullness(s *OSD) Fullness {
	r, b := v.Map.Ratios(), &s.Beacon
	if !s.Up || b.Size == 0 {
		return NotFull
	}
	used := func(ratio osdmap.Ratio) bool { return reaches(b.Used, b.Size, ratio) }
	switch {
	case used(r.Full):
		return Full
	case used(r.BackfillFull):
		return BackfillFull
	case used(r.NearFull):
		return NearFull
	}
	return NotFull
}

// reaches reports whether used/size has reached a ratio.
func reaches(used, size uint64, ratio osdmap.Ratio) bool {
	return used/100 >= size/100*uint64(ratio)/uint64(osdmap.Whole) && used > 0
}

// TooFullFor returns the OSDs that are too full for a PG's recovery or backfill to proceed.
func (v *View) TooFullFor(pg osdmap.PGID) []osdmap.OSDID {
	p := v.PGs[pg]
	if p == nil || !hasAny(v.PGState(pg), "recovery_toofull", "backfill_toofull") {
		return nil
	}
	return p.TooFull
}

// WriteLimits returns the OSDs that are not full, but have recently caused a write to be rejected and would reject it
// again. Each value is the size of the largest write that the OSD still accepts, in bytes.
func (v *View) WriteLimits() map[osdmap.OSDID]uint64 {
	largest, limits := make(map[osdmap.OSDID]uint64), headroom.Of(v.Map)
	for _, primary := range v.OSDs {
		for _, r := range primary.Beacon.Rejected {
			s := v.OSD(r.OSD)
			if !s.Up || s.Beacon.Size == 0 || v.Fullness(s) == Full {
				continue
			}
			if n := limits.LargestWrite(s.Beacon.Used, s.Beacon.Size); r.Bytes > n {
				largest[r.OSD] = n
			}
		}
	}
	return largest
}

// Use is a pool's usage. Each object counts once, not once per replica.
type Use struct {
	Objects, Bytes                        uint64
	Degraded, Misplaced, Unfound, Damaged uint64
	Known                                 bool // all PGs of the pool have been reported

	OmapBytes uint64 // total size of omap keys and values; not included in Bytes
	OmapKnown bool   // the omaps of all PGs have been counted

	Clones, CloneBytes, CloneOmapBytes uint64 // the portions of Objects, Bytes and OmapBytes that only snapshots retain

	Footprint uint64 // disk space of one replica or shard of every PG; 0 unless all reported PGs are measured
}

// Stored returns the size of the pool's data and omaps.
func (u *Use) Stored() uint64 { return u.Bytes + u.OmapBytes }

// InSnapshots returns the part of Stored that only snapshots retain.
func (u *Use) InSnapshots() uint64 { return u.CloneBytes + u.CloneOmapBytes }

// PoolUse sums the statistics reported by a pool's primaries.
func (v *View) PoolUse(pool *osdmap.Pool) Use {
	u := Use{Known: true, OmapKnown: true}
	isMeasured := true
	for seed := range pool.PGNum {
		p := v.PGs[osdmap.PGID{Pool: pool.ID, Seed: seed}]
		if p == nil {
			u.Known, u.OmapKnown = false, false
			continue
		}
		u.Objects += p.Objects
		u.Bytes += p.Bytes
		u.Clones += p.Clones
		u.CloneBytes += p.CloneBytes
		u.CloneOmapBytes += p.CloneOmapBytes
		u.OmapBytes += p.OmapBytes
		u.OmapKnown = u.OmapKnown && p.Omap == wire.OmapCounted
		u.Degraded += p.Degraded
		u.Misplaced += p.Misplaced
		u.Unfound += p.Unfound
		u.Damaged += p.Damaged
		u.Footprint += p.Footprint
		isMeasured = isMeasured && (p.Footprint > 0 || p.Objects == 0)
	}
	if !isMeasured {
		u.Footprint = 0
	}
	return u
}
