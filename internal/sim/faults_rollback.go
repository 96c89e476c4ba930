package sim

import (
	"slices"
	"time"

	"zeph/pkg/store/mem"
)

// rollbackDisk rolls a crashed OSD's disk back to an older state, as happens when a disk reports writes as durable too
// early or an operator restores an old image.
func rollbackDisk(f *fault) {
	c := f.c
	id := f.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !f.budget.mayCopyDisk(o) {
		return
	}
	d, old := o.disk, o.Store().Clone()
	ago := randomDuration(f.rand, 20*time.Millisecond, time.Second)
	if f.chance(30) {
		ago = randomDuration(f.rand, time.Second, 10*time.Second)
	}
	f.afterUnlessEnded(ago, ago, func() {
		if o.disk != d || !f.budget.mayFail(o) {
			return
		}
		o.Crash(f.chance(50))
		f.rollBack(id, old, ago)
		f.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
	})
}

// blackout crashes all OSDs simultaneously and makes one disk lose its newest durable transactions, as happens when the
// tail of its journal is corrupt. Some OSDs may already be down beforehand. The OSDs restart one by one, often starting
// with the one that has the faulty disk. No data may be lost, whatever the restart order (protocol 5.12).
func blackout(f *fault) {
	c := f.c
	_, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	at := f.rand.IntN(len(acting))
	faulty := acting[at]
	id, d, old := slices.Index(c.osds, faulty), faulty.disk, faulty.Store().Clone()
	isUsable := f.budget.mayCopyDisk(faulty)
	ago := randomDuration(f.rand, time.Millisecond, pick(f.rand, 50*time.Millisecond, time.Second, 4*time.Second))
	// Sometimes crash another member early, so that fewer replicas receive the writes that the faulty disk loses.
	if f.chance(40) {
		other := acting[(at+1)%len(acting)]
		f.afterUnlessEnded(0, ago/2, func() { other.Crash(false) })
	}
	f.afterUnlessEnded(ago, ago, func() {
		power := f.chance(50)
		for _, o := range c.osds {
			o.Crash(power)
		}
		if isUsable && faulty.disk == d && f.budget.mayFail(faulty) {
			f.rollBack(id, old, ago)
		}
		first := pick(f.rand, faulty, faulty, f.pickOSD())
		for _, o := range c.osds {
			lo, hi := 200*time.Millisecond, 8*time.Second
			if o == first {
				lo, hi = 20*time.Millisecond, 200*time.Millisecond
			}
			f.after(lo, hi, func() { c.restart(o) })
		}
	})
}

// rollBack reverts a stopped OSD's disk to a snapshot taken while the store was open.
func (inj *injector) rollBack(id int, old *mem.Store, ago time.Duration) {
	o := inj.c.osds[id]
	inj.budget.charge(inj.budget.faultsOf(o)...)
	inj.operator.alert()
	old.SetSize(o.Store().Stats().Size)
	o.disk.store, o.disk.stale = old, true
	o.disk.uncleanStops++
	o.disk.rollbacks++
	inj.replicas.forgetDisk(id)
	inj.c.w.Note(o.name, "disk", "is as it was "+ago.String()+" ago")
}

// rollbackAllDisks simulates a power failure in which every disk is rolled back, each to a different point in time.
// This deliberately exceeds the fault budget.
func rollbackAllDisks(f *fault) {
	c := f.c
	for id, o := range c.osds {
		d, old, rollbacks := o.disk, o.Store().Clone(), o.disk.rollbacks
		ago := randomDuration(f.rand, 500*time.Millisecond, 2*time.Second)
		f.afterUnlessEnded(ago, ago, func() {
			// After another rollback, the copy could be newer than the disk, which no power failure would restore.
			if o.disk != d || d.rollbacks != rollbacks || c.gone[id] || o.twin != nil {
				return
			}
			o.Crash(true)
			f.rollBack(id, old, ago)
			f.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
		})
	}
}
