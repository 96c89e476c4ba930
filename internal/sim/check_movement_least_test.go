package sim

import (
	"testing"

	"zeph/pkg/osdmap"
)

// TestLeastMoved drains osd.0 in a cluster in which osd.1 and osd.2 share a host.
func TestLeastMoved(t *testing.T) {
	t.Parallel()
	run := NewRunning(*aimed("\ncluster: {mons: 1, osd_hosts: [h0, h1, h1, h2, h3], pg_num: 2, size: 2}"))
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	type osds = []osdmap.OSDID
	place := func(sets []osds) (pgs []placedPG) {
		for _, set := range sets {
			pgs = append(pgs, placedPG{run.c.pgAt(0).Pool, set, 100})
		}
		return pgs
	}
	for _, tt := range []struct {
		name          string
		before, after []osds
		want          uint64
	}{
		{"nothing changes", []osds{{0, 1}}, []osds{{0, 1}}, 0},
		{"two PGs swap places", []osds{{0, 1}, {3, 4}}, []osds{{3, 4}, {0, 1}}, 0},
		{"the replica can go to the OSD that grows", []osds{{0, 3}, {3, 4}}, []osds{{2, 3}, {3, 4}}, 100},
		{"a needless detour", []osds{{0, 3}, {3, 4}}, []osds{{4, 3}, {3, 2}}, 100},
		{"that host has the other replica", []osds{{0, 1}, {3, 4}}, []osds{{4, 1}, {3, 2}}, 200},
	} {
		if got := leastMoved(run.c.state().Map(), place(tt.before), place(tt.after)); got != tt.want {
			t.Errorf("%s: %d bytes, want %d", tt.name, got, tt.want)
		}
	}
}
