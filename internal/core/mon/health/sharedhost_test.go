package health

import (
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// shareHost moves osd.1 to the host of osd.0, and makes the rule choose the primary in a take step of its own.
func shareHost(c *cluster) {
	take, emit := crush.Step{Op: crush.OpTake, Arg1: -1}, crush.Step{Op: crush.OpEmit}
	first, rest := crush.Step{Op: crush.OpChooseFirstn, Arg1: 1}, crush.Step{Op: crush.OpChooseFirstn}
	c.Edit(func(ch *osdmap.Change) {
		ch.Crush = c.Map.Crush()
		for _, edit := range []crushEdit{move(1, "h0"), steps(take, first, emit, take, rest, emit)} {
			var err error
			if ch.Crush, err = edit(ch.Crush); err != nil {
				panic(err)
			}
		}
	})
}

// TestSharedHosts maps both PGs of a pool with upmaps. Host h0 has osd.0 and osd.1, and h2 and h3 have one OSD each.
func TestSharedHosts(t *testing.T) {
	t.Parallel()
	take, emit := crush.Step{Op: crush.OpTake, Arg1: -1}, crush.Step{Op: crush.OpEmit}
	osds := func(n int32) crush.Step { return crush.Step{Op: crush.OpChooseFirstn, Arg1: n} }
	one, two := []crush.Step{take, osds(0), emit}, []crush.Step{take, osds(1), emit, take, osds(0), emit}
	type mappings [2][]osdmap.OSDID
	for _, tc := range []struct {
		name string
		rule []crush.Step
		pgs  mappings
		down []osdmap.OSDID
		want string
	}{
		{"one take step", one, mappings{{0, 1, 2}, {1, 0, 3}}, nil, ""},
		{"different hosts", two, mappings{{0, 2, 3}, {3, 2, 1}}, nil, ""},
		{"within one take step", two, mappings{{2, 0, 1}, {3, 1, 0}}, nil, ""},
		{"two of three", two, mappings{{0, 2, 3}, {1, 3, 0}}, nil, "pool data has several copies on one host in 1 PG"},
		{"both of two", two, mappings{{0, 1}, {1, 0}}, nil, "pool data has all copies on one host in 2 PGs"},
		{"one is down", two, mappings{{0, 1}, {2, 3}}, []osdmap.OSDID{1}, "pool data has all copies on one host in 1 PG"},
	} {
		c := softtest.New()
		editCrush(t, move(1, "h0"), steps(tc.rule...))(c)
		c.EditPool(func(p *osdmap.Pool) { p.Size = uint32(len(tc.pgs[0])) })
		c.Edit(func(ch *osdmap.Change) {
			for seed, osds := range tc.pgs {
				ch.Upmap[osdmap.PGID{Pool: 1, Seed: uint32(seed)}] = osds
			}
		})
		c.Down(tc.down...)
		got := ""
		if check := checkSharedHosts(c.View()); check != nil {
			got = check.Summary
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
		pool, _ := c.Map.Pool(1)
		if warning := sharedHostsWarning(c.Map, &pool); (warning == "") != (tc.want == "") {
			t.Errorf("%s: the warning is %q", tc.name, warning)
		}
	}
}
