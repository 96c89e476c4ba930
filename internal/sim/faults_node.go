package sim

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// fillQueues fills the send queues from one node to others, as a slow reader or a slow network would.
func fillQueues(f *fault) {
	from, w := f.pickOSD(), f.c.w
	var to []*Node
	switch f.rand.IntN(4) {
	case 0:
		to = f.c.osds
	case 1:
		to = f.c.mons
	case 2:
		for _, cl := range f.clients.all {
			to = append(to, cl.n)
		}
	default:
		to = []*Node{f.pickOtherOSD(from)}
	}
	back := f.chance(30)
	f.injectFor(50*time.Millisecond, 4*time.Second, func() { eachLink([]*Node{from}, to, back, w.Choke) })
}

// delayTimers delays a node's timers, as a busy CPU or a garbage collection pause would.
func delayTimers(f *fault) {
	o := f.pickOSD()
	if f.chance(20) {
		o = f.c.mons[f.rand.IntN(len(f.c.mons))]
	}
	f.injectFor(500*time.Millisecond, 6*time.Second, func() { o.LateTimers(randomDuration(f.rand, 10*time.Millisecond, 2*time.Second)) })
}

// clockJump makes a node's wall clock jump. Only dates and schedules may depend on wall clocks.
func clockJump(f *fault) {
	w := f.c.w
	o := w.randomNode(f.rand)
	step := randomDuration(f.rand, -6*time.Hour, 6*time.Hour)
	o.clock.wall = max(time.Hour, o.clock.wall+step)
	w.Note(o.name, "wall clock", step.String())
}

// clockDrift makes an OSD's clock drift by up to 10%, ten times what the protocol allows.
func clockDrift(f *fault) {
	f.pickOSD().SetRate(int64(f.rand.IntN(200_001)) - 100_000)
}

// LateTimers adds a random delay to each timer that the node sets from now on. The argument is the maximum delay; zero
// ends the fault.
func (n *Node) LateTimers(by time.Duration) {
	n.fault().late = by
	if by == 0 {
		n.faults.edit(func(f *nodeFaults) { f.late = 0 })
	}
	n.setLate(by)
}

func (n *Node) setLate(by time.Duration) {
	n.timerDelay = by
	n.w.Note(n.name, "timers", "late by "+by.String())
}

// SetRate makes the node's clock run faster than world time by ppm parts per million.
func (n *Node) SetRate(ppm int64) {
	now := n.w.now
	n.clock.start, n.clock.base, n.clock.ppm = now, n.clock.monoAt(now), ppm
	n.w.Note(n.name, "clock", fmt.Sprintf("%+d ppm", ppm))
}

// setTimer sets a timer, which fires once the node's clock has reached its deadline.
func (proc *process) setTimer(e core.SetTimer) {
	n := proc.n
	at := max(n.clock.worldTime(e.At), n.w.now)
	if n.timerDelay > 0 {
		at += randomDuration(n.random(), 0, n.timerDelay)
	}
	n.w.queue.add(at, func() {
		switch {
		case !proc.alive():
		case n.clock.monoAt(n.w.now) < e.At: // the clock has slowed down since the timer was set
			proc.setTimer(e)
		default:
			proc.put(core.Fired{Key: e.Key})
		}
	})
}

// failDiskWrite makes a disk report a write error. The daemon must exit, and is restarted (protocol 7.4).
func failDiskWrite(f *fault) {
	o := f.pickOSD()
	if !o.Up() || o.disk.store.Pending() == 0 {
		return
	}
	f.c.w.Note(o.name, "disk", "error")
	o.disk.fail()
}

// fail makes the disk reject all requests until the process restarts. Some of the pending transactions become durable.
func (d *disk) fail() {
	d.failed = true
	d.store.Fail(d.n.random().IntN(d.store.Pending() + 1))
	d.submitQueued()
}

// corruptPGMetadata corrupts one piece of a PG's metadata in one store: its info, a log entry, or another key-value
// pair. The OSD detects the corruption when it next starts and cannot use the replica.
func corruptPGMetadata(f *fault) {
	c := f.c
	id, acting := f.pickActing()
	if len(acting) == 0 {
		return
	}
	o := pick(f.rand, acting...)
	if !f.budget.mayFail(o) {
		return
	}
	what := f.corruptPGRecord(o, id)
	if what == "" {
		return
	}
	f.budget.charge(f.budget.faultsOf(o)...) // the OSD may exit, and then its whole disk is replaced
	f.operator.alert()
	o.disk.corruptMetadata = true
	o.disk.decays++
	decays := o.disk.decays
	c.w.Note(o.name, "decays", fmt.Sprintf("pg %v: %s", id, what))
	f.after(0, time.Second, func() {
		f.kill(o, 100*time.Millisecond, time.Second)
		f.clearCorruptMetadata(o, o.disk, decays)
	})
}

// clearCorruptMetadata clears the flag that marks a disk's PG metadata as corrupt, once the node has stayed up long
// enough to read all of its metadata. If the OSD is still running by then, the corrupt record must have been
// overwritten before it was read. A later corruption clears the flag in its own time.
func (inj *injector) clearCorruptMetadata(o *Node, d *disk, decays int) {
	inj.c.w.After(4*time.Second, func() {
		switch {
		case o.disk != d || d.decays != decays:
		case o.Up() && !o.paused && !o.hung && !d.stuck:
			d.corruptMetadata = false
		default:
			inj.clearCorruptMetadata(o, d, decays)
		}
	})
}

// corruptPGRecord corrupts one of a PG's records on a node and returns a description of that record. It returns "" if
// there was nothing to corrupt.
func (f *fault) corruptPGRecord(o *Node, id osdmap.PGID) string {
	s := o.Store()
	switch f.rand.IntN(3) {
	case 0:
		if s.DamagePG(id) {
			return "its record"
		}
	case 1:
		if entries, _, err := s.LogAfter(id, store.Version{}, 0); err == nil && len(entries) > 0 {
			v := entries[f.rand.IntN(len(entries))].Version
			if v.Seq%2 == 0 && s.LoseLog(id, v) {
				return fmt.Sprintf("the key of entry %v of its log", v)
			}
			if s.DamageLog(id, v) {
				return fmt.Sprintf("entry %v of its log", v)
			}
		}
	default:
		if rows, _, err := s.Rows(id, "", "", 0); err == nil && len(rows) > 0 {
			if row := rows[f.rand.IntN(len(rows))].Key; s.DamagePGRow(id, row) {
				return "its entry " + row
			}
		}
	}
	return ""
}
