package clustercmd

import (
	"fmt"
	"slices"

	"zeph/internal/cli/render"
	"zeph/internal/core/shortpool"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// sharedHostText describes a pool whose rule ignores hosts, and what to do about it.
func sharedHostText(m *osdmap.Map, pool *osdmap.Pool) string {
	rule, _ := m.Crush().Rule(pool.Rule)
	next := "it needs enough hosts, and a rule that uses them"
	if command := shortpool.SeparateCommand(m, pool); command != "" {
		next = "to separate them: " + command
	}
	return render.OneLine(fmt.Sprintf("pool %s has the rule %s, which lets copies share a host; %s",
		pool.Name, rule.Name, next))
}

// blockingRuleAdvice names a rule that ignores hosts, if it keeps a PG from serving without the given OSDs even when
// the PG is clean. Otherwise it returns "".
func blockingRuleAdvice(m *osdmap.Map, blocked []status.PGRisk, stopping []osdmap.OSDID) string {
	mapper, err := placement.New(m)
	if err != nil {
		return ""
	}
	for _, risk := range blocked {
		pg, err := osdmap.ParsePGID(risk.PG)
		pool, exists := m.Pool(pg.Pool)
		if err != nil || !exists {
			continue
		}
		stopped := 0
		for _, id := range mapper.Map(new(placement.Scratch), &pool, pg).Up {
			if slices.Contains(stopping, id) {
				stopped++
			}
		}
		if stopped > 1 && int(pool.Size)-stopped < int(pool.MinSize) && shortpool.IgnoresHosts(m, &pool) {
			return sharedHostText(m, &pool)
		}
	}
	return ""
}
