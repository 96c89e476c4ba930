package sim

import "time"

// idOf returns an OSD's id as a command argument, such as "3".
func idOf(o *Node) string { return o.name[len("osd."):] }

// isolatePrimary partitions a primary from everything but clients and has it marked down. It may also restart the other
// members while the primary's lease is still valid.
func isolatePrimary(f *fault) {
	_, acting := f.pickActing()
	if len(acting) == 0 {
		return
	}
	p := acting[0]
	f.leaveOnlyClients(p, 500*time.Millisecond, 6*time.Second)
	f.operator.command(nil, "osd down", "id", idOf(p))
	if f.chance(50) {
		for _, o := range acting[1:] {
			f.after(0, 300*time.Millisecond, func() { f.kill(o, 30*time.Millisecond, 400*time.Millisecond) })
		}
	}
}

// leaveOnlyClients partitions a node from everything but clients, by either dropping its messages or refusing its
// connections.
func (f *fault) leaveOnlyClients(p *Node, lo, hi time.Duration) {
	others := f.c.allExcept(p)
	if f.chance(60) {
		f.partitionBetween([]*Node{p}, others, true, lo, hi)
		return
	}
	f.injectFor(lo, hi, func() { eachLink([]*Node{p}, others, true, f.c.w.Refuse) })
}

// delayLeaseAcks delays acknowledgements to a primary, then blocks its outgoing messages and has it marked down.
func delayLeaseAcks(f *fault) {
	_, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	lag := randomDuration(f.rand, 300*time.Millisecond, 2500*time.Millisecond)
	heal := f.c.w.inject(func() {
		eachPair(acting[1:], acting[:1], func(from, to *Node) { f.c.w.Delay(from, to, lag) })
	})
	f.after(lag/2, 2*lag, func() {
		duration := randomDuration(f.rand, time.Second, 5*time.Second)
		f.partitionBetween([]*Node{p}, f.c.allExcept(p), false, duration, duration)
		f.after(duration, duration, heal)
		// Keep the primary from receiving the map that marks it down.
		f.partitionBetween(f.c.mons, []*Node{p}, false, time.Second, 5*time.Second)
		f.operator.command(nil, "osd down", "id", idOf(p))
	})
}

// crashSuccessors partitions a primary, waits until the next interval is active, and kills that interval's members, so
// that an OSD new to the PG becomes primary.
func crashSuccessors(f *fault) {
	pg, acting := f.pickActing()
	if len(acting) == 0 {
		return
	}
	p := acting[0]
	f.leaveOnlyClients(p, 2*time.Second, 8*time.Second)
	f.operator.command(nil, "osd down", "id", idOf(p))
	f.whenTrue(3*time.Second, func() bool { return f.c.activePrimary(pg) != nil && f.c.activePrimary(pg) != p }, func() {
		for _, o := range acting[1:] {
			f.kill(o, time.Second, 6*time.Second)
			f.operator.command(nil, "osd down", "id", idOf(o))
		}
	})
}

// crashAfterActivation tests the handling of history.last_epoch_started. It restarts a PG's other members, so that the
// primary activates with a reduced acting set. Once the members of the next interval have learned of that activation,
// it crashes the primary and keeps it down for a long time.
func crashAfterActivation(f *fault) {
	pg, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	p := acting[0]
	for _, o := range acting[1:] {
		f.kill(o, 800*time.Millisecond, 3*time.Second)
		f.operator.command(nil, "osd down", "id", idOf(o))
	}
	f.whenTrue(5*time.Second, func() bool { return f.c.activePrimary(pg) == p }, func() {
		f.after(0, time.Second, func() { f.kill(p, 4*time.Second, 12*time.Second) })
	})
}
