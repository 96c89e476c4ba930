package mon

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// runLines runs script commands in a new cluster with one monitor and three OSDs.
func runLines(t *testing.T, lines ...string) *world {
	w := newWorld(t)
	start := []string{"mons a", "lead a", "boot osd.0 host=h1", "boot osd.1 host=h2", "boot osd.2 host=h3", "+1s"}
	for _, line := range append(start, lines...) {
		if err := w.do(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// A backup preserves the daemon features that the cluster requires. If there are any, the backup uses a format that
// older releases reject; otherwise older releases can still read it.
func TestBackupKeepsFeatures(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]osdmap.Features{"cmd flag ls": 0, "cmd features enable name=balancer": osdmap.FeatureBalancer} {
		c := runLines(t, command).mons["a"].core
		backup := must(c.Look("mon backup")).(*status.MonBackup)
		st, err := ReadBackup(must(json.Marshal(backup)), fsidOf(1))
		if err != nil {
			t.Fatal(err)
		}
		if st.Requires() != want || st.Map().Requires() != 0 || (backup.Format == 1) != (want == 0) {
			t.Errorf("%s: format %d, the state requires %q and the map %q", command, backup.Format, st.Requires(), st.Map().Requires())
		}
	}
}

func TestMonitorStopsAtUnknownFeature(t *testing.T) {
	t.Parallel()
	w := runLines(t)
	c := w.mons["a"].core
	e := &entry{Base: c.st.version, Config: []configEdit{{Who: featureTarget, Name: "later", Value: "4000000000000000"}}}
	c.st = must(c.st.apply(e.encode()))
	c.out = nil
	if c.checkFeatures(); len(c.out) != 1 || !c.stopping {
		t.Errorf("effects: %v", c.out)
	}
}

func TestStepDropsUpmapsOfMovedPGs(t *testing.T) {
	t.Parallel()
	m := runLines(t, "cmd pool create name=demo pg_num=8").mons["a"].core.st.m
	c := m.Next(0)
	for seed := range uint32(8) {
		c.UpmapItems[osdmap.PGID{Pool: 1, Seed: seed}] = []osdmap.UpmapItem{{From: 0, To: 1}}
	}
	m = must(m.Apply(c))
	before, _ := m.Pool(1)
	after := before
	before.PGPNum, after.PGPNum = 2, 3
	c = m.Next(0)
	dropMovedUpmaps(c, m, &before, &after)
	want := []osdmap.PGID{{Pool: 1, Seed: 2}, {Pool: 1, Seed: 6}}
	if got := slices.SortedFunc(maps.Keys(c.UpmapItems), osdmap.PGID.Compare); !slices.Equal(got, want) {
		t.Errorf("dropped the upmaps of %v, want %v", got, want)
	}
}
