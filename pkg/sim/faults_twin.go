package sim

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// twin starts an OSD a second time, from a copy of its folder, while the first one runs. The copy is on another
// machine, so the lock of the folder does not prevent that.
//
// The second daemon must wait, and the first one must go on. If the first one is marked down, the second may take over
// the id once the first one can have no lease any more. Then the first one must stop. After a while operators end the
// second daemon, and keep the folder of the one that was marked up last.
func (st *striker) twin() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !c.neverTrustsOneCopy() || !c.mayDestroy || !o.Up() || o.twin != nil {
		return
	}
	d, copied := o.disk, o.Store().Clone()
	ago := drawDuration(st.rand, 0, time.Second)
	if st.chance(40) {
		ago = drawDuration(st.rand, time.Second, 10*time.Second)
	}
	st.after(ago, ago, func() {
		if st.faultsEnded || o.disk != d || c.gone[id] || !c.mayDestroy || !c.allIntact() || o.twin != nil {
			return
		}
		c.mayDestroy = false
		c.watchStaleDisk(id)
		t := c.w.addTwin(o, c.osdSpec(id))
		t.disk.store, t.disk.stale, t.disk.home = copied, true, o.disk.home
		t.disk.uncleanStops = d.uncleanStops + 1 // the store was open when it was copied
		t.Start()
		st.after(500*time.Millisecond, 6*time.Second, func() { c.endTwin(id) })
	})
}

// addTwin adds a second node for the entity of a first one.
func (w *World) addTwin(of *Node, spec Spec) *Node {
	t := w.Add(spec)
	w.byEntity[of.entity] = of
	t.name = of.name + "'"
	t.rand = core.RandFor(w.rand.Uint64(), t.name)
	t.isTwin, of.twin = true, t
	return t
}

// endTwin ends the second daemon of an OSD. The first one continues with the folder of the daemon that was marked up
// last: its own, or the copy.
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
	won := slices.Contains(t.renamedTo, gid) // the second daemon was marked up last, and the first one has been refused since
	t.Crash(false)
	o.twin = nil
	// A boot of the second daemon may still be in transit. If the monitors accept it, they refuse the first one,
	// which then gets an empty disk.
	if !won || c.gone[id] {
		o.disk.stale = true
		c.restart(o)
		return
	}
	o.Crash(false)
	o.disk = t.disk
	o.disk.n, o.disk.home = o, t
	clear(c.copies.records[id])
	c.w.Note(o.name, "disk", "is that of its twin")
	c.restart(o)
}

// hasTwins reports whether some OSD has a second daemon. While that waits with its old disk, it may still take over
// the id.
func (c *Cluster) hasTwins() bool {
	return slices.ContainsFunc(c.osds, func(o *Node) bool { return o.twin != nil })
}

// endAllTwins ends the second daemons of all OSDs.
func (c *Cluster) endAllTwins() {
	for id := range c.osds {
		c.endTwin(id)
	}
}
