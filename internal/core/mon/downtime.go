package mon

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// downTimes tracks how long each down OSD has been down. Every monitor maintains it, so that a new leader can continue
// where the previous one stopped. It uses this monitor's monotonic clock and is unaffected by later wall clock jumps.
type downTimes map[osdmap.OSDID]softstate.DownTime

// update synchronizes the down times with the map in st after the state has changed from old to st. fromDisk indicates
// that st may have been committed before this monitor started.
func (t downTimes) update(old, st *State, now core.Time, fromDisk bool) {
	if st.m == nil || (st.m == old.m && !fromDisk) {
		return
	}
	for id, o := range st.m.OSDs() {
		if o.Up {
			delete(t, id)
		} else if d, ok := t[id]; !ok || d.Epoch != o.DownAt || fromDisk {
			t[id] = downSince(st, now, o.DownAt, fromDisk)
		}
	}
	for id := range t {
		if !st.m.Exists(id) {
			delete(t, id)
		}
	}
}

// downSince returns the DownTime of an OSD that was marked down in epoch e. It counts the time from epoch e to the last
// log entry and, if fromDisk is set, adds the wall clock time since that entry. A leader writes an entry at least once
// per ticketPeriod, so an older last entry means that the cluster had no leader. In that case, the time since the entry
// does not count toward marking the OSD out.
func downSince(st *State, now core.Time, e osdmap.Epoch, fromDisk bool) softstate.DownTime {
	d := softstate.DownTime{Epoch: e, Since: now.Mono, Counted: now.Mono}
	if e == 0 { // the OSD has never been up
		return d
	}
	made := st.madeAt(e)
	if made == 0 {
		made = st.base.Modified() // epoch e has been trimmed, so use the oldest map
	}
	logged := millisBetween(made, st.time)
	d.Since -= logged
	// After the full interval, a leader would have marked the OSD out, unless it was held back or a clock has jumped.
	if logged <= st.duration("mon_osd_down_out_interval") {
		d.Counted -= logged
	}
	if fromDisk {
		quiet := millisBetween(st.leads().dateOf(st.time), now.Wall)
		d.Since -= quiet
		if quiet <= ticketPeriod {
			d.Counted -= quiet
		}
	}
	return d
}

// millisBetween returns the time from a to b, or 0 if b is earlier.
func millisBetween(a, b osdmap.UnixMilli) time.Duration {
	return time.Duration(max(b-a, 0)) * time.Millisecond
}

// suspendedAfter is the longest normal gap between events. The monitor ticks every second, so a longer gap means that
// the process or its machine was suspended.
const suspendedAfter = 2 * time.Second

// skip excludes the given elapsed time from every OSD's auto-out countdown.
func (t downTimes) skip(passed time.Duration) {
	for id, d := range t {
		d.Counted += passed
		t[id] = d
	}
}
