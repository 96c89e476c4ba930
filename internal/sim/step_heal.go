package sim

import (
	"slices"

	"zeph/internal/sim/scenario"
)

// partition is a link fault that a step has injected, and that has not ended yet.
type partition struct {
	side  []string // the nodes that the step's `on` key selected, sorted
	drops bool     // whether messages are blocked, rather than only delayed
	end   func()

	verb, way string  // as in the step
	near, far []*Node // the two sides
}

// onlyDelays reports whether messages still arrive under a verb's link fault.
func onlyDelays(verb string) bool { return verb == "delay" || verb == "drop" }

// trackPartition records a step's link faults until they end, and returns a function that ends them.
func (inj *injector) trackPartition(s *scenario.Step, nodes, near, far []*Node, end func()) func() {
	p := &partition{side: slices.Sorted(slices.Values(namesOf(nodes))), drops: !onlyDelays(s.Do),
		verb: s.Do, way: s.Way, near: near, far: far}
	if s.Do == "hold" {
		p.way, p.drops = "out", len(nodes) > 0 // a workload may have no clients
	}
	p.end = func() {
		inj.partitions = slices.DeleteFunc(inj.partitions, func(o *partition) bool { return o == p })
		end()
	}
	inj.partitions = append(inj.partitions, p)
	return p.end
}

// heal ends the link faults of earlier steps that selected exactly these nodes. If the heal step selects no nodes (it
// has no `on` key), it ends all link faults.
func (st *stepper) heal(s *scenario.Step, nodes []*Node) (undo func()) {
	c := st.c
	if len(s.Selectors()) == 0 {
		st.partitions = nil
		c.w.HealAll()
		return nil
	}
	side, healed := slices.Sorted(slices.Values(namesOf(nodes))), false
	for _, p := range slices.Clone(st.partitions) {
		if slices.Equal(p.side, side) {
			p.end()
			healed = true
		}
	}
	if !healed {
		st.noEffect("nothing is healed: no partition has " + s.Selectors().String() + " as its side")
	}
	return nil
}
