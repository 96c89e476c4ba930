package sim

import (
	"slices"
	"time"

	"zeph/pkg/scenario"
	"zeph/pkg/store/mem"
)

// rollbackDisk rolls a crashed OSD's disk back to an older state, as happens when a disk reports writes as durable too
// early or an operator restores an old image. The fault is injected only while all other replicas are intact and no PG
// is served by this OSD alone. It therefore stays within the fault budget, and the checkers allow no data loss.
func (st *striker) rollbackDisk() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !c.neverTrustsOneCopy() || !c.mayDestroy || !o.Up() {
		return
	}
	d, old := o.disk, o.Store().Clone()
	ago := drawDuration(st.rand, 20*time.Millisecond, time.Second)
	if st.chance(30) {
		ago = drawDuration(st.rand, time.Second, 10*time.Second)
	}
	st.after(ago, ago, func() {
		if st.faultsEnded || o.disk != d || c.gone[id] || !c.mayDestroy || !c.allIntact() {
			return
		}
		c.mayDestroy = false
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
	if len(acting) < 2 || !c.alwaysRedundant() {
		return
	}
	at := st.rand.IntN(len(acting))
	faulty := acting[at]
	id, d, old := slices.Index(c.osds, faulty), faulty.disk, faulty.Store().Clone()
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
		if faulty.disk == d && !c.gone[id] && c.canLose(id) {
			c.mayDestroy = false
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
			c.mayDestroy = false
			c.exceedBudget("all disks came back with an older state")
			o.Crash(true)
			c.rollBack(id, old, ago)
			st.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
		})
	}
}

// neverTrustsOneCopy reports whether every pool has at least three replicas or two parity shards, and never serves
// without redundancy.
func (c *Cluster) neverTrustsOneCopy() bool {
	isFragile := func(p scenario.Pool) bool { return p.MinSize <= p.ReadsNeed() || p.Size < p.ReadsNeed()+2 }
	return !slices.ContainsFunc(c.cfg.AllPools(), isFragile) && !c.cfg.hasFault("pool")
}
