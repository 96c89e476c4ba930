package sim

import (
	"time"

	"zeph/pkg/osdmap"
)

// idOf returns an OSD's id as a command argument, such as "3".
func idOf(o *Node) string { return o.name[len("osd."):] }

// isolate partitions a primary from everything but clients and has it marked down. It may also restart the other
// members while the primary's lease is still valid.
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

// leaveOnlyClients partitions a node from everything but clients, by either dropping its messages or refusing its
// connections.
func (st *striker) leaveOnlyClients(p *Node, lo, hi time.Duration) {
	others := st.allExcept(p)
	if st.chance(60) {
		st.cutBetween([]*Node{p}, others, true, lo, hi)
		return
	}
	st.injectFor(lo, hi, func() { eachLink([]*Node{p}, others, true, st.c.w.Refuse) })
}

// delayLeaseAcks delays acknowledgements to a primary, then blocks its outgoing messages and has it marked down.
func (st *striker) delayLeaseAcks() {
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
		// Keep the primary from receiving the map that marks it down.
		st.cutBetween(st.c.mons, []*Node{p}, false, time.Second, 5*time.Second)
		st.c.operator.command(nil, "osd down", "id", idOf(p))
	})
}

// crashSuccessors partitions a primary, waits until the next interval is active, and kills that interval's members, so
// that an OSD new to the PG becomes primary.
func (st *striker) crashSuccessors() {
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

// crashAfterActivation tests the handling of history.last_epoch_started. It restarts a PG's other members, so that the
// primary activates with a reduced acting set. Once the members of the next interval have learned of that activation,
// it crashes the primary and keeps it down for a long time.
func (st *striker) crashAfterActivation() {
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

// activePrimary returns a PG's primary according to the newest map, or nil if the PG is not active on that OSD.
func (st *striker) activePrimary(id osdmap.PGID) *Node {
	mapping := st.c.mapping(id)
	if c := st.c.osdCore(mapping.ActingPrimary); c != nil {
		if state, ok := c.PGState(id); ok && isActive(state) {
			return st.c.osds[mapping.ActingPrimary]
		}
	}
	return nil
}

// whenTrue calls do as soon as the condition holds. It gives up once the timeout given by patience has expired.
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

// drawActing picks a random PG and returns it with its acting set, primary first.
func (st *striker) drawActing() (pg osdmap.PGID, acting []*Node) {
	pg = st.drawPG()
	return pg, st.c.actingNodes(pg)
}
