package sim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// fullQueues fills the send queues from one node to others, as a slow reader or a slow network would.
func (st *striker) fullQueues() {
	from, w := st.drawOSD(), st.c.w
	var to []*Node
	switch st.rand.IntN(4) {
	case 0:
		to = st.c.osds
	case 1:
		to = st.c.mons
	case 2:
		for _, cl := range st.c.clients {
			to = append(to, cl.n)
		}
	default:
		to = []*Node{st.drawOtherOSD(from)}
	}
	back := st.chance(30)
	st.injectFor(50*time.Millisecond, 4*time.Second, func() { eachLink([]*Node{from}, to, back, w.Choke) })
}

// lateTimers delays a node's timers, as a busy CPU or a garbage collection pause would.
func (st *striker) lateTimers() {
	o := st.drawOSD()
	if st.chance(20) {
		o = st.c.mons[st.rand.IntN(len(st.c.mons))]
	}
	st.injectFor(500*time.Millisecond, 6*time.Second, func() { o.LateTimers(drawDuration(st.rand, 10*time.Millisecond, 2*time.Second)) })
}

// clockJump makes a node's wall clock jump. Nothing may depend on wall clocks, so this must have no effect.
func (st *striker) clockJump() {
	w := st.c.w
	o := w.nodes[st.rand.IntN(len(w.nodes))]
	step := drawDuration(st.rand, -6*time.Hour, 6*time.Hour)
	o.clock.wall = max(time.Hour, o.clock.wall+step)
	w.Note(o.name, "wall clock", step.String())
}

// clockDrift makes an OSD's clock drift by up to 10%, ten times what the protocol allows.
func (st *striker) clockDrift() {
	st.drawOSD().SetRate(int64(st.rand.IntN(200_001)) - 100_000)
}

