package sim

import (
	"slices"
	"time"
)

// isolatePair partitions a primary and one of its replicas from the rest of the cluster and has both marked down. The
// pair can still complete writes, but the other OSDs no longer see its lease renewals.
func isolatePair(f *fault) {
	_, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	in := []*Node{acting[0], acting[1+f.rand.IntN(len(acting)-1)]}
	f.partitionBetween(in, f.c.allExcept(in...), true, time.Second, 8*time.Second)
	for _, o := range in {
		f.operator.command(nil, "osd down", "id", idOf(o))
	}
}

// alternatePrimaries partitions a primary from the cluster. Once a second primary is active, it partitions the second
// primary and reconnects the first. The first OSD thus takes over from a primary to which it never granted a lease.
func alternatePrimaries(f *fault) {
	pg, acting := f.pickActing()
	if len(acting) == 0 {
		return
	}
	first := acting[0]
	heal := f.c.w.inject(func() { eachLink([]*Node{first}, f.c.allExcept(first), true, f.c.w.partition) })
	f.operator.command(nil, "osd down", "id", idOf(first))
	f.whenTrue(4*time.Second, func() bool { return f.c.activePrimary(pg) != nil && f.c.activePrimary(pg) != first }, func() {
		second := f.c.activePrimary(pg)
		heal()
		f.leaveOnlyClients(second, 2*time.Second, 8*time.Second)
		f.operator.command(nil, "osd down", "id", idOf(second))
	})
	f.after(5*time.Second, 6*time.Second, heal)
}

// replaceActingSet partitions a primary and has it marked out. Once a new OSD has joined the acting set, the remaining
// old members crash and are marked out too.
func replaceActingSet(f *fault) {
	pg, acting := f.pickActing()
	if len(acting) == 0 {
		return
	}
	away := func(o *Node) {
		f.operator.command(nil, "osd down", "id", idOf(o))
		f.operator.command(nil, "osd out", "id", idOf(o))
		f.after(3*time.Second, 8*time.Second, func() { f.markIn(o) })
	}
	f.leaveOnlyClients(acting[0], 3*time.Second, 9*time.Second)
	away(acting[0])
	newcomer := func() bool {
		next := f.c.actingNodes(pg)
		return f.c.activePrimary(pg) != nil && slices.ContainsFunc(next, func(o *Node) bool { return !slices.Contains(acting, o) })
	}
	f.whenTrue(4*time.Second, newcomer, func() {
		for _, o := range acting[1:] {
			f.kill(o, 200*time.Millisecond, 4*time.Second)
			away(o)
		}
	})
}

// delayPrimary delays messages from a primary to its peers and has the primary marked down without notifying it, so
// that messages sent in one interval arrive in a later one.
func delayPrimary(f *fault) {
	pg, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	lag := randomDuration(f.rand, 300*time.Millisecond, 2500*time.Millisecond)
	back := f.chance(30)
	heal := f.c.w.inject(func() {
		eachLink(acting[:1], acting[1:], back, func(from, to *Node) { f.c.w.Delay(from, to, lag) })
	})
	f.after(lag/8, lag/2, func() {
		f.partitionBetween([]*Node{p}, f.c.mons, true, lag, 2*lag)
		f.operator.command(nil, "osd down", "id", idOf(p))
	})
	if f.chance(40) {
		f.after(lag/2, lag, func() {
			if now := f.c.actingNodes(pg); len(now) > 0 {
				f.operator.command(nil, "osd down", "id", idOf(now[0]))
			}
		})
	}
	f.after(2*lag, 3*lag, heal)
}

// wipeLastReplica gives an OSD an empty disk while the PG's other members are down and out. The PG is then left with
// only new members and the wiped OSD, none of which has any data.
func wipeLastReplica(f *fault) {
	c := f.c
	_, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	wiped := acting[f.rand.IntN(len(acting))]
	if !f.budget.mayFail(wiped) {
		return
	}
	id := slices.Index(c.osds, wiped)
	wiped.Crash(f.chance(50))
	f.operator.replaceDisk(id, func(start func()) { f.after(0, time.Second, start) })
	f.operator.alert()
	for _, o := range acting {
		if o != wiped {
			f.after(0, 500*time.Millisecond, func() {
				f.kill(o, 3*time.Second, 8*time.Second)
				f.operator.command(nil, "osd down", "id", idOf(o))
				f.operator.command(nil, "osd out", "id", idOf(o))
				f.after(4*time.Second, 9*time.Second, func() { f.markIn(o) })
			})
		}
	}
}
