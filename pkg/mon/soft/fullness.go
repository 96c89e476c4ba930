package soft

import "zeph/pkg/osdmap"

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
	used := func(ratio osdmap.Ratio) bool {
		return b.Used/100 >= b.Size/100*uint64(ratio)/uint64(osdmap.Whole) && b.Used > 0
	}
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

// Use is a pool's usage. Each object counts once, not once per replica.
type Use struct {
	Objects, Bytes                        uint64
	Degraded, Misplaced, Unfound, Damaged uint64
	Known                                 bool // all PGs of the pool have been reported
}

// PoolUse sums the statistics reported by a pool's primaries.
func (v *View) PoolUse(pool *osdmap.Pool) Use {
	u := Use{Known: true}
	for seed := range pool.PGNum {
		p := v.PGs[osdmap.PGID{Pool: pool.ID, Seed: seed}]
		if p == nil {
			u.Known = false
			continue
		}
		u.Objects += p.Objects
		u.Bytes += p.Bytes
		u.Degraded += p.Degraded
		u.Misplaced += p.Misplaced
		u.Unfound += p.Unfound
		u.Damaged += p.Damaged
	}
	return u
}
