// Package shortpool explains in a few words that a pool has more replicas or shards than the cluster has failure
// domains.
//
// The monitors describe this in terms of the CRUSH rule, which suits every rule but buries the usual case.
package shortpool

import (
	"fmt"
	"slices"

	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Shortage is a pool that needs one failure domain for each replica or shard, and has too few.
type Shortage status.Shortage

// Of returns a pool's shortage. It returns false if there is none, if the cluster has no OSDs yet, and if the cause is
// less simple, for example because OSDs are drained or the rule puts several replicas into each domain.
func Of(m *osdmap.Map, pool *osdmap.Pool) (Shortage, bool) {
	rule := placement.NewConstraints(m, pool)
	takes := rule.Takes()
	if len(takes) != 1 || takes[0].Count < int(pool.Size) {
		return Shortage{}, false
	}
	osds := 0
	for id := range m.OSDs() {
		if rule.Reaches(id) && takes[0].Weight(id) == 0 {
			return Shortage{}, false
		}
		osds++
	}
	root, isBucket := m.Crush().Bucket(takes[0].Root)
	isWholeRoot := isBucket && !root.IsShadow() && m.Crush().TypeName(root.Type) == "root"
	s := Shortage{
		Pool: pool.Name, Domain: domainOf(m.Crush(), pool.Rule), Needs: int(pool.Size), Has: rule.Capacity(m.Exists).Most,
		Erasure: pool.K > 0, Spread: SpreadCommand(m, pool),
	}
	return s, isWholeRoot && osds > 0 && s.Domain != "" && s.Has < s.Needs
}

// domainOf returns the failure domain of a rule whose only choice is one OSD from each such domain, and otherwise "".
func domainOf(m *crush.Map, id crush.RuleID) string {
	rule, _ := m.Rule(id)
	choices := slices.DeleteFunc(slices.Clone(rule.Steps), func(s crush.Step) bool { return !s.Op.IsChoose() })
	switch {
	case len(choices) != 1:
		return ""
	case choices[0].Arg2 == 0:
		return "OSD"
	case choices[0].Op.IsLeaf():
		return m.TypeName(crush.TypeID(choices[0].Arg2))
	}
	return ""
}

// String returns a text such as "pool archive needs 6 hosts, has 3".
func (s Shortage) String() string {
	return fmt.Sprintf("pool %s needs %s, has %d", s.Pool, units.CountText(s.Needs, s.Domain), s.Has)
}

// Advice returns the ways to end the shortage.
func (s Shortage) Advice() string {
	add := "add " + units.CountText(s.Needs-s.Has, s.Domain)
	switch {
	case s.Has == 0:
		return add
	case s.Has == 1 && s.Spread != "":
		return fmt.Sprintf("%s, or let replicas share a %s, on different OSDs: %s", add, s.Domain, s.Spread)
	case s.Has == 1 && !s.Erasure: // a size of 1 would turn replication off
		return add
	case !s.Erasure:
		return fmt.Sprintf("%s, or set the pool's size to %d", add, s.Has)
	case s.Has >= 3:
		m := min(2, s.Has-2)
		return fmt.Sprintf("%s, or replace the pool with one that fits, such as k=%d m=%d", add, s.Has-m, m)
	case s.Domain == "OSD":
		return add
	}
	return add + ", or replace the pool with one whose profile has crush-failure-domain=osd"
}
