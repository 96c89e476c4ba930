package softstate

import (
	"slices"

	"zeph/internal/core/headroom"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// An OSD that returns after a long time may be full of objects that have since been deleted. Only backfill would remove
// them, and the OSD is too full for that.

// Duty sums up the PGs that are mapped to an OSD.
type Duty struct {
	Bytes uint64 // space that they need on it

	acts      bool // it is in an acting set
	isBlocked bool // a backfill waits for space on it
	isNeeded  bool // some PG is not known to have enough complete replicas without it
	fits      bool // the PGs would fit easily if it were empty
}

// IsClogged reports whether obsolete data is all that keeps the OSD from being backfilled.
func (d Duty) IsClogged() bool { return d.isBlocked && d.fits }

// CanStartOver reports whether the OSD is clogged, and every PG would stay available and redundant if it were emptied.
func (d Duty) CanStartOver() bool { return d.IsClogged() && !d.isNeeded }

// StopsWrites reports whether the whole cluster should stop accepting writes if the OSD is full. Either way, primaries
// reject each write that the OSD itself would have to store (protocol 7.4).
func (d Duty) StopsWrites() bool { return d.acts && !d.IsClogged() }

// Duties returns the duty of each of the given OSDs. Unless there are none, it visits every PG.
func (v *View) Duties(ids []osdmap.OSDID) map[osdmap.OSDID]*Duty {
	if len(ids) == 0 {
		return nil
	}
	duties := make(map[osdmap.OSDID]*Duty, len(ids))
	for _, id := range ids {
		duties[id] = new(Duty)
	}
	for pool := range v.Map.Pools() {
		for seed, at := range v.Mappings.Table.Pool(pool.ID) {
			pg := pool.PGOf(uint32(seed))
			for _, id := range at.Acting {
				if d := duties[id]; d != nil {
					d.acts = true
					v.addDuty(d, id, &pool, pg)
				}
			}
			for _, id := range at.Up {
				if d := duties[id]; d != nil && !slices.Contains(at.Acting, id) {
					d.isBlocked = d.isBlocked || slices.Contains(v.TooFullFor(pg), id)
					v.addDuty(d, id, &pool, pg)
				}
			}
		}
	}
	limits := headroom.Of(v.Map)
	for id, d := range duties {
		d.fits = !limits.StopsRecovery(headroom.WithOverhead(d.Bytes), v.OSD(id).Beacon.Size)
	}
	return duties
}

// addDuty adds a PG to the duty of an OSD.
func (v *View) addDuty(d *Duty, id osdmap.OSDID, pool *osdmap.Pool, pg osdmap.PGID) {
	others := slices.DeleteFunc(v.CompleteOSDs(pg), func(other osdmap.OSDID) bool { return other == id })
	at, _ := v.Mappings.Table.PG(pg)
	enough := pool.MinSize
	if slices.Contains(at.Acting, id) { // a good replica is given up
		enough = max(enough, pool.ReadsNeed()+1)
	}
	d.isNeeded = d.isNeeded || len(others) < int(enough)
	if p := v.PGs[pg]; p != nil {
		d.Bytes += p.shardBytes(pool)
		if p.Footprint == 0 { // without a measurement, assume the worst padding
			d.Bytes += p.Objects * store.BlockSize
		}
	}
}

// IsClusterFull reports whether a full OSD stops all writes that need space.
func (v *View) IsClusterFull() bool {
	var full []osdmap.OSDID
	for id, s := range v.OSDs {
		if v.Fullness(s) == Full {
			full = append(full, id)
		}
	}
	for _, d := range v.Duties(full) {
		if d.StopsWrites() {
			return true
		}
	}
	return false
}
