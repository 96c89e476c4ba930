package health

import (
	"slices"
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func TestBlockedPairAdvice(t *testing.T) {
	t.Parallel()
	const out, lower = "zeph osd out 3", "zeph pool set data min_size 1"
	for _, tt := range []struct {
		name, state string
		setup       func(*cluster)
		want        []string // the commands after the first one, which only inspects
	}{
		{"one is down", "undersized+peered", func(*cluster) {}, []string{out, lower}},
		{"no OSD can take its place", "undersized+peered", func(c *cluster) { c.Out(0, 1) }, []string{lower}},
		{"it may have the only copy of a write", "down", func(*cluster) {}, []string{"zeph osd replace 3 --yes --force"}},
	} {
		c := softtest.New()
		c.EditPool(func(p *osdmap.Pool) { p.Size = 2 })
		c.Edit(func(ch *osdmap.Change) {
			ch.Upmap[osdmap.PGID{Pool: 1}] = []osdmap.OSDID{2, 3}
			ch.Upmap[osdmap.PGID{Pool: 1, Seed: 1}] = []osdmap.OSDID{2, 3}
		})
		c.Down(3)
		c.PGs[0].State, c.PGs[1].State = tt.state, tt.state
		tt.setup(c)
		checks := new(Checker).Health(c.View(), nil, mayNameAll).Checks
		check := checks[slices.IndexFunc(checks, func(c status.Check) bool { return c.Code == "PG_AVAILABILITY" })]
		var got []string
		for _, command := range check.Commands[1:] {
			got = append(got, command.Text)
		}
		startsFirst := slices.ContainsFunc(check.Remedies, func(r status.Remedy) bool { return r.Kind == status.Revive && r.Step == 1 })
		if !slices.Equal(got, tt.want) || !startsFirst {
			t.Errorf("%s: got %q", tt.name, check.Next)
		}
	}
}
