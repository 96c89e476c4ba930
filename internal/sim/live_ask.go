package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
)

// Ask submits a request through the operator's client and runs the simulation until it completes. The request callback
// builds the event for a given token. A run that uses Ask cannot be reproduced, because these requests are not recorded
// in its scenario.
func (l *Live) Ask(request func(core.Token) core.Event) objecter.Done {
	var reply *objecter.Done
	l.run.operator.submit(request, func(d objecter.Done) { reply = &d })
	for reply == nil { // the objecter times out every request eventually
		l.run.c.w.Run(l.run.c.w.now + time.Millisecond)
	}
	return *reply
}

// RestartOn restarts an OSD as if its disk had been put into the machine of a CRUSH host. Only the names that the OSD
// reports change, not its place in the simulated network.
func (l *Live) RestartOn(osd int, host string) {
	c := l.run.c
	if c.machines == nil {
		c.machines = make(map[int]string)
	}
	c.machines[osd] = host
	c.osds[osd].Crash(false)
	c.osds[osd].Start()
}

// RestoreMonitors simulates restoring every monitor's data directory from a backup that is one map epoch old.
func (l *Live) RestoreMonitors() {
	c := l.run.c
	for _, m := range c.mons {
		m.Crash(true)
	}
	c.log.replace(c.states()[:c.statesBefore(c.state().Epoch())], c.mons...)
	for _, m := range c.mons {
		m.Start()
	}
}

// RecoverMonitors simulates losing all monitors, and recovering one from the OSDs that are running. That takes about two
// seconds.
func (l *Live) RecoverMonitors() {
	c, d := l.run.c, &disaster{fault: l.run.injector.newFault("recover", nil)}
	d.disaster = d
	d.stopMonitors(func() {
		var sources []mon.Source
		for _, o := range c.osds {
			if o.Up() {
				sources = append(sources, mon.Source{Name: o.name, Kept: must(osd.ReadKept(o.Store()))})
			}
		}
		maps := must(mon.Rebuild(c.fsid, sources))
		d.recover(c.statesBefore(maps.Epoch+1)-1, mon.Machine().New(), &mon.Recovery{OSDs: maps}, "the OSDs")
	})
}
