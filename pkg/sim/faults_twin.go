package sim

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// twin starts a second daemon for a running OSD from a copy of its data directory. The copy is on another machine, so
// the directory lock does not prevent this.
//
// The second daemon must wait while the first keeps serving. If the first is marked down, the second may take over the
// id once all of the first daemon's leases have expired, and the first must then exit. After a while, an operator stops
// the second daemon and keeps the directory of whichever daemon was marked up last.
func (st *striker) twin() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !c.mayCopyDisk(o) || o.twin != nil {
		return
	}
	d, copied := o.disk, o.Store().Clone()
	ago := drawDuration(st.rand, 0, time.Second)
	if st.chance(40) {
		ago = drawDuration(st.rand, time.Second, 10*time.Second)
	}
	st.after(ago, ago, func() {
		if st.faultsEnded || o.disk != d || !c.mayFail(o) || len(c.budget.faults) > 0 {
			return
		}
		t := c.w.addTwin(o, c.osdSpec(id))
		t.disk.store, t.disk.stale, t.disk.home = copied, true, o.disk.home
		t.disk.uncleanStops = d.uncleanStops + 1 // the store was open when it was copied
		c.charge(c.faultsOf(o)...)
		c.callOperator()
		t.Start()
		st.after(500*time.Millisecond, 6*time.Second, func() { c.endTwin(id) })
	})
}

// addTwin adds a second node that runs the same entity as an existing one.
func (w *World) addTwin(of *Node, spec Spec) *Node {
	t := w.Add(spec)
	w.byEntity[of.entity] = of
	t.name = of.name + "'"
	t.rand = core.RandFor(w.rand.Uint64(), t.name)
	t.zone, t.isTwin, of.twin = of.zone, true, t
	return t
}

// endTwin stops an OSD's second daemon. The first daemon continues with the data directory of whichever daemon was
// marked up last, which is either the original or the copy.
func (c *Cluster) endTwin(id int) {
	o := c.osds[id]
	t := o.twin
	if t == nil {
		return
	}
	var gid wire.GID
	if in, ok := c.state().Map().OSD(osdmap.OSDID(id)); ok {
		gid = wire.GID(in.GID)
	}
	won := slices.Contains(t.renamedTo, gid) // whether the twin was marked up last, which locks out the first daemon
	t.Crash(false)
	o.twin = nil
	// The second daemon's boot message may still be in flight. If the monitors accept that message, they will reject
	// the first daemon, and the simulator then replaces the first daemon's disk.
	if !won || c.gone[id] {
		o.disk.stale = true
		c.restart(o)
		return
	}
	c.countRareState("a second daemon takes over an osd")
	o.Crash(false)
	o.disk = t.disk
	o.disk.n, o.disk.home = o, t
	clear(c.copies.records[id])
	c.w.Note(o.name, "disk", "is now its twin's")
	c.restart(o)
}

// hasTwins reports whether any OSD has a second daemon, which could still take over the id with its stale disk.
func (c *Cluster) hasTwins() bool {
	return slices.ContainsFunc(c.osds, func(o *Node) bool { return o.twin != nil })
}

// endAllTwins stops all second daemons.
func (c *Cluster) endAllTwins() {
	for id := range c.osds {
		c.endTwin(id)
	}
}
