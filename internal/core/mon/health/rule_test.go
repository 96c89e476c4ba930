package health

import (
	"strings"
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// editCrush returns a setup that changes the CRUSH map, and removes the upmaps as the monitors would.
func editCrush(t *testing.T, edits ...func(*crush.Map) (*crush.Map, error)) func(*cluster) {
	return func(c *cluster) {
		c.Edit(func(ch *osdmap.Change) {
			ch.Crush = c.Map.Crush()
			for _, edit := range edits {
				var err error
				if ch.Crush, err = edit(ch.Crush); err != nil {
					t.Fatal(err)
				}
			}
			for pg := range c.Map.AllUpmaps() {
				ch.Upmap[pg] = nil
			}
		})
	}
}

type crushEdit = func(*crush.Map) (*crush.Map, error)

func weigh(id crush.ItemID, w crush.Weight) crushEdit {
	return func(m *crush.Map) (*crush.Map, error) { return m.Reweight(id, w) }
}

func move(id crush.ItemID, host string) crushEdit {
	return func(m *crush.Map) (*crush.Map, error) { return m.Move(id, crush.Location{{Type: "host", Name: host}}) }
}

func ssd(id crush.ItemID) crushEdit {
	return func(m *crush.Map) (*crush.Map, error) { return m.SetClass(id, "ssd") }
}

// steps replaces the steps of the rule. A take step without an argument takes the root's SSDs.
func steps(list ...crush.Step) crushEdit {
	return func(m *crush.Map) (*crush.Map, error) {
		for i := range m.Buckets {
			if b := &m.Buckets[i]; b.IsShadow() && b.ShadowOf == -1 && list[0].Arg1 == 0 {
				list[0].Arg1 = int32(b.ID)
			}
		}
		next, rule := *m, m.Rules[0]
		rule.Steps = list
		next.Rules = []crush.Rule{rule}
		return &next, nil
	}
}

// TestRuleIsReported makes a CRUSH rule unsatisfiable in many ways, and checks that health reports it even though all
// PGs stay active+clean, as they do while a pg_temp keeps them on their old OSDs.
func TestRuleIsReported(t *testing.T) {
	t.Parallel()
	const host, root = 1, 2
	take, emit := crush.Step{Op: crush.OpTake, Arg1: -1}, crush.Step{Op: crush.OpEmit}
	leaves := func(n, kind int32) crush.Step { return crush.Step{Op: crush.OpChooseleafFirstn, Arg1: n, Arg2: kind} }
	choose := func(n, kind int32) crush.Step { return crush.Step{Op: crush.OpChooseFirstn, Arg1: n, Arg2: kind} }
	upmap := func(osds ...osdmap.OSDID) func(*cluster) {
		return func(c *cluster) { c.Edit(func(ch *osdmap.Change) { ch.Upmap[osdmap.PGID{Pool: 1}] = osds }) }
	}
	const short, misfit = "POOL_TOO_FEW_PLACES", "PG_NO_PLACE"
	for _, tc := range []struct {
		name        string
		setup       func(*cluster)
		code, cause string // empty if the rule is satisfied
	}{
		{"one drained", editCrush(t, weigh(3, 0)), "", ""},
		{"two drained", editCrush(t, weigh(2, 0), weigh(3, 0)), short, "root default has 2 usable hosts, and osd.2, osd.3 are drained to CRUSH weight 0"},
		{"hosts merged", editCrush(t, move(2, "h0"), move(3, "h1")), short, "root default has 2 usable hosts"},
		{"class", editCrush(t, ssd(0), steps(crush.Step{Op: crush.OpTake}, leaves(0, host), emit)), short, "root default has 1 usable host for class ssd"},
		{"no such domain", editCrush(t, steps(take, leaves(0, root), emit)), short, "root default has 0 usable roots"},
		{"few steps", editCrush(t, steps(take, leaves(2, host), emit)), short, "the rule's steps choose only 2"},
		{"no leaves", editCrush(t, steps(take, choose(0, host), emit)), short, "chooses buckets of type host instead of OSDs"},
		{"removed", func(c *cluster) {
			editCrush(t)(c)
			c.Down(2, 3)
			c.Edit(func(ch *osdmap.Change) {
				ch.OSDs[2], ch.OSDs[3] = osdmap.OSDChange{Remove: true}, osdmap.OSDChange{Remove: true}
			})
		}, short, "root default has 2 usable hosts"},
		{"only down", func(c *cluster) { c.Down(1, 2) }, "", ""},
		{"out, and another down", func(c *cluster) { c.Out(1, 2); c.Down(3) }, misfit, "2 usable hosts, and osd.1, osd.2 are out"},
		{"uneven weights", editCrush(t, weigh(2, 1), weigh(3, 1)), misfit, "CRUSH runs out of tries"},
		{"uneven hosts", func(c *cluster) {
			editCrush(t, move(3, "h0"), weigh(0, 1), weigh(3, 1), steps(take, choose(2, host), choose(2, 0), emit))(c)
		}, misfit, "has 1 usable OSD"},
		{"same OSD twice", editCrush(t, weigh(1, 1), weigh(2, 1), weigh(3, 1), steps(take, leaves(1, host), emit, take, leaves(1, host), emit, take, leaves(1, host), emit)),
			misfit, "osd.0 would hold two replicas"},
		{"short upmap", upmap(0, 1), misfit, "an upmap overrides the rule"},
	} {
		c := softtest.New()
		tc.setup(c)
		code, summary := "", ""
		for _, f := range new(Checker).Health(c.View(), nil, mayNameAll).Checks {
			if f.Code == short || f.Code == misfit {
				code, summary = code+f.Code, f.Summary
			}
		}
		named := code == "" || strings.Contains(summary, "pool data") && strings.Contains(summary, "rule by_host")
		if code != tc.code || !named || !strings.HasSuffix(summary, tc.cause) {
			t.Errorf("%s: got %s %q, want %s %q", tc.name, code, summary, tc.code, tc.cause)
		}
	}
}

func TestTriesAdvice(t *testing.T) {
	t.Parallel()
	for inRule, want := range map[int32]string{100: "crush tries 500", 500: "crush tries 2000", 10_000: "domains"} {
		rule := crush.Rule{Steps: []crush.Step{{Op: crush.OpSetChooseTries, Arg1: inRule}}}
		m := &crush.Map{Tunables: crush.DefaultTunables(), Rules: []crush.Rule{rule}}
		if got := triesAdvice(m).text; !strings.HasSuffix(got, want) {
			t.Errorf("with %d tries: %q, want %q", inRule, got, want)
		}
	}
}
