package sim

import (
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
)

// partition is a link fault that a step has injected, and that has not ended yet.
type partition struct {
	side  []string // the nodes that the step's `on` key selected and that have not been healed, sorted
	drops bool     // whether messages are blocked, rather than only delayed

	step      *scenario.Step
	way       string  // as in the step, except for hold
	near, far []*Node // the two sides

	breakLink func(near, far *Node)
	links     []brokenLink
}

type brokenLink struct {
	near, far *Node
	end       func()
}

// onlyDelays reports whether messages still arrive under a verb's link fault.
func onlyDelays(verb string) bool { return verb == "delay" || verb == "drop" }

// startPartition breaks the links between two sides, and returns a function that ends what is then left of that fault.
// nodes are the ones that the step has selected.
func (st *stepRun) startPartition(s *scenario.Step, nodes, near, far []*Node, breakLink func(near, far *Node)) func() {
	st.requireLinks(near, far)
	p := &partition{
		side: slices.Sorted(slices.Values(namesOf(nodes))), drops: !onlyDelays(s.Do),
		step: s, way: s.Way, near: slices.Clone(near), far: far, breakLink: breakLink,
	}
	if s.Do == "hold" {
		p.way, p.drops = "out", len(nodes) > 0 // a workload may have no clients
	}
	st.partitions = append(st.partitions, p)
	p.breakLinks(st.c.w, p.near, far)
	return func() { st.narrow(p, p.near) }
}

// breakLinks injects the fault into each link separately, so that each can be healed by itself.
func (p *partition) breakLinks(w *World, near, far []*Node) {
	eachPair(near, far, func(a, b *Node) {
		p.links = append(p.links, brokenLink{a, b, w.inject(func() { p.breakLink(a, b) })})
	})
}

// addOthers puts nodes on the far side, if that side is "others".
func (p *partition) addOthers(w *World, nodes []*Node) {
	if !p.step.IsFromOthers() || len(p.near) == 0 {
		return
	}
	joining := slices.DeleteFunc(slices.Clone(nodes), func(o *Node) bool {
		isOther := !strings.HasPrefix(o.name, "client.") || p.step.Selectors().Has(scenario.Zone) // see Layout.OtherSide
		return !isOther || slices.Contains(p.far, o)
	})
	p.far = slices.Concat(p.far, joining)
	p.breakLinks(w, p.near, joining)
}

// narrow takes some nodes of the near side out of it. The partition ends with the last one.
func (inj *injector) narrow(p *partition, healed []*Node) {
	isHealed := func(o *Node) bool { return slices.Contains(healed, o) }
	p.near = slices.DeleteFunc(slices.Clone(p.near), isHealed)
	p.side = slices.DeleteFunc(slices.Clone(p.side), func(name string) bool { return slices.Contains(namesOf(healed), name) })
	if len(p.near) == 0 {
		inj.partitions = slices.DeleteFunc(inj.partitions, func(o *partition) bool { return o == p })
	}
	p.addOthers(inj.c.w, healed)
	p.links = slices.DeleteFunc(p.links, func(l brokenLink) bool {
		if isHealed(l.near) {
			l.end()
		}
		return isHealed(l.near)
	})
}

// heal takes the nodes out of the side of each link fault that a step has injected, and ends the faults whose whole far
// side they include. That is the rule of fault.Concerning for real processes. Without an `on` key, it ends all link
// faults.
func (st *stepRun) heal(s *scenario.Step, nodes []*Node) (undo func()) {
	if len(s.Selectors()) == 0 {
		st.partitions = nil
		st.c.w.HealAll()
		return nil
	}
	named, _ := st.sidesOf(s, nodes)
	isUnnamed := func(o *Node) bool { return !slices.Contains(named, o) }
	hasEffect := false
	for _, p := range slices.Clone(st.partitions) {
		healed := slices.DeleteFunc(slices.Clone(p.near), isUnnamed)
		if namesFarSide := !p.step.IsFromOthers() && len(p.far) > 0 && !slices.ContainsFunc(p.far, isUnnamed); namesFarSide {
			healed = p.near
		}
		if len(healed) > 0 {
			st.narrow(p, healed)
			hasEffect = true
		}
	}
	if !hasEffect {
		st.noEffect("nothing is healed: no partition has " + s.Selectors().String() + " on its side")
	}
	return nil
}

// addOSDs adds OSDs, which count among the "others" of the partitions that are in effect.
func (st *stepRun) addOSDs(s *scenario.Step) {
	st.c.addOSDs(s)
	for _, p := range st.partitions {
		p.addOthers(st.c.w, st.c.osds[len(st.c.osds)-s.Count:])
	}
}
