package sim

import (
	"slices"
	"time"

	"zeph/pkg/store/mem"
)

// rollbackDisk rolls a crashed OSD's disk back to an older state, as happens when a disk reports writes as durable too
// early or an operator restores an old image.
func (st *striker) rollbackDisk() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !c.mayCopyDisk(o) {
		return
	}
	d, old := o.disk, o.Store().Clone()
	ago := drawDuration(st.rand, 20*time.Millisecond, time.Second)
	if st.chance(30) {
		ago = drawDuration(st.rand, time.Second, 10*time.Second)
	}
	st.after(ago, ago, func() {
		if st.faultsEnded || o.disk != d || !c.mayFail(o) {
			return
		}
		o.Crash(st.chance(50))
		c.rollBack(id, old, ago)
		st.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
	})
}

// blackout crashes all OSDs simultaneously and makes one disk lose its newest durable transactions, as happens when the
// tail of its journal is corrupt. Some OSDs may already be down beforehand. The OSDs restart one by one, often starting
// with the one that has the faulty disk. No data may be lost, whatever the restart order (protocol 5.12).
func (st *striker) blackout() {
	c := st.c
	_, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	at := st.rand.IntN(len(acting))
	faulty := acting[at]
	id, d, old := slices.Index(c.osds, faulty), faulty.disk, faulty.Store().Clone()
	isUsable := c.mayCopyDisk(faulty)
	ago := drawDuration(st.rand, time.Millisecond, pick(st.rand, 50*time.Millisecond, time.Second, 4*time.Second))
	// Sometimes crash another member early, so that fewer replicas receive the writes that the faulty disk loses.
	if other := acting[(at+1)%len(acting)]; st.chance(40) {
		st.after(0, ago/2, func() {
			if !st.faultsEnded {
				other.Crash(false)
			}
		})
	}
	st.after(ago, ago, func() {
		if st.faultsEnded {
			return
		}
		power := st.chance(50)
		for _, o := range c.osds {
			o.Crash(power)
		}
		if isUsable && faulty.disk == d && c.mayFail(faulty) {
			c.rollBack(id, old, ago)
		}
		first := pick(st.rand, faulty, faulty, st.drawOSD())
		for _, o := range c.osds {
			lo, hi := 200*time.Millisecond, 8*time.Second
			if o == first {
				lo, hi = 20*time.Millisecond, 200*time.Millisecond
			}
			st.after(lo, hi, func() { c.restart(o) })
		}
	})
}

// rollBack reverts a stopped OSD's disk to a snapshot taken while the store was open.
func (c *Cluster) rollBack(id int, old *mem.Store, ago time.Duration) {
	o := c.osds[id]
	c.charge(c.faultsOf(o)...)
	c.callOperator()
	old.SetSize(o.Store().Stats().Size)
	o.disk.store, o.disk.stale = old, true
	o.disk.uncleanStops++
	clear(c.copies.records[id])
	c.w.Note(o.name, "disk", "is as it was "+ago.String()+" ago")
}

// rollbackAllDisks simulates a power failure in which every disk is rolled back, each to a different point in time.
// This deliberately exceeds the fault budget.
func (st *striker) rollbackAllDisks() {
	c := st.c
	for id, o := range c.osds {
		d, old := o.disk, o.Store().Clone()
		ago := drawDuration(st.rand, 500*time.Millisecond, 2*time.Second)
		st.after(ago, ago, func() {
			if st.faultsEnded || o.disk != d || c.gone[id] || o.twin != nil {
				return
			}
			o.Crash(true)
			c.rollBack(id, old, ago)
			st.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
		})
	}
}

// mayCopyDisk reports whether a fault may copy an OSD's disk in order to bring the copy back later. The copy must not
// contain corruption, which would reappear after its repair.
func (c *Cluster) mayCopyDisk(o *Node) bool {
	c.forgetRepaired()
	return o.Up() && !o.disk.decayed && !slices.ContainsFunc(c.damaged, func(d damagedObject) bool { return d.n == o })
}
