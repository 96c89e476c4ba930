package mon

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
)

// downTimes has the times of all OSDs that are down. Every monitor keeps them, so a new leader continues where the last one has
// stopped. They count by this monitor's monotonic clock: a wall clock that jumps later does not change them.
type downTimes map[osdmap.OSDID]soft.DownTime

// update brings the times up to date with the map of st, which follows old. fromDisk is whether st may be from before this monitor's
// start.
func (t downTimes) update(old, st *State, now core.Time, fromDisk bool) {
	if st.m == nil || st.m == old.m && !fromDisk {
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

// downSince returns the times for an OSD that an epoch has marked down. The log has the time of the epoch, and that of its last entry.
// What came after that entry can only be read from the wall clock. A leader writes an entry at least each ticketPeriod, so none has
// led for all of a longer time.
func downSince(st *State, now core.Time, e osdmap.Epoch, fromDisk bool) soft.DownTime {
	d := soft.DownTime{Epoch: e, Since: now.Mono, Counted: now.Mono}
	if e == 0 { // it has never been up
		return d
	}
	made := st.madeAt(e)
	if made == 0 {
		made = st.base.Modified() // the epoch is older than this
	}
	d.Since -= millisBetween(made, st.time)
	d.Counted = d.Since
	if fromDisk {
		quiet := millisBetween(st.time, now.Wall)
		if d.Since -= quiet; quiet <= ticketPeriod {
			d.Counted = d.Since
		}
	}
	return d
}

// millisBetween returns the time from a to b; 0 if b is earlier.
func millisBetween(a, b osdmap.UnixMilli) time.Duration {
	return time.Duration(max(b-a, 0)) * time.Millisecond
}

// suspendedAfter is the time without an event after which this monitor was suspended, or its machine: it has a tick each second.
const suspendedAfter = 2 * time.Second

// skip leaves a time out of the count until OSDs are marked out.
func (t downTimes) skip(passed time.Duration) {
	for id, d := range t {
		d.Counted += passed
		t[id] = d
	}
}
