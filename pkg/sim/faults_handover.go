package sim

import (
	"slices"
	"time"
)

// isolatePair partitions a primary and one of its replicas from the rest of the cluster and has both marked down. The
// pair can still complete writes, but the other OSDs no longer see its lease renewals.
func (st *striker) isolatePair() {
	_, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	in := []*Node{acting[0], acting[1+st.rand.IntN(len(acting)-1)]}
	st.cutBetween(in, st.allExcept(in...), true, time.Second, 8*time.Second)
	for _, o := range in {
		st.c.operator.command(nil, "osd down", "id", idOf(o))
	}
}

// alternatePrimaries partitions a primary from the cluster. Once a second primary is active, it partitions the second
// primary and reconnects the first. The first OSD thus takes over from a primary to which it never granted a lease.
func (st *striker) alternatePrimaries() {
	pg, acting := st.drawActing()
	if len(acting) == 0 {
		return
	}
	first := acting[0]
	heal := st.c.w.inject(func() { eachLink([]*Node{first}, st.allExcept(first), true, st.c.w.partition) })
	st.c.operator.command(nil, "osd down", "id", idOf(first))
	st.whenTrue(4*time.Second, func() bool { return st.activePrimary(pg) != nil && st.activePrimary(pg) != first }, func() {
		second := st.activePrimary(pg)
		heal()
		st.leaveOnlyClients(second, 2*time.Second, 8*time.Second)
		st.c.operator.command(nil, "osd down", "id", idOf(second))
	})
	st.after(5*time.Second, 6*time.Second, heal)
}

// replaceActingSet partitions a primary and has it marked out. Once a new OSD has joined the acting set, the remaining
// old members crash and are marked out too.
func (st *striker) replaceActingSet() {
	pg, acting := st.drawActing()
	if len(acting) == 0 {
		return
	}
	away := func(o *Node) {
		st.c.operator.command(nil, "osd down", "id", idOf(o))
		st.c.operator.command(nil, "osd out", "id", idOf(o))
		st.after(3*time.Second, 8*time.Second, func() { st.c.operator.command(nil, "osd in", "id", idOf(o)) })
	}
	st.leaveOnlyClients(acting[0], 3*time.Second, 9*time.Second)
	away(acting[0])
	newcomer := func() bool {
		next := st.c.actingNodes(pg)
		return st.activePrimary(pg) != nil && slices.ContainsFunc(next, func(o *Node) bool { return !slices.Contains(acting, o) })
	}
	st.whenTrue(4*time.Second, newcomer, func() {
		for _, o := range acting[1:] {
			st.kill(o, 200*time.Millisecond, 4*time.Second)
			away(o)
		}
	})
}

// delayPrimary delays messages from a primary to its peers and has the primary marked down without notifying it, so
// that messages sent in one interval arrive in a later one.
func (st *striker) delayPrimary() {
	pg, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	lag := drawDuration(st.rand, 300*time.Millisecond, 2500*time.Millisecond)
	back := st.chance(30)
	heal := st.c.w.inject(func() {
		eachLink(acting[:1], acting[1:], back, func(from, to *Node) { st.c.w.Delay(from, to, lag) })
	})
	st.after(lag/8, lag/2, func() {
		st.cutBetween([]*Node{p}, st.c.mons, true, lag, 2*lag)
		st.c.operator.command(nil, "osd down", "id", idOf(p))
	})
	if st.chance(40) {
		st.after(lag/2, lag, func() {
			if now := st.c.actingNodes(pg); len(now) > 0 {
				st.c.operator.command(nil, "osd down", "id", idOf(now[0]))
			}
		})
	}
	st.after(2*lag, 3*lag, heal)
}

// wipeLastReplica gives an OSD an empty disk while the PG's other members are down and out. The PG is then left with
// only new members and the wiped OSD, none of which has any data.
func (st *striker) wipeLastReplica() {
	c := st.c
	_, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	bereft := acting[st.rand.IntN(len(acting))]
	if !c.mayFail(bereft) {
		return
	}
	id := slices.Index(c.osds, bereft)
	bereft.Crash(st.chance(50))
	c.replaceDisk(id, func(start func()) { st.after(0, time.Second, start) })
	c.callOperator()
	for _, o := range acting {
		if o != bereft {
			st.after(0, 500*time.Millisecond, func() {
				st.kill(o, 3*time.Second, 8*time.Second)
				c.operator.command(nil, "osd down", "id", idOf(o))
				c.operator.command(nil, "osd out", "id", idOf(o))
				st.after(4*time.Second, 9*time.Second, func() { c.operator.command(nil, "osd in", "id", idOf(o)) })
			})
		}
	}
}
