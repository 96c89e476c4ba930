package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// startTwin starts a second daemon for a running OSD from a copy of its data directory. The copy is on another machine,
// so the directory lock does not prevent this.
//
// The second daemon must wait while the first keeps serving. If the first is marked down, the second may take over the
// id once all of the first daemon's leases have expired, and the first must then exit. After a while, an operator stops
// the second daemon and keeps the directory of whichever daemon was marked up last.
func startTwin(f *fault) {
	c := f.c
	id := f.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !f.budget.mayCopyDisk(o) || o.twin != nil {
		return
	}
	d, copied := o.disk, o.Store().Clone()
	ago := randomDuration(f.rand, 0, time.Second)
	if f.chance(40) {
		ago = randomDuration(f.rand, time.Second, 10*time.Second)
	}
	f.afterUnlessEnded(ago, ago, func() {
		if o.disk != d || !f.budget.mayFail(o) || len(f.budget.faults) > 0 || f.disaster != nil {
			return
		}
		t := c.w.addTwin(o, c.osdSpec(id))
		t.disk.store, t.disk.stale, t.disk.home = copied, true, o.disk.home
		t.disk.uncleanStops = d.uncleanStops + 1 // the store was open when it was copied
		f.budget.charge(f.budget.faultsOf(o)...)
		f.operator.alert()
		t.Start()
		f.after(500*time.Millisecond, 6*time.Second, func() { f.endTwin(id) })
	})
}

// addTwin adds a second node that runs the same entity as an existing one.
func (w *World) addTwin(of *Node, spec Spec) *Node {
	t := w.Add(spec)
	w.byEntity[of.entity] = of
	t.name = of.name + "'"
	t.rand, t.dice = core.RandFor(w.random().Uint64(), t.name), core.DiceFor(w.cfg.Seed, t.name)
	t.zone, t.isTwin, of.twin = of.zone, true, t
	return t
}

// endTwin stops an OSD's second daemon. The first daemon continues with the data directory of whichever daemon was
// marked up last, which is either the original or the copy.
func (inj *injector) endTwin(id int) {
	o := inj.c.osds[id]
	t := o.twin
	if t == nil {
		return
	}
	var gid wire.GID
	if in, ok := inj.c.state().Map().OSD(osdmap.OSDID(id)); ok {
		gid = wire.GID(in.GID)
	}
	won := slices.Contains(t.renamedTo, gid) // whether the twin was marked up last, which locks out the first daemon
	t.Crash(false)
	o.twin = nil
	// The second daemon's boot message may still be in flight. If the monitors accept that message, they will reject
	// the first daemon, and the simulator then replaces the first daemon's disk.
	if !won || inj.c.gone[id] {
		o.disk.stale = true
		inj.c.restart(o)
		return
	}
	inj.c.countRareState("a second daemon takes over an osd")
	o.Crash(false)
	o.disk = t.disk
	o.disk.n, o.disk.home = o, t
	inj.replicas.forgetDisk(id)
	inj.c.w.Note(o.name, "disk", "is now its twin's")
	inj.c.restart(o)
}

// endAllTwins stops all second daemons.
func (inj *injector) endAllTwins() {
	for id := range inj.c.osds {
		inj.endTwin(id)
	}
}
