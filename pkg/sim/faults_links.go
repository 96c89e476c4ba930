package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/wire"
)

// link makes the network flap for a while, like a failing cable (R12). It affects either the link between two OSDs or
// all links of one OSD.
func (st *striker) link() {
	a := []*Node{st.drawOSD()}
	b := []*Node{st.drawOtherOSD(a[0])}
	if st.chance(50) {
		b = st.allExcept(a[0])
	}
	both := st.chance(70)
	for at := time.Duration(0); at < 12*time.Second; {
		off, on := drawDuration(st.rand, 200*time.Millisecond, 3*time.Second), drawDuration(st.rand, 200*time.Millisecond, 3*time.Second)
		st.after(at, at, func() {
			if !st.faultsEnded {
				st.cutBetween(a, b, both, off, off)
			}
		})
		at += off + on
	}
}

// rollingPartition partitions several OSDs one after another and reconnects them in a different order (R13), so that an
// OSD loses contact with some peers while it can still reach others that are about to be partitioned.
func (st *striker) rollingPartition() {
	some, _ := st.splitOSDs()
	for _, o := range some {
		st.after(0, 2*time.Second, func() {
			if !st.faultsEnded {
				st.cutBetween([]*Node{o}, st.allExcept(o), true, 300*time.Millisecond, 5*time.Second)
			}
		})
	}
}

// mtuMismatch makes the links of an OSD or a monitor drop large packets for a while, like an MTU mismatch (R44).
func (st *striker) mtuMismatch() {
	var o *Node
	if o = st.drawOSD(); st.chance(20) {
		o = st.c.mons[st.rand.IntN(len(st.c.mons))]
	}
	others := slices.Concat(st.c.osds, st.c.mons)
	if st.chance(50) {
		others = append(others, st.c.clientNodes()...)
	}
	out, in := true, true
	if st.chance(40) {
		out = st.chance(50)
		in = !out
	}
	st.alterLinks(o, others, 500*time.Millisecond, 20*time.Second, func(w *World, other *Node) {
		if out {
			w.Shrink(o, other)
		}
		if in {
			w.Shrink(other, o)
		}
	})
}

// block simulates a firewall that drops traffic to one port of an OSD (R45), so that other OSDs, or clients, cannot
// send it messages of that class.
func (st *striker) block() {
	o, class, others := st.drawOSD(), pick(st.rand, wire.Data, wire.Data, wire.Control, wire.Bulk), st.c.osds
	if st.chance(40) {
		class, others = wire.Data, st.c.clientNodes()
	}
	st.alterLinks(o, others, 500*time.Millisecond, 20*time.Second, func(w *World, other *Node) { w.Cut(other, o, wire.Classes(0).With(class)) })
}

// alterLinks calls do to inject a fault into the link between o and each node in others, and heals the links after a
// random time between lo and hi.
func (st *striker) alterLinks(o *Node, others []*Node, lo, hi time.Duration, do func(w *World, other *Node)) {
	st.injectFor(lo, hi, func() { eachPair([]*Node{o}, others, func(_, other *Node) { do(st.c.w, other) }) })
}

// clientNodes returns the nodes of all clients.
func (c *Cluster) clientNodes() []*Node {
	var nodes []*Node
	for _, cl := range c.clients {
		nodes = append(nodes, cl.n)
	}
	return nodes
}

// garble truncates some of an OSD's outgoing messages (R40).
func (st *striker) garble() {
	from := st.drawOSD()
	share := 1 + st.rand.IntN(pick(st.rand, 2_000, 100_000))
	st.alterMessages(from, "garble", func(r *linkFaults) { r.garble = share })
}

// drawGarbled decides at random whether a message arrives truncated, in which case the receiver must close the
// connection. It panics if the truncated message still decodes.
func (s *session) drawGarbled(side int, m *message) bool {
	w := s.w
	share := w.linkFaults[s.process[side].n.index][s.process[1-side].n.index].garble
	if share == 0 || m.body == nil || !w.rand.Chance(share) {
		return false
	}
	whole := wire.AppendBody(nil, m.body)
	if len(whole) == 0 {
		return false
	}
	part := whole[:w.rand.IntN(len(whole))]
	if err := wire.ParseBody(part, m.typ.NewBody(m.kind.flags()), true); err == nil {
		panic(fmt.Sprintf("sim: %v %v: %d of %d bytes of %+v are understood", m.typ, kindNames[m.kind], len(part), len(whole), m.body))
	}
	return true
}
