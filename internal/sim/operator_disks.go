package sim

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// daemonExited handles a daemon that exited on its own.
func (op *operator) daemonExited(n *Node, err error) {
	if err != nil {
		expected, repair := op.expectedExit(n, err)
		if !expected {
			op.violation("a daemon gave up", n.name+": "+err.Error())
		}
		if repair != nil {
			repair()
		}
	}
	if n.isTwin {
		return
	}
	if n.entity.Kind() != wire.Client {
		op.c.w.After(time.Second, func() { op.c.restart(n) })
	}
}

// expectedExit reports whether a daemon's exit is explained by a fault injected into its disk. If repair is not nil, it
// must be called before the daemon can run again.
func (op *operator) expectedExit(n *Node, err error) (expected bool, repair func()) {
	restart := func(start func()) { op.c.w.After(time.Second, start) }
	switch {
	case n.disk == nil:
		return false, nil
	// A duplicate daemon (twin) exited because of its disk. No repair is needed, since endTwin removes it.
	case n.isTwin && (n.disk.corruptMetadata || (n.disk.stale && errors.Is(err, wire.WrongStore))):
		return true, nil
	case n.isLockedOut && errors.Is(err, wire.NoAccess): // the error has the remedy
		return true, func() { op.registerKey(n) }
	case n.disk.failed && errors.Is(err, store.ErrDead):
		return true, func() { n.disk.failed = false }
	case n.twin != nil && errors.Is(err, wire.WrongStore): // a duplicate daemon (twin) took over this OSD's id
		return true, func() { op.budget.noteSuperseded(n) }
	// This OSD id is still being served by a daemon on another node.
	case n.disk.home != n && errors.Is(err, osd.ErrElsewhere):
		return true, nil
	case n.disk.corruptMetadata, n.disk.stale && errors.Is(err, wire.WrongStore): // replace the disk
		return true, func() { op.replaceDisk(slices.Index(op.c.osds, n), restart) }
	case errors.Is(err, wire.WrongStore) && op.declaredLost[n] > 0 && (op.c.w.now < op.declaredLost[n]+5*time.Second || op.isReinstated(n)):
		// A boot message from the old disk was in flight when the disk was declared lost, and that message reinstated
		// the disk. The error tells the operator to declare the disk lost again.
		op.c.countRareState("a late boot brings back a disk that was declared lost")
		return true, func() { op.declareLost(slices.Index(op.c.osds, n), restart) }
	case errors.Is(err, wire.WrongStore) && op.c.recoveries > 0 && op.hasOtherStore(n):
		// The monitors have lost the epoch in which the old disk was given up.
		return true, func() { op.declareLost(slices.Index(op.c.osds, n), restart) }
	}
	// The OSD exits to protect its store (protocol 7.4). A twin's disk is a copy, with the original's limit.
	return errors.Is(err, store.ErrFull) && op.c.w.byEntity[n.entity].wasLimited, nil
}

// loseDisk destroys an OSD's disk. An operator declares the disk lost, and the OSD comes back with an empty one.
func (op *operator) loseDisk(o *Node) {
	o.Crash(false)
	op.replaceDisk(slices.Index(op.c.osds, o), func(start func()) { op.c.w.After(time.Second, start) })
}

// replaceDisk gives a down OSD an empty disk and declares the old one lost, as an operator would. It then invokes the
// callback, passing it a function that starts the OSD.
func (op *operator) replaceDisk(id int, then func(start func())) {
	op.budget.destroyDisk(id)
	op.c.osds[id].Wipe()
	op.c.mkfs(id)
	op.declareLost(id, then)
}

// declareLost declares an OSD's former disk lost, retrying until the monitors accept the command. It then invokes the
// callback, passing it a function that starts the OSD.
func (op *operator) declareLost(id int, then func(start func())) {
	o := op.c.osds[id]
	op.c.gone[id] = true
	var say func()
	say = func() {
		op.command(func(d objecter.Done) {
			if d.Err != nil && !errors.Is(d.Err, wire.NotFound) { // an OSD that never booted has no disk in the map
				op.c.w.After(500*time.Millisecond, say)
				return
			}
			op.c.gone[id] = false
			op.declaredLost[o] = op.c.w.now
			then(func() { op.c.restart(o) })
		}, "osd lost", "id", strconv.Itoa(id), "yes", "true")
	}
	say()
}

// isReinstated reports whether a disk that a node no longer has was marked up after it had been declared lost.
func (op *operator) isReinstated(n *Node) bool {
	id := slices.Index(op.c.osds, n)
	o, _ := op.c.state().Map().OSD(osdmap.OSDID(id))
	return o.LostAt != 0 && o.UpFrom >= o.LostAt && o.Store != op.c.stores[id]
}

// hasOtherStore reports whether the monitors' map has another disk for an OSD than its node has.
func (op *operator) hasOtherStore(n *Node) bool {
	id := slices.Index(op.c.osds, n)
	o, _ := op.c.monitorState().Map().OSD(osdmap.OSDID(id))
	return o.Store != op.c.stores[id]
}
