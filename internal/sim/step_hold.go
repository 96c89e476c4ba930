package sim

import (
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
	"zeph/pkg/wire"
)

// holdLinks stalls the connections from one side to the other, as lost packets do: the messages stay in order, and a
// connection that is stalled for too long is reset.
func (st *stepRun) holdLinks(s *scenario.Step, nodes []*Node) (undo func()) {
	w := st.c.w
	near, far := st.sidesOf(s, nodes)
	return st.startPartition(s, nodes, near, far, func(a, b *Node) { w.Cut(a, b, wire.AllClasses) })
}

// releaseLinks ends the link faults of the earlier steps that had exactly these two sides.
func (st *stepRun) releaseLinks(s *scenario.Step, nodes []*Node) (undo func()) {
	near, far := st.sidesOf(s, nodes)
	on, from, isReleased := selectorsFor(near), selectorsFor(far), false
	for _, p := range slices.Clone(st.partitions) {
		if selectorsFor(p.near) == on && selectorsFor(p.far) == from {
			st.narrow(p, p.near)
			isReleased = true
		}
	}
	if !isReleased {
		st.noEffect("nothing is released: no step has blocked the messages from " + on + " to " + from)
	}
	return nil
}

// sidesOf returns the two sides of a hold or release step. For these steps, `clients` includes the client that
// executes put and get steps.
func (st *stepRun) sidesOf(s *scenario.Step, nodes []*Node) (near, far []*Node) {
	near, far = slices.Clone(nodes), st.c.nodesNamed(st.layout().OtherSide(s, namesOf(nodes)))
	if s.Selectors().Has(scenario.Clients) {
		near = append(near, st.operator.n)
	}
	if s.From.Has(scenario.Clients) {
		far = append(far, st.operator.n)
	}
	return near, far
}

// selectorsFor returns the selectors that name the nodes, in a fixed order. Clients can only be named all together.
func selectorsFor(nodes []*Node) string {
	names := namesOf(nodes)
	for i, name := range names {
		if strings.HasPrefix(name, "client.") {
			names[i] = string(scenario.Clients)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

// blocks reports whether the partition blocks the messages from one node to another.
func (p *partition) blocks(from, to *Node) bool {
	isOut := p.way != "in" && slices.Contains(p.near, from) && slices.Contains(p.far, to)
	isIn := p.way != "out" && slices.Contains(p.far, from) && slices.Contains(p.near, to)
	return !onlyDelays(p.step.Do) && (isOut || isIn)
}
