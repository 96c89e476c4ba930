package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/wire"
)

// flapLink makes the network flap for a while, like a failing cable. It affects either the link between two OSDs
// or all links of one OSD.
func flapLink(f *fault) {
	a := []*Node{f.pickOSD()}
	b := []*Node{f.pickOtherOSD(a[0])}
	if f.chance(50) {
		b = f.c.allExcept(a[0])
	}
	both := f.chance(70)
	for at := time.Duration(0); at < 12*time.Second; {
		off, on := randomDuration(f.rand, 200*time.Millisecond, 3*time.Second), randomDuration(f.rand, 200*time.Millisecond, 3*time.Second)
		f.afterUnlessEnded(at, at, func() { f.partitionBetween(a, b, both, off, off) })
		at += off + on
	}
}

// rollingPartition partitions several OSDs one after another and reconnects them in a different order, so that an
// OSD loses contact with some peers while it can still reach others that are about to be partitioned.
func rollingPartition(f *fault) {
	some, _ := f.splitOSDs()
	for _, o := range some {
		f.afterUnlessEnded(0, 2*time.Second, func() {
			f.partitionBetween([]*Node{o}, f.c.allExcept(o), true, 300*time.Millisecond, 5*time.Second)
		})
	}
}

// mtuMismatch makes the links of an OSD or a monitor drop large packets for a while, like an MTU mismatch.
func mtuMismatch(f *fault) {
	var o *Node
	o = f.pickOSD()
	if f.chance(20) {
		o = f.c.mons[f.rand.IntN(len(f.c.mons))]
	}
	others := slices.Concat(f.c.osds, f.c.mons)
	if f.chance(50) {
		others = append(others, f.clients.nodes()...)
	}
	out, in := true, true
	if f.chance(40) {
		out = f.chance(50)
		in = !out
	}
	f.alterLinks(o, others, 500*time.Millisecond, 20*time.Second, func(w *World, other *Node) {
		if out {
			w.Shrink(o, other)
		}
		if in {
			w.Shrink(other, o)
		}
	})
}

// blockPort simulates a firewall that drops traffic to one port of an OSD, so that other OSDs, or clients, cannot
// send it messages of that class.
func blockPort(f *fault) {
	o, class, others := f.pickOSD(), pick(f.rand, wire.Data, wire.Data, wire.Control, wire.Bulk), f.c.osds
	if f.chance(40) {
		class, others = wire.Data, f.clients.nodes()
	}
	f.alterLinks(o, others, 500*time.Millisecond, 20*time.Second, func(w *World, other *Node) { w.Cut(other, o, wire.Classes(0).With(class)) })
}

// alterLinks calls do to inject a fault into the link between o and each node in others, and heals the links after a
// random time between lo and hi.
func (f *fault) alterLinks(o *Node, others []*Node, lo, hi time.Duration, do func(w *World, other *Node)) {
	f.injectFor(lo, hi, func() { eachPair([]*Node{o}, others, func(_, other *Node) { do(f.c.w, other) }) })
}

// truncateMessages truncates some of an OSD's outgoing messages.
func truncateMessages(f *fault) {
	from := f.pickOSD()
	share := 1 + f.rand.IntN(pick(f.rand, 2_000, 100_000))
	f.alterMessages(from, "garble", func(r *linkFaults) { r.truncate = share })
}

// rollTruncated decides at random whether a message arrives truncated, in which case the receiver must close the
// connection. It panics if the truncated message still decodes.
func (s *session) rollTruncated(side int, m *message) bool {
	w := s.w
	share := w.linkFaults[s.process[side].n.index][s.process[1-side].n.index].truncate
	if share == 0 || m.body == nil || !w.random().Chance(share) {
		return false
	}
	whole := wire.AppendBody(nil, m.body)
	if len(whole) == 0 {
		return false
	}
	part := whole[:w.random().IntN(len(whole))]
	if err := wire.ParseBody(part, m.typ.NewBody(m.kind.flags()), true); err == nil {
		panic(fmt.Sprintf("sim: %v %v: %d of %d bytes of %+v are understood", m.typ, kindNames[m.kind], len(part), len(whole), m.body))
	}
	return true
}
