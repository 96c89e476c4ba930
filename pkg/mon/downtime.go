package mon

import (
	"time"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
)

// Every monitor keeps a soft.DownTime for each OSD that is down, so a new leader continues where the last one has stopped. The times
// count by this monitor's monotonic clock: a wall clock that jumps later does not change them.

// noteDown brings the times up to date with the newest map.
func (c *Core) noteDown(old *State) {
	fromDisk := !c.hadLeader // so the state may be from before this monitor's start
	if c.st.m == nil || c.st.m == old.m && !fromDisk {
		return
	}
	for id, o := range c.st.m.OSDs() {
		if o.Up {
			delete(c.down, id)
		} else if d, ok := c.down[id]; !ok || d.Epoch != o.DownAt || fromDisk {
			c.down[id] = c.downSince(o.DownAt, fromDisk)
		}
	}
	for id := range c.down {
		if !c.st.m.Exists(id) {
			delete(c.down, id)
		}
	}
}

// downSince returns the times for an OSD that an epoch has marked down. The log has the time of the epoch, and that of its last entry.
// What came after that entry can only be read from the wall clock. A leader writes an entry at least each ticketPeriod, so none has
// led for all of a longer time.
func (c *Core) downSince(e osdmap.Epoch, fromDisk bool) soft.DownTime {
	d := soft.DownTime{Epoch: e, Since: c.now.Mono, Counted: c.now.Mono}
	if e == 0 { // it has never been up
		return d
	}
	made := c.st.madeAt(e)
	if made == 0 {
		made = c.st.base.Modified() // the epoch is older than this
	}
	d.Since -= millisBetween(made, c.st.time)
	d.Counted = d.Since
	if fromDisk {
		quiet := millisBetween(c.st.time, c.now.Wall)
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

// countDownTime stops the count while no monitor leads, and while this one is suspended. passed is the time since the last event.
func (c *Core) countDownTime(passed time.Duration) {
	if passed > suspendedAfter || c.leader.IsZero() && c.hadLeader {
		for id, d := range c.down {
			d.Counted += passed
			c.down[id] = d
		}
	}
}
