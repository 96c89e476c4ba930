package sim

import (
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/scenario"
)

// describeSelected returns the nodes that a step acts on, as text for the story. It returns "" if the selectors of the
// step name the nodes themselves.
func describeSelected(s *scenario.Step, nodes []*Node) string {
	plain := []scenario.SelectorKind{scenario.OneOSD, scenario.OneMon, scenario.AllOSDs, scenario.AllMons, scenario.Clients, scenario.PG, scenario.AllPGs}
	if !slices.ContainsFunc(s.Selectors(), func(t scenario.Selector) bool { return !slices.Contains(plain, t.Kind) }) {
		return ""
	}
	var names []string
	for _, o := range nodes {
		names = append(names, o.name)
	}
	return ": " + strings.Join(names, ", ")
}

// selectNodes returns the nodes that any of the selectors names at the moment, each once.
func (st *striker) selectNodes(ts scenario.Selectors) []*Node {
	var all []*Node
	for _, t := range ts {
		for _, o := range st.nodesOf(t) {
			if !slices.Contains(all, o) {
				all = append(all, o)
			}
		}
	}
	return all
}

// nodesOf returns the nodes that one selector names at the moment.
func (st *striker) nodesOf(t scenario.Selector) []*Node {
	c := st.c
	var some []*Node
	switch t.Kind {
	case scenario.OneOSD:
		if t.N < len(c.osds) {
			some = c.osds[t.N : t.N+1]
		}
	case scenario.OneMon:
		for _, m := range c.mons {
			if m.name == "mon."+t.Name {
				some = append(some, m)
			}
		}
	case scenario.Host, scenario.Rack:
		for id, o := range c.osds {
			host := c.hostOf(id)
			if t.Kind == scenario.Rack {
				host %= max(1, c.cfg.Racks)
			}
			if host == t.N {
				some = append(some, o)
			}
		}
	case scenario.AllOSDs:
		some = c.osds
	case scenario.AllMons:
		some = c.mons
	case scenario.Leader:
		if l := c.log.Leader(); l != nil {
			some = append(some, l)
		}
	case scenario.AnyOSD:
		some = append(some, st.drawOSD())
	case scenario.Clients:
		for _, cl := range c.clients {
			some = append(some, cl.n)
		}
	case scenario.Primary, scenario.Replicas, scenario.Members:
		some = st.actingPart(t)
	}
	return some
}

// actingPart returns the acting OSDs of a placement group that a selector names, such as its primary.
func (st *striker) actingPart(t scenario.Selector) []*Node {
	id, ok := st.c.parsePG(t.Name)
	if !ok {
		return nil
	}
	acting := st.c.actingNodes(id)
	switch {
	case len(acting) == 0:
		return nil
	case t.Kind == scenario.Primary:
		return acting[:1]
	case t.Kind == scenario.Replicas:
		return acting[1:]
	}
	return acting[:min(t.N, len(acting))]
}

// allExcept returns all OSDs and monitors except some.
func (st *striker) allExcept(some ...*Node) []*Node {
	var all []*Node
	for _, o := range append(append([]*Node(nil), st.c.osds...), st.c.mons...) {
		if !slices.Contains(some, o) {
			all = append(all, o)
		}
	}
	return all
}

// osdIDs returns the ids of the OSDs among some nodes, for commands.
func (st *striker) osdIDs(nodes []*Node) []string {
	var all []string
	for id, o := range st.c.osds {
		if slices.Contains(nodes, o) {
			all = append(all, strconv.Itoa(id))
		}
	}
	return all
}
