package softstate

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Health and status call the data safe only if isConfirmed holds for every PG. Unlike CompleteOSDs, it still has an
// answer while a PG peers, so it is good enough for a message, but not for giving up a disk.

// lastPeered records what a PG's last report outside peering said about its acting OSDs.
type lastPeered struct {
	epoch           osdmap.Epoch // of that report; 0 if this leader has not had one
	acting, lacking []osdmap.OSDID
}

// after returns what is known after a new report.
func (l lastPeered) after(p *PG) lastPeered {
	switch {
	case isPeering(p.State):
		return l
	case hasAny(p.State, "active", "peered"):
		return lastPeered{p.Epoch, p.Acting, p.Lacking}
	}
	return lastPeered{epoch: p.Epoch}
}

// isConfirmed reports whether OSDs that are up and send beacons are known to have every object of a PG. Objects that
// have turned out to be unreadable are counted separately.
func (v *View) isConfirmed(pool *osdmap.Pool, pg osdmap.PGID) bool {
	p := v.PGs[pg]
	switch {
	case p == nil && status.HasState(v.PGState(pg), "stale"):
		return false
	case p == nil || p.lastPeered.epoch == 0: // the pool or the leader is new, so any OSD may have the data
		return !v.hasLostOSDSince(pool.Created)
	}
	complete := 0
	for _, id := range p.lastPeered.acting {
		o, _ := v.Map.OSD(id)
		hasSameDisk := o.LostAt <= p.lastPeered.epoch
		if o.Up && hasSameDisk && !v.isSilent(id) && !slices.Contains(p.lastPeered.lacking, id) {
			complete++
		}
	}
	return complete >= int(pool.ReadsNeed())
}

// hasLostOSDSince reports whether an OSD has gone down since an epoch, and has not come back.
func (v *View) hasLostOSDSince(e osdmap.Epoch) bool {
	for id := range v.Down {
		if o, _ := v.Map.OSD(id); o.DownAt >= e {
			return true
		}
	}
	return false
}
