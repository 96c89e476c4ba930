package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkSharedHosts finds pools whose CRUSH rule has several take steps that choose the same host, as a rule for SSD
// primaries does if the hosts have both kinds of disks.
func checkSharedHosts(v *softstate.View) *check {
	pools := v.Mappings.SharedHosts()
	if len(pools) == 0 {
		return nil
	}
	c := &check{
		Code: "POOL_SHARED_HOST", Severity: status.Warn, Summary: sharedHostsText(&pools[0]) + otherPools(len(pools)),
		Why: "the take steps of a rule choose hosts independently, so one failed host can block these PGs or lose their data",
		Next: []advice{
			run("zeph osd tree"),
			say("make each take step select different hosts, and apply the map").
				run("zeph crush set FILE"),
			say("or use a rule with one take step").
				run("zeph pool set %s rule RULE", shell.Quote(pools[0].Pool.Name)),
		},
	}
	var d details
	for i := range pools {
		s := &pools[i]
		c.Count += s.PGs
		d.add("%s; for example, rule %s maps pg %v to %s and %s", sharedHostsText(s), ruleName(v.Map, &s.Pool), s.PG,
			withHost(v, s.OSDs[0]), withHost(v, s.OSDs[1]))
	}
	c.Detail = d.list()
	return c
}

func sharedHostsText(s *softstate.SharedHosts) string {
	some, all := "several", ""
	switch {
	case s.AllOnOne == s.PGs:
		some = "all"
	case s.AllOnOne > 0:
		all = fmt.Sprintf(", and all of them in %d", s.AllOnOne)
	}
	return fmt.Sprintf("pool %s has %s %s on one host in %s%s", s.Pool.Name, some, replicasText(&s.Pool),
		units.CountText(s.PGs, "PG"), all)
}

// sharedHostsWarning returns a warning for the operator who gives a pool such a rule, or "" if there is no need.
func sharedHostsWarning(m *osdmap.Map, pool *osdmap.Pool) string {
	if !softstate.SharesHosts(m, pool) {
		return ""
	}
	return fmt.Sprintf("the take steps of rule %s put several %s of some PGs on one host (see zeph health detail)",
		ruleName(m, pool), replicasText(pool))
}

func replicasText(pool *osdmap.Pool) string {
	if pool.K > 0 {
		return "shards"
	}
	return "copies"
}
