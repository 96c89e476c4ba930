package mon

import (
	"fmt"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// shortPoolText describes what a pool lacks.
func shortPoolText(c *soft.ShortPool) string {
	text := fmt.Sprintf("its rule finds OSDs for only %d of its %d copies", c.Found, c.Pool.Size)
	if c.Found < int(c.Pool.MinSize) {
		text += fmt.Sprintf(", so it does not serve: min_size is %d", c.Pool.MinSize)
	}
	return text
}

// fewerCopies returns the command that lets the pool have as many copies as its rule finds OSDs for.
func fewerCopies(c *soft.ShortPool) string {
	return fmt.Sprintf("zeph pool set %s size %d", shellWord(c.Pool.Name), max(1, c.Found))
}

func checkTooFewDomains(v *soft.View) *status.Check {
	pools := v.Mappings.ShortPools()
	if len(pools) == 0 {
		return nil
	}
	first := &pools[0]
	c := &status.Check{
		Code: "POOL_TOO_FEW_PLACES", Severity: status.Warn,
		Summary: fmt.Sprintf("pool %s wants %d copies, and its rule finds OSDs for %d", first.Pool.Name, first.Pool.Size, first.Found),
		Why:     "its PGs lack copies even when all OSDs run: the usual rule puts each copy on another host",
		Next:    []string{"zeph osd tree", "add OSDs that the rule can choose, usually on another host", "or let the pool have fewer copies: " + fewerCopies(first)},
	}
	if len(pools) > 1 {
		c.Summary = fmt.Sprintf("%d pools want more copies than their rules find OSDs for", len(pools))
	}
	var d details
	for i := range pools {
		d.add("pool %s: %s", pools[i].Pool.Name, shortPoolText(&pools[i]))
	}
	c.Detail = d.list()
	return c
}

// PoolWarning returns what a pool lacks and what an operator can do, if it has too few failure domains; empty otherwise.
func PoolWarning(m *osdmap.Map, pool *osdmap.Pool) string {
	c, short := soft.FindShortPool(m, pool)
	if !short {
		return ""
	}
	return shortPoolText(&c) + "; " + fewerCopies(&c) + ", or add OSDs that its rule can choose: the usual rule needs a host for each copy"
}