// LateTimers adds a random delay to each timer that the node sets from now on. The argument is the maximum delay; zero
// ends the fault.
func (n *Node) LateTimers(by time.Duration) {
	if n.fault().late = by; by == 0 {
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
		at += drawDuration(n.rand, 0, n.timerDelay)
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

// eio makes a disk report a write error. The daemon must exit, and is restarted (protocol 7.4).
func (st *striker) eio() {
	o := st.drawOSD()
	if !o.Up() || o.disk.store.Pending() == 0 {
		return
	}
	st.c.w.Note(o.name, "disk", "error")
	o.disk.fail()
}

// fail makes the disk reject all requests until the process restarts. Some of the pending transactions become durable.
func (d *disk) fail() {
	d.failed = true
	d.store.Fail(d.n.rand.IntN(d.store.Pending() + 1))
	d.submitQueued()
}

// corruptPGMetadata corrupts one piece of a PG's metadata in one store: its info, a log entry, or another key-value
// pair. The OSD detects the corruption when it next starts and cannot use the replica.
func (st *striker) corruptPGMetadata() {
	c := st.c
	id, acting := st.drawActing()
	if len(acting) == 0 {
		return
	}
	o := pick(st.rand, acting...)
	if !c.mayFail(o) {
		return
	}
	what := st.damagePG(o, id)
	if what == "" {
		return
	}
	c.charge(c.faultsOf(o)...) // the OSD may exit, and then its whole disk is replaced
	c.callOperator()
	o.disk.decayed = true
	c.w.Note(o.name, "decays", fmt.Sprintf("pg %v: %s", id, what))
	st.after(0, time.Second, func() {
		st.kill(o, 100*time.Millisecond, time.Second)
		c.clearDecayed(o, o.disk)
	})
}

// clearDecayed clears the flag that marks a disk's PG metadata as corrupt, once the node has stayed up long enough to
// read all of its metadata. If the OSD is still running by then, the corrupt record must have been overwritten before
// it was read.
func (c *Cluster) clearDecayed(o *Node, d *disk) {
	c.w.After(4*time.Second, func() {
		switch {
		case o.disk != d:
		case o.Up() && !o.paused && !o.hung && !d.stuck:
			d.decayed = false
		default:
			c.clearDecayed(o, d)
		}
	})
}

// damagePG corrupts one of a PG's records on a node and returns a description of that record. It returns "" if there
// was nothing to corrupt.
func (st *striker) damagePG(o *Node, id osdmap.PGID) string {
	s := o.Store()
	switch st.rand.IntN(3) {
	case 0:
		if s.DamagePG(id) {
			return "its record"
		}
	case 1:
		if entries, _, err := s.LogAfter(id, store.Version{}, 0); err == nil && len(entries) > 0 {
			v := entries[st.rand.IntN(len(entries))].Version
			if v.Seq%2 == 0 && s.LoseLog(id, v) {
				return fmt.Sprintf("the key of entry %v of its log", v)
			}
			if s.DamageLog(id, v) {
				return fmt.Sprintf("entry %v of its log", v)
			}
		}
	default:
		if rows, _, err := s.Rows(id, "", "", 0); err == nil && len(rows) > 0 {
			if row := rows[st.rand.IntN(len(rows))].Key; s.DamagePGRow(id, row) {
				return "its entry " + row
			}
		}
	}
	return ""
}

// replaceDisk gives a down OSD an empty disk and declares the old one lost, as an operator would. It then invokes the
// callback, passing it a function that starts the OSD.
func (c *Cluster) replaceDisk(id int, then func(start func())) {
	c.destroyDisk(id)
	c.osds[id].Wipe()
	c.mkfs(id)
	c.declareLost(id, then)
}

// declareLost declares an OSD's former disk lost, retrying until the monitors accept the command. It then invokes the
// callback, passing it a function that starts the OSD.
func (c *Cluster) declareLost(id int, then func(start func())) {
	o := c.osds[id]
	c.gone[id] = true
	var say func()
	say = func() {
		c.operator.command(func(d objecter.Done) {
			if d.Err != nil {
				c.w.After(500*time.Millisecond, say)
				return
			}
			c.gone[id] = false
			c.declaredLost[o] = c.w.now
			then(func() { c.restart(o) })
		}, "osd lost", "id", strconv.Itoa(id), "yes", "true")
	}
	say()
}

// expectedExit reports whether a daemon's exit is explained by a fault injected into its disk. If repair is not nil, it
// must be called before the daemon can run again.
func (c *Cluster) expectedExit(n *Node, err error) (expected bool, repair func()) {
	restart := func(start func()) { c.w.After(time.Second, start) }
	switch {
	case n.disk == nil:
		return false, nil
	// A duplicate daemon (twin) exited because of its disk. No repair is needed, since endTwin removes it.
	case n.isTwin && (n.disk.decayed || n.disk.stale && errors.Is(err, wire.WrongStore)):
		return true, nil
	case n.disk.failed && errors.Is(err, store.ErrDead):
		return true, func() { n.disk.failed = false }
	case n.twin != nil && errors.Is(err, wire.WrongStore): // a duplicate daemon (twin) took over this OSD's id
		return true, nil
	// This OSD id is still being served by a daemon on another node.
	case n.disk.home != n && errors.Is(err, osd.ErrElsewhere):
		return true, nil
	case n.disk.decayed, n.disk.stale && errors.Is(err, wire.WrongStore): // replace the disk
		return true, func() { c.replaceDisk(slices.Index(c.osds, n), restart) }
	case errors.Is(err, wire.WrongStore) && c.declaredLost[n] > 0 && (c.w.now < c.declaredLost[n]+5*time.Second || c.isReinstated(n)):
		// A boot message from the old disk was in flight when the disk was declared lost, and that message reinstated
		// the disk. The error tells the operator to declare the disk lost again.
		c.countRareState("a late boot brings back a disk that was declared lost")
		return true, func() { c.declareLost(slices.Index(c.osds, n), restart) }
	}
	return errors.Is(err, store.ErrFull), nil // the OSD exits to protect its store (protocol 7.4)
}
