package health

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// TestSwitchover moves pg 1.0 from osd.2 to osd.3, and checks whether its peering raises PG_AVAILABILITY.
func TestSwitchover(t *testing.T) {
	t.Parallel()
	move := func(c *cluster, to ...osdmap.OSDID) {
		c.Edit(func(ch *osdmap.Change) { ch.Upmap[osdmap.PGID{Pool: 1}] = to })
		c.PGs[0].State, c.PGs[0].Acting = "peering", to
	}
	const clean = "active+clean"
	for _, tc := range []struct {
		name, before string
		then         func(*cluster)
		raised       bool
	}{
		{"within the grace period", clean, func(c *cluster) { c.Pass(4999 * time.Millisecond) }, false},
		{"activating", "active+remapped+backfilling", func(c *cluster) { c.PGs[0].State = "activating" }, false},
		{"stuck", clean, func(c *cluster) { c.Pass(5 * time.Second) }, true},
		{"stuck across intervals", clean, func(c *cluster) {
			c.Pass(3 * time.Second)
			move(c, 3, 1, 0)
			c.Pass(2 * time.Second)
		}, true},
		{"served between two moves", clean, func(c *cluster) {
			c.PGs[0].State = clean
			c.Pass(3 * time.Second)
			move(c, 3, 1, 0)
			c.Pass(4 * time.Second)
		}, false},
		{"already degraded", "active+recovering+degraded", func(*cluster) {}, true},
		{"never active", "peering", func(*cluster) {}, true},
		{"incomplete", clean, func(c *cluster) { c.PGs[0].State = "incomplete" }, true},
		{"old member goes down", clean, func(c *cluster) { c.Down(2) }, true},
		{"old member restarts", clean, onLoopback, true},
		{"new member is reported", clean, func(c *cluster) { c.State.OSD(3).Reports = []*softstate.Report{{}} }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := softtest.New()
			c.PGs[0].State, c.PGs[0].Acting = tc.before, []osdmap.OSDID{0, 1, 2}
			c.Pass(time.Minute)
			move(c, 0, 1, 3)
			tc.then(c)
			checks := new(Checker).Health(c.View(), nil, mayNameAll).Checks
			raised := slices.ContainsFunc(checks, func(c status.Check) bool { return c.Code == "PG_AVAILABILITY" })
			if raised != tc.raised {
				t.Errorf("PG_AVAILABILITY raised: %v, want %v", raised, tc.raised)
			}
		})
	}
}
