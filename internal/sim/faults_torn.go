package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// partialWrite lets the next write to a PG reach only a random subset of its members, and then ends the interval. The
// subset does not always include the primary, because the primary's disk may be the last to commit.
func partialWrite(f *fault) { f.interruptWrite(nil) }

// partialWriteAndDiskFault interrupts a write, so that it is not acknowledged, and makes the disk of one member faulty.
// The old and the new version of the object then each depend on few disks, and recovery must destroy neither too early.
func partialWriteAndDiskFault(f *fault) {
	c := f.c
	if f.clients.useOmap && f.chance(30) {
		f.operator.padOmap(fmt.Sprint("reg.", f.rand.IntN(c.cfg.Workload.Objects)))
	}
	f.interruptWrite(func(id osdmap.PGID, reached, missed []*Node) {
		o := pick(f.rand, pick(f.rand, reached, reached, missed)...)
		switch f.rand.IntN(4) {
		case 0:
			f.duringRecovery(o, pick(f.rand, f.replaceDiskOf, f.remove))
		case 1:
			f.afterUnlessEnded(0, time.Second, func() { pick(f.rand, f.replaceDiskOf, f.remove)(o) })
		default:
			head := storedReplicaOf(reached[0].Store(), id).Head
			for _, name := range c.names {
				key := c.keyOf(name)
				if info, err := reached[0].Store().Stat(key); err == nil && info.Version == head && c.pgOf(name) == id &&
					f.corrupt(o, key, pick(f.rand, f.corruptBlock, f.corruptAnyPart, corruptValueEntry)) {
					f.operator.alert()
				}
			}
		}
	})
}

// duringRecovery injects a fault into an OSD just after it has handled one of its next few recovery messages.
func (f *fault) duringRecovery(o *Node, inject func(*Node)) {
	left := 1 + f.rand.IntN(3)
	o.onEvent = func(ev core.Event) {
		m, ok := ev.(core.Received)
		if !ok || !slices.Contains([]wire.Type{wire.TypePGPull, wire.TypePGPush, wire.TypePGPushed}, typeOf(m)) {
			return
		}
		if left--; left == 0 {
			f.afterUnlessEnded(0, time.Millisecond, func() { inject(o) })
		}
	}
}

// interruptWrite implements partialWrite. If also is not nil, it is called just before the interval ends, with the
// members that stored the write and those that did not.
func (f *fault) interruptWrite(also func(id osdmap.PGID, reached, missed []*Node)) {
	c := f.c
	id, acting := f.pickActing()
	if len(acting) < 2 || f.c.activePrimary(id) == nil {
		return
	}
	primary := acting[0]
	for i := range acting {
		other := f.rand.IntN(i + 1)
		acting[i], acting[other] = acting[other], acting[i]
	}
	j := 1 + f.rand.IntN(len(acting)-1)
	reached, missed := acting[:j], acting[j:]
	heal := c.w.inject(func() {
		for _, o := range missed {
			if o == primary {
				o.Stick()
			} else {
				c.w.Cut(primary, o, wire.Classes(0).With(wire.Data))
			}
		}
	})
	f.after(2*time.Second, 4*time.Second, heal)
	f.whenTrue(1500*time.Millisecond, func() bool { return isAhead(id, reached, missed) }, func() {
		c.w.Note("nemesis", "partial write", fmt.Sprintf("pg %v: on %d of %d members", id, j, len(acting)))
		c.countRareState(fmt.Sprintf("a write reaches only %d of %d members", j, len(acting)))
		if slices.Contains(missed, primary) {
			primary.Store().Crash(0) // an ordinary crash might make the write durable
			f.kill(primary, 100*time.Millisecond, 4*time.Second)
		}
		if also != nil {
			also(id, reached, missed)
		}
		f.endInterval(primary, reached, missed)
	})
}

// isAhead reports whether every node in first has a newer stored log head for the PG than every node in others.
func isAhead(id osdmap.PGID, first, others []*Node) bool {
	ahead := true
	eachPair(first, others, func(a, b *Node) {
		ahead = ahead && storedReplicaOf(a.Store(), id).Head.Compare(storedReplicaOf(b.Store(), id).Head) > 0
	})
	return ahead
}

// endInterval crashes members after a partial write, so that the next peering sees the members that have the write, the
// members that missed it, or both.
func (f *fault) endInterval(primary *Node, reached, missed []*Node) {
	stop := func(all ...*Node) {
		lo, hi := f.pickDowntime()
		for _, o := range all {
			f.kill(o, lo, hi)
			f.operator.command(nil, "osd down", "id", idOf(o))
		}
	}
	switch f.rand.IntN(4) {
	case 0:
		stop(primary)
	case 1:
		stop(reached...)
	case 2:
		stop(missed...)
	default:
		// Let the PG peer with the write and perhaps copy it to a spare OSD, then take away a member that has it.
		stop(missed...)
		if f.chance(50) {
			spare := idOf(missed[0])
			f.operator.command(nil, "osd out", "id", spare)
			f.after(3*time.Second, 8*time.Second, func() { f.markIn(missed[0]) })
		}
		f.afterUnlessEnded(50*time.Millisecond, time.Second, func() { stop(pick(f.rand, reached...)) })
	}
}
