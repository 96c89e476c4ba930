package sim

import (
	"time"

	"zeph/pkg/osdmap"
)

// idOf returns the id of an OSD as an argument of commands, such as 3.
func idOf(o *Node) string { return o.name[len("osd."):] }

// isolate cuts a primary off from all except clients, and has it marked down. It may also restart the other members
// while the primary's lease runs.
func (st *striker) isolate() {
	_, acting := st.drawActing()
	if len(acting) == 0 {
		return
	}
	p := acting[0]
	st.leaveOnlyClients(p, 500*time.Millisecond, 6*time.Second)
	st.c.operator.command(nil, "osd down", "id", idOf(p))
	if st.chance(50) {
		for _, o := range acting[1:] {
			st.after(0, 300*time.Millisecond, func() { st.kill(o, 30*time.Millisecond, 400*time.Millisecond) })
		}
	}
}

// leaveOnlyClients cuts a node off from all except clients. Its messages get lost, or its connections are refused.
func (st *striker) leaveOnlyClients(p *Node, lo, hi time.Duration) {
	others := st.allExcept(p)
	if st.chance(60) {
		st.cutBetween([]*Node{p}, others, true, lo, hi)
		return
	}
	st.injectFor(lo, hi, func() { eachLink([]*Node{p}, others, true, st.c.w.Refuse) })
}

// acklag delays acknowledgements to a primary, then cuts its own messages off, and has it marked down.
func (st *striker) acklag() {
	_, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	lag := drawDuration(st.rand, 300*time.Millisecond, 2500*time.Millisecond)
	heal := st.c.w.inject(func() {
		eachPair(acting[1:], acting[:1], func(from, to *Node) { st.c.w.Delay(from, to, lag) })
	})
	st.after(lag/2, 2*lag, func() {
		cutFor := drawDuration(st.rand, time.Second, 5*time.Second)
		st.cutBetween([]*Node{p}, st.allExcept(p), false, cutFor, cutFor)
		st.after(cutFor, cutFor, heal)
		st.cutBetween(st.c.mons, []*Node{p}, false, time.Second, 5*time.Second) // so it does not receive the map that marks it down
		st.c.operator.command(nil, "osd down", "id", idOf(p))
	})
}

// rotate cuts a primary off, waits until the next interval is active, and kills the members of that interval. So a
// newcomer becomes the primary.
func (st *striker) rotate() {
	pg, acting := st.drawActing()
	if len(acting) == 0 {
		return
	}
	p := acting[0]
	st.leaveOnlyClients(p, 2*time.Second, 8*time.Second)
	st.c.operator.command(nil, "osd down", "id", idOf(p))
	st.whenTrue(3*time.Second, func() bool { return st.activePrimary(pg) != nil && st.activePrimary(pg) != p }, func() {
		for _, o := range acting[1:] {
			st.kill(o, time.Second, 6*time.Second)
			st.c.operator.command(nil, "osd down", "id", idOf(o))
		}
	})
}

// hles restarts the other members, so that a primary activates with few. Then it takes the primary down for a long
// time, after the next members have learned of that interval.
func (st *striker) hles() {
	pg, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	for _, o := range acting[1:] {
		st.kill(o, 800*time.Millisecond, 3*time.Second)
		st.c.operator.command(nil, "osd down", "id", idOf(o))
	}
	st.whenTrue(5*time.Second, func() bool { return st.activePrimary(pg) == p }, func() {
		st.after(0, time.Second, func() { st.kill(p, 4*time.Second, 12*time.Second) })
	})
}

// activePrimary returns the primary of a PG if it is active in the newest map, or nil.
func (st *striker) activePrimary(id osdmap.PGID) *Node {
	mapping := st.c.mapping(id)
	if c := st.c.osdCore(mapping.ActingPrimary); c != nil {
		if state, ok := c.PGState(id); ok && isActive(state) {
			return st.c.osds[mapping.ActingPrimary]
		}
	}
	return nil
}

// whenTrue calls do as soon as a condition holds, unless that takes longer than patience.
func (st *striker) whenTrue(patience time.Duration, condition func() bool, do func()) {
	end := st.c.w.now + patience
	var look func()
	look = func() {
		switch {
		case st.faultsEnded || st.c.w.now > end:
		case condition():
			st.recording(do)
		default:
			st.c.w.After(10*time.Millisecond, look)
		}
	}
	look()
}

// drawActing draws a PG, and returns it with its acting OSDs, the primary first.
func (st *striker) drawActing() (pg osdmap.PGID, acting []*Node) {
	pg = st.drawPG()
	return pg, st.c.actingNodes(pg)
}
