package sim

import (
	"fmt"
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// TestBalancer runs a few seeds of the scenario in which the balancer works while operators change the map.
func TestBalancer(t *testing.T) {
	t.Parallel()
	rounds := 0
	for seed := range uint64(2) {
		running := NewRunning(Options{Seed: seed + 1, Scenario: read("testdata/mutants/upmaps.yaml")})
		if r := running.Finish(); !r.OK {
			t.Errorf("seed %d: %v", seed+1, r.Violations)
		}
		rounds += running.c.reached["balancer round"]
	}
	if rounds == 0 {
		t.Error("the balancer has made no move")
	}
}

func TestRedirectsUnderFaults(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "runs many seeds")
	rounds := 0
	for seed := range uint64(20) {
		running := NewRunning(Options{Seed: seed + 1, Scenario: read("testdata/redirects.yaml")})
		if r := running.Finish(); !r.OK {
			t.Errorf("seed %d: %v", seed+1, r.Violations)
		}
		rounds += running.c.reached["balancer changes a pending move"]
	}
	t.Logf("%d rounds have changed a pending move", rounds)
	if rounds == 0 {
		t.Fail()
	}
}

// TestOnlyRescuesMayBeUneven shows the checker a move that leaves the OSDs as uneven as before. It needs the claim that
// the OSD which loses the replica has no room, and that must be plausible.
func TestOnlyRescuesMayBeUneven(t *testing.T) {
	t.Parallel()
	run := NewRunning(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, OSDs: 4, PGs: 1}})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	c, ck := run.c, run.checkers.mappings
	before, up := must(placement.NewTable(c.state().Map())), c.mapping(c.pgAt(0)).Up
	from, stays, to := up[0], up[1], osdmap.OSDID(0)
	for slices.Contains(up, to) {
		to++
	}
	run.operator.runCommand("osd upmap", "items", fmt.Sprintf("%v %d %d", c.pgAt(0), from, to))
	after := must(placement.NewTable(c.state().Map()))
	expect := func(when string, claims []rescue, violations int) {
		t.Helper()
		c.rescues = claims
		ck.checkProgress(before, after)
		if got := run.findings.violations; len(got) != violations {
			t.Errorf("%s: violations %v, want %d", when, got, violations)
		}
		run.findings.violations = nil
	}
	epoch := after.Map().Epoch()
	noRoomOn := func(id osdmap.OSDID) []rescue { return []rescue{{epoch, id}} }

	expect("a disk without a limit", noRoomOn(from), 1)
	heal := c.w.inject(func() {
		c.osds[from].limitDisk(1 << 20)
		c.osds[stays].limitDisk(1 << 20)
	})
	expect("a rescue", noRoomOn(from), 0)
	expect("an ordinary move off a limited disk", nil, 1)
	expect("a rescue in an earlier epoch", []rescue{{epoch - 1, from}}, 1)
	expect("an OSD that keeps its replica", noRoomOn(stays), 1)
	heal()
	expect("a rescue from a limit that has just ended", noRoomOn(from), 0)
}
