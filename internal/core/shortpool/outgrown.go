package shortpool

import (
	"fmt"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// IgnoresHosts reports whether a pool's rule needs only different OSDs.
func IgnoresHosts(m *osdmap.Map, pool *osdmap.Pool) bool {
	return len(placement.NewConstraints(m, pool).Takes()) == 1 && domainOf(m.Crush(), pool.Rule) == "OSD"
}

// SeparateCommand returns a shell command that undoes SpreadCommand once the cluster has grown. It returns "" unless
// the pool's replicas can share a host although there are enough hosts for all of them.
func SeparateCommand(m *osdmap.Map, pool *osdmap.Pool) string {
	if pool.K > 0 || pool.Size < 2 || !IgnoresHosts(m, pool) {
		return ""
	}
	take := &placement.NewConstraints(m, pool).Takes()[0]
	root, isBucket := m.Crush().Bucket(take.Root)
	hosts, osds := countUsable(m, take)
	if !isBucket || hosts < int(pool.Size) || osds == hosts {
		return ""
	}
	use := "zeph pool set " + shell.Quote(pool.Name) + " rule "
	current, _ := m.Crush().Rule(pool.Rule)
	for _, rule := range m.Crush().Rules {
		changed := *pool
		changed.Rule = rule.ID
		takes := placement.NewConstraints(m, &changed).Takes()
		hasSameOSDs := len(takes) == 1 && takes[0].Root == take.Root && takes[0].Count >= int(pool.Size)
		if hasSameOSDs && rule.Type == current.Type && domainOf(m.Crush(), rule.ID) == "host" {
			return use + shell.Quote(rule.Name)
		}
	}
	name := "by-host"
	for n := 2; ; n++ {
		if _, exists := m.Crush().RuleNamed(name); !exists {
			return createRuleCommand(m, name, "host", root) + " && " + use + name
		}
		name = fmt.Sprint("by-host-", n)
	}
}

// countUsable counts the hosts that a rule can put data on, and their usable OSDs.
func countUsable(m *osdmap.Map, take *placement.Take) (hosts, osds int) {
	seen, parents := map[crush.ItemID]bool{}, m.Crush().Parents()
	for id := range m.OSDs() {
		if m.IsOut(id) || take.Weight(id) == 0 {
			continue
		}
		for _, parent := range parents[crush.ItemID(id)] {
			if b, ok := m.Crush().Bucket(parent); ok && !b.IsShadow() && m.Crush().TypeName(b.Type) == "host" {
				seen[parent] = true
				osds++
			}
		}
	}
	return len(seen), osds
}
