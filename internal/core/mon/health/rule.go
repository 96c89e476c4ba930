package health

import (
	"fmt"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/shortpool"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The two checks in this file together report every PG whose mapping violates its pool's CRUSH rule. Neither relies on
// PG states, because a pg_temp can keep such a PG active+clean on its previous OSDs.

// ruleName returns the name of a pool's rule.
func ruleName(m *osdmap.Map, pool *osdmap.Pool) string {
	if rule, ok := m.Crush().Rule(pool.Rule); ok {
		return rule.Name
	}
	return fmt.Sprint(pool.Rule)
}

// sizeText returns a pool's size with its unit, such as "3 copies" or "6 shards".
func sizeText(pool *osdmap.Pool) string {
	if pool.K > 0 {
		return units.CountText(int(pool.Size), "shard")
	}
	return status.CopiesText(uint64(pool.Size))
}

// shortPoolText describes a pool's shortage of OSDs.
func shortPoolText(m *osdmap.Map, c *softstate.ShortPool) string {
	text := fmt.Sprintf("rule %s finds OSDs for only %d of its %s: %s", ruleName(m, &c.Pool), c.Found, sizeText(&c.Pool), c.Cause)
	if c.Found < int(c.Pool.MinSize) {
		text += fmt.Sprintf("; a PG needs %d to serve clients (min_size)", c.Pool.MinSize)
	}
	return text
}

// fewerCopies returns the command that reduces the pool's size to the number of OSDs that its CRUSH rule can find.
func fewerCopies(c *softstate.ShortPool) string {
	return fmt.Sprintf("zeph pool set %s size %d", shellWord(c.Pool.Name), max(1, c.Found))
}

// shortPoolAdvice returns the ways to fix a pool's shortage of OSDs.
func shortPoolAdvice(m *osdmap.Map, c *softstate.ShortPool) []advice {
	next := []advice{say("add OSDs that the rule can choose")}
	if drained := softstate.Drained(m, &c.Pool); len(drained) > 0 {
		next = append(next, say("or give a drained OSD a weight").run("zeph crush weight %v WEIGHT", drained[0]))
	}
	if spread := shortpool.SpreadCommand(m, &c.Pool); spread != "" {
		next = append(next, say("or let replicas share a failure domain, on different OSDs").run("%s", spread))
	} else {
		next = append(next, say("or use another rule").run("zeph pool set %s rule RULE", shellWord(c.Pool.Name)))
	}
	switch {
	case c.Pool.K > 0:
		next = append(next, say("or create the pool from a profile with fewer shards or a smaller crush-failure-domain"))
	case c.Found > 1: // a size of 1 would turn replication off
		next = append(next, say("or reduce the pool's size").run("%s", fewerCopies(c)))
	}
	return next
}

// checkTooFewDomains finds pools whose CRUSH rule has too few failure domains to place all replicas, even counting OSDs
// that are out.
func checkTooFewDomains(v *softstate.View) *check {
	pools := v.Mappings.ShortPools()
	if len(pools) == 0 {
		return nil
	}
	first := &pools[0]
	c := &check{
		Code: "POOL_TOO_FEW_PLACES", Severity: status.Warn,
		Summary: fmt.Sprintf("pool %s needs %s, but rule %s finds OSDs for only %d: %s", first.Pool.Name,
			sizeText(&first.Pool), ruleName(v.Map, &first.Pool), first.Found, first.Cause) + otherPools(len(pools)),
		Why: "even when all OSDs are up and in, its PGs are undersized or stay on OSDs that the rule no longer chooses",
		Next: slices.Concat([]advice{run("zeph osd tree")}, outsiderAdvice(v.Map, &first.Pool),
			shortPoolAdvice(v.Map, first), namesakeAdvice(v)),
	}
	if short, ok := shortpool.Of(v.Map, &first.Pool); ok {
		c.Shortage = (*status.Shortage)(&short)
	}
	var d details
	for i := range pools {
		d.add("pool %s: %s", pools[i].Pool.Name, shortPoolText(v.Map, &pools[i]))
	}
	c.Detail = d.list()
	return c
}

// otherPools returns the suffix for a summary that describes only the first of n pools.
func otherPools(n int) string {
	if n == 1 {
		return ""
	}
	return fmt.Sprintf(" (and %s)", units.CountText(n-1, "more pool"))
}

// PoolWarning describes the problem and the remedy if a pool has too few failure domains, or replicas that share a
// host. Otherwise it returns "".
func PoolWarning(m *osdmap.Map, pool *osdmap.Pool) string {
	c, short := softstate.FindShortPool(m, pool)
	if !short {
		return sharedHostsWarning(m, pool)
	}
	steps := shortPoolAdvice(m, &c)
	return fmt.Sprintf("%s; %s, %s", shortPoolText(m, &c), steps[0].text, steps[len(steps)-1].text)
}

// checkUnmapped finds PGs that are not mapped as their CRUSH rule requires, although the hierarchy has enough failure
// domains. (Ceph merely shows these PGs as remapped or undersized indefinitely.)
func checkUnmapped(v *softstate.View) *check {
	misfits := v.Mappings.Misfits()
	if len(misfits) == 0 {
		return nil
	}
	first := &misfits[0]
	c := &check{
		Code: "PG_NO_PLACE", Severity: status.Warn, Summary: misfitText(v, first) + otherPools(len(misfits)),
		Why:  "these PGs are undersized, or keep replicas where the rule does not want them; such a replica is not replaced if its OSD stops",
		Next: []advice{run("zeph osd tree")},
	}
	var d details
	for i := range misfits {
		f := &misfits[i]
		c.Count += len(f.PGs)
		at, _ := v.Mappings.Table.PG(f.PGs[0])
		d.add("%s; for example, pg %v has up %v, acting %v", misfitText(v, f), f.PGs[0], status.IDs(at.Up), status.IDs(at.Acting))
		steps := []advice{misfitAdvice(v, f)}
		if f.Remedy == softstate.MoveItems {
			steps = outsiderAdvice(v.Map, &f.Pool)
		}
		for _, next := range steps {
			if !slices.ContainsFunc(c.Next, next.isSame) && len(c.Next) <= maxDetails {
				c.Next = append(c.Next, next)
			}
		}
	}
	c.Detail, c.Next = d.list(), append(c.Next, say("or add OSDs that the rule can choose"))
	return c
}

func misfitText(v *softstate.View, f *softstate.Misfit) string {
	return fmt.Sprintf("rule %s is not satisfied in %s of pool %s: %s", ruleName(v.Map, &f.Pool), units.CountText(len(f.PGs), "PG"), f.Pool.Name, f.Cause)
}

func misfitAdvice(v *softstate.View, f *softstate.Misfit) advice {
	switch f.Remedy {
	case softstate.MarkIn:
		return say("mark the OSDs that are out back in, and start any that are down").
			run("zeph osd in %s", idList(f.OSDs[:min(len(f.OSDs), maxDetails)]))
	case softstate.RemoveUpmap:
		return say("remove the upmap").run("zeph osd upmap %v --rm", f.PGs[0])
	case softstate.MoreTries:
		return triesAdvice(v.Map.Crush())
	}
	return say("change the hierarchy, or use another rule").run("zeph pool set %s rule RULE", shellWord(f.Pool.Name))
}

// outsiderAdvice returns a step for each host that a pool's rule cannot use, because it is in no failure domain.
func outsiderAdvice(m *osdmap.Map, pool *osdmap.Pool) (next []advice) {
	outsiders := shortpool.Outsiders(m, pool)
	for _, o := range outsiders[:min(len(outsiders), maxDetails)] {
		next = append(next, say("put %s into its %s", o.Name, o.Domain).run("%s", o.Command()))
	}
	return next
}

// triesAdvice suggests a number of tries that is well above what any rule has, unless that would be too expensive.
func triesAdvice(m *crush.Map) advice {
	most := m.Tunables.TotalTries
	for _, rule := range m.Rules {
		for _, step := range rule.Steps {
			if step.Op == crush.OpSetChooseTries {
				most = max(most, int(step.Arg1))
			}
		}
	}
	for _, tries := range []int{500, 2000, 10_000} {
		if tries >= 2*most {
			return say("give CRUSH more tries").run("zeph crush tries %d", tries)
		}
	}
	return say("even out the weights of the failure domains")
}

// ruleCheckOf returns the code of the health check that flags a PG's mapping as violating its CRUSH rule, or "" if the
// mapping satisfies the rule.
func ruleCheckOf(v *softstate.View, pg osdmap.PGID) string {
	if v.Mappings.HasTooFewDomains(pg.Pool) {
		return "POOL_TOO_FEW_PLACES"
	}
	for _, f := range v.Mappings.Misfits() {
		if _, found := slices.BinarySearchFunc(f.PGs, pg, osdmap.PGID.Compare); found {
			return "PG_NO_PLACE"
		}
	}
	return ""
}
