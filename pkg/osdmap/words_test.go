package osdmap

import (
	"slices"
	"strings"
	"testing"

	"zeph/pkg/crush"
)

// TestCompare checks the description of each kind of change, all applied to the same map.
func TestCompare(t *testing.T) {
	t.Parallel()
	start := testMap(t, 2, 2)
	affinity := crush.One / 4
	editCrush := func(edit func(m *crush.Map) (*crush.Map, error)) func(*Change) {
		return func(c *Change) {
			m, err := edit(start.Crush())
			if err != nil {
				t.Fatal(err)
			}
			c.Crush = m
		}
	}
	for _, tt := range []struct {
		name string
		edit func(*Change)
		want string // the sentences, separated by semicolons
	}{
		{"nothing", func(*Change) {}, ""},
		{"down", func(c *Change) { c.OSDs[1], c.OSDs[2] = OSDChange{Down: true}, OSDChange{Down: true} }, "osd.1, osd.2 went down"},
		{"goodbye", func(c *Change) { c.OSDs[1] = OSDChange{Down: true, Goodbye: true} }, "osd.1 shut down"},
		{"lost", func(c *Change) { c.OSDs[1] = OSDChange{Down: true, Lost: true} }, "osd.1 went down; osd.1 declared lost"},
		{"out", func(c *Change) { c.OSDs[1] = OSDChange{Weight: weight(0)} }, "osd.1 marked out"},
		{"out by itself", func(c *Change) { c.OSDs[1] = OSDChange{AutoOut: true} }, "osd.1 marked out automatically"},
		{"reweight", func(c *Change) { c.OSDs[1] = OSDChange{Weight: weight(crush.One / 2), PrimaryAffinity: &affinity} },
			"osd.1: weight 1 → 0.5; osd.1: primary affinity 1 → 0.25"},
		{"up_thru", func(c *Change) { c.OSDs[0], c.OSDs[3] = OSDChange{UpThru: 2}, OSDChange{UpThru: 2} }, "osd.0, osd.3 got a new up_thru"},
		{"new osd", func(c *Change) {
			n := int32(5)
			c.MaxOSD, c.OSDs[4] = &n, OSDChange{Create: true}
		}, "osd.4 created; cluster: max_osd 4 → 5"},
		{"pool", func(c *Change) {
			p := testPool(1, "photos")
			p.Size, p.Quota.MaxBytes, p.Flags = 2, 10, p.Flags|PoolNoScrub
			c.Pools = []Pool{p, testPool(3, "new")}
			c.RemovedPools = []PoolID{2}
		}, "pool ec removed; pool photos: name rbd → photos; pool photos: size 3 → 2; pool photos: quota none → 10 bytes; " +
			"pool photos: flag noscrub set; pool new created with size 3 and pg_num 32"},
		{"flags", func(c *Change) { c.SetFlags, c.Ratios = FlagNoOut|FlagNoIn, &Ratios{800_000, 900_000, 950_000} },
			"flag noin, flag noout set; cluster: nearfull ratio 0.85 → 0.8"},
		{"one pg_temp", func(c *Change) { c.PGTemp[PGID{1, 31}] = []OSDID{1, 2} }, "pg 1.1f: pg_temp none → osd.1,osd.2"},
		{"many pg_temps", func(c *Change) {
			for seed := range uint32(9) {
				c.PGTemp[PGID{1, seed}] = []OSDID{1, 2}
			}
		}, "pg_temp changed for 9 PGs"},
		{"upmaps", func(c *Change) { c.UpmapItems[PGID{1, 1}], c.PrimaryTemp[PGID{1, 2}] = []UpmapItem{{1, 2}}, 3 },
			"pg 1.1: pg_upmap_items none → osd.1 replaced by osd.2; pg 1.2: primary_temp none → osd.3"},
		{"move", editCrush(func(m *crush.Map) (*crush.Map, error) {
			return m.Move(1, crush.Location{{Type: "host", Name: "host1"}})
		}), "osd.1 moved from host host0 to host host1"},
		{"new host", editCrush(func(m *crush.Map) (*crush.Map, error) {
			return m.Move(1, crush.Location{{Type: "host", Name: "h9"}, {Type: "root", Name: "default"}})
		}), "host h9 added to root default; osd.1 moved from host host0 to host h9"},
		{"weights", editCrush(func(m *crush.Map) (*crush.Map, error) { return m.Reweight(3, 3*crush.One/2) }), "osd.3: CRUSH weight 1 → 1.5"},
		{"removed", editCrush(func(m *crush.Map) (*crush.Map, error) { return m.Remove(3) }), "osd.3 removed from the hierarchy"},
		{"rules and more", editCrush(func(m *crush.Map) (*crush.Map, error) {
			m = m.Clone()
			m.Rules[1].Steps = append(m.Rules[1].Steps, crush.Step{Op: crush.OpNoop})
			m.Rules = append(m.Rules, crush.Rule{ID: 2, Name: "flat", Type: crush.Replicated, Steps: m.Rules[0].Steps})
			m.Tunables.TotalTries = 19
			m.Devices[0].Class = "ssd"
			return m, nil
		}), "osd.0: device class none → ssd; rule erasure changed; rule flat created; crush map changed its tunables"},
		{"order", editCrush(func(m *crush.Map) (*crush.Map, error) {
			m = m.Clone()
			slices.Reverse(m.Buckets[0].Items)
			return m, nil
		}), "crush map changed in details, such as ids or the order of items"},
	} {
		after := next(t, start, tt.edit)
		if got := strings.Join(Summarize(Compare(start, after)), "; "); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.name, got, tt.want)
		}
		if back := Compare(after, after); len(back) > 0 {
			t.Errorf("%s: a map differs from itself: %v", tt.name, back)
		}
	}
}

// TestCompareOverManyEpochs checks that a restart is reported and that long lists are truncated.
func TestCompareOverManyEpochs(t *testing.T) {
	t.Parallel()
	start := testMap(t, 10, 2)
	down := next(t, start, func(c *Change) {
		for id := range OSDID(20) {
			c.OSDs[id] = OSDChange{Down: true}
		}
	})
	up := next(t, down, func(c *Change) { c.OSDs[1] = OSDChange{Up: testBoot(1, 2)} })
	again := next(t, up, func(c *Change) { c.OSDs[1] = OSDChange{Down: true} })
	for _, tt := range []struct {
		before, after *Map
		want          string
	}{
		{start, down, "osd.0, osd.1, osd.2, osd.3, osd.4, osd.5, osd.6, osd.7, 12 more went down"},
		{start, up, "osd.0, osd.2, osd.3, osd.4, osd.5, osd.6, osd.7, osd.8, 11 more went down; osd.1 went down and came up again"},
		{down, again, "osd.1 came up and went down again"},
		{down, start, "osd.0, osd.1, osd.2, osd.3, osd.4, osd.5, osd.6, osd.7, 12 more came up"},
	} {
		if got := strings.Join(Summarize(Compare(tt.before, tt.after)), "; "); got != tt.want {
			t.Errorf("epochs %d to %d:\n got %s\nwant %s", tt.before.Epoch(), tt.after.Epoch(), got, tt.want)
		}
	}
}
