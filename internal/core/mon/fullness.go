package mon

import (
	"fmt"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// fullness is an intent that sets and clears the cluster and pool full flags according to the usage reported in
// beacons.
type fullness struct {
	set, clear osdmap.Flags
	pools      []osdmap.Pool // pools whose flags must change, with the new flags
	countOmap  []osdmap.Pool // pools whose byte quota will now include omap data
	why        string
}

func (*fullness) absorb(_ *leader, other intent) bool { _, same := other.(*fullness); return same }
func (*fullness) cancel(*leader, *wire.Error)         {}

func (f *fullness) plan(l *leader, d *draft) verdict {
	now := wrongFullness(l.view()) // recompute, because the state may have changed since f was queued
	if now == nil {
		return done
	}
	err := d.edit(func(c *osdmap.Change) {
		c.SetFlags |= now.set
		c.ClearFlags |= now.clear
	})
	for _, p := range now.pools {
		if current, ok := d.m.Pool(p.ID); ok && err == nil {
			current.Flags = current.Flags&^osdmap.PoolFullQuota | p.Flags&osdmap.PoolFullQuota
			err = d.editPool(current)
		}
	}
	if err != nil {
		return later
	}
	for _, p := range now.countOmap {
		if current, ok := d.m.Pool(p.ID); ok {
			d.countOmap(&current)
		}
	}
	d.note("warn", l.c.entity.String(), now.why)
	return planned
}

// updateFullness enqueues a change if any full flag in the map is out of date.
func (l *leader) updateFullness(v *softstate.View) {
	if f := wrongFullness(v); f != nil {
		l.enqueue(f, gathered)
	}
}

// wrongFullness returns the flag changes that are needed, or nil if there are none. Cluster flags are not cleared until
// every OSD that is up has sent a beacon.
func wrongFullness(v *softstate.View) *fullness {
	f := &fullness{}
	var texts []string
	var count [softstate.Full + 1]int
	unreported := false
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		unreported = unreported || (s.Up && s.BeaconAt == 0)
		count[v.Fullness(s)]++
	}
	m := v.Map
	isNearFull := count[softstate.NearFull]+count[softstate.BackfillFull]+count[softstate.Full] > 0
	for flag, wanted := range map[osdmap.Flags]bool{osdmap.FlagFull: v.IsClusterFull(), osdmap.FlagNearFull: isNearFull} {
		switch has := m.Has(flag); {
		case wanted && !has:
			f.set |= flag
		case !wanted && has && !unreported:
			f.clear |= flag
		}
	}
	if f.set != 0 {
		texts = append(texts, fmt.Sprintf("flags %v set; OSDs at nearfull: %d, backfillfull: %d, full: %d", f.set, count[softstate.NearFull], count[softstate.BackfillFull], count[softstate.Full]))
	}
	if f.clear != 0 {
		texts = append(texts, fmt.Sprintf("flags %v cleared: space is available again", f.clear))
	}
	for pool := range m.Pools() {
		if text := f.addPool(v, pool); text != "" {
			texts = append(texts, text)
		}
	}
	f.why = strings.Join(texts, "; ")
	if f.why == "" {
		return nil
	}
	return f
}

// addPool adds a pool to the change if its full flag does not match its quota usage, or if omap data can now be counted
// against its quota. It returns a description for the cluster log, or "" if the pool needs no change.
func (f *fullness) addPool(v *softstate.View, pool osdmap.Pool) string {
	q, has := pool.Quota, pool.Flags&osdmap.PoolFullQuota != 0
	if q == (osdmap.Quota{}) && !has {
		return ""
	}
	u := v.QuotaUse(&pool)
	bytes := v.QuotaBytes(&pool, &u)
	overBytes := q.MaxBytes > 0 && bytes >= q.MaxBytes
	overObjects := q.MaxObjects > 0 && u.Objects >= q.MaxObjects
	over := overBytes || overObjects
	switch {
	case over && !has:
		pool.Flags |= osdmap.PoolFullQuota
	case !over && has && u.Known:
		pool.Flags &^= osdmap.PoolFullQuota
	case v.QuotaMayCountOmap(&pool, &u):
		f.countOmap = append(f.countOmap, pool)
		return fmt.Sprintf("the quota of pool %s counts omaps from now on", pool.Name)
	default:
		return ""
	}
	f.pools = append(f.pools, pool)
	if over {
		return fmt.Sprintf("pool %s has reached its quota: %s, %s", pool.Name, count(bytes, "byte"), count(u.Objects, "object")+status.WithChunks)
	}
	return fmt.Sprintf("pool %s is below its quota again", pool.Name)
}
