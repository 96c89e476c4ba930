package sim

import (
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
)

// describeSelected lists the nodes that a step acts on, for the run's narrative. It returns "" if the step's selectors
// already name the nodes explicitly.
func describeSelected(s *scenario.Step, nodes []*Node) string {
	plain := []scenario.SelectorKind{scenario.OneOSD, scenario.OneMon, scenario.AllOSDs, scenario.AllMons, scenario.Clients, scenario.PG, scenario.AllPGs}
	isIndirect := func(t scenario.Selector) bool { return !slices.Contains(plain, t.Kind) }
	// An add step only names the host for the new OSDs, so do not list that host's existing OSDs.
	if s.Do == "add" || !slices.ContainsFunc(s.Selectors(), isIndirect) {
		return ""
	}
	return ": " + strings.Join(namesOf(nodes), ", ")
}

// layout returns the current cluster layout, for resolving selectors.
func (f *fault) layout() *scenario.Layout {
	c := f.c
	l := &scenario.Layout{Mons: namesOf(c.mons), Clients: namesOf(f.clients.nodes()), FirstPool: c.pools[0].Name, Rand: f.rand}
	for id, o := range c.osds {
		if !c.isAbsent(id) {
			l.OSDs = append(l.OSDs, scenario.OSD{Name: o.name, Location: c.location(id)})
		}
	}
	for _, nodes := range c.nodesByZone() {
		l.Zones = append(l.Zones, namesOf(nodes))
	}
	if leader := c.log.Leader(); leader != nil {
		l.Leader = leader.name
	}
	for _, id := range c.allPGs() {
		l.PGs = append(l.PGs, c.pgName(id))
	}
	l.Acting = func(pg string) []string {
		if id, ok := c.parsePG(pg); ok {
			return namesOf(c.actingNodes(id))
		}
		return nil
	}
	return l
}

// nodesNamed looks up daemons and clients by name, skipping OSDs that have not been added yet.
func (c *Cluster) nodesNamed(names []string) []*Node {
	all := c.w.nodes
	var some []*Node
	for _, name := range names {
		if i := slices.IndexFunc(all, func(o *Node) bool { return o.name == name }); i >= 0 {
			some = append(some, all[i])
		}
	}
	return some
}

func namesOf(nodes []*Node) []string {
	var names []string
	for _, o := range nodes {
		names = append(names, o.name)
	}
	return names
}
