package sim

import (
	"flag"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

var manyEpochs = flag.Int("epochs", 400, "number of epochs that pass while an OSD is away")

// TestAwayForWeeks restarts an OSD that has missed more osdmap epochs than the monitors retain. Its disk holds only the
// cluster's earliest maps.
func TestAwayForWeeks(t *testing.T) {
	t.Parallel()
	s := calmScenario(scenario.Scenario{Mons: 1, OSDs: 5, PGs: 4, Workload: scenario.Workload{Writers: 1, Readers: 1, Lanes: 1, Objects: 8, Think: time.Second}})
	s.MinMaps = 100
	run := newRunning(s, Options{})
	c := run.c
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	run.poll()
	for _, cl := range run.clients.all {
		cl.start()
	}
	away := c.osds[4]
	away.Crash(true)
	run.operator.repeatCommand(alwaysRetry, "osd out", "id", "4")
	first, open := c.state().Epoch(), 0
	for n := 0; int(c.state().Epoch()-first) < *manyEpochs; n++ {
		open++
		run.operator.command(func(objecter.Done) { open-- }, "osd primary-affinity", "id", strconv.Itoa(n%4), "weight", fmt.Sprintf("0.%04d", 1000+n%9000))
		if open == 20 && !c.runUntil(20*time.Second, func() bool { return open == 0 }) {
			t.Fatal("the monitors do not answer commands")
		}
	}
	if oldest := c.state().Oldest(); oldest <= first {
		t.Errorf("the monitors keep maps from e%d on, so the OSD, which has e%d, misses none of them", oldest, first)
	}
	away.Start()
	run.operator.repeatCommand(alwaysRetry, "osd in", "id", "4")
	if !c.runUntil(time.Minute, func() bool { return c.state().Map().IsUp(4) && c.allClean() }) {
		t.Errorf("the OSD has not recovered after a minute: %s", c.uncleanPGs())
	}
	if len(run.findings.violations) > 0 {
		t.Error(run.findings.violations)
	}
	t.Logf("e%d to e%d", first, c.state().Epoch())
}

// TestFlappingLinkCostsFewEpochs checks that network links that flap for a minute cause only a few new osdmap epochs.
func TestFlappingLinkCostsFewEpochs(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates a minute under load")
	var strikes []Strike
	for n := range 5 { // each fault lasts 12 s
		strikes = append(strikes, Strike{Kind: "link", Number: n + 1, At: time.Duration(12*n) * time.Second})
	}
	r := Run(Options{Seed: 5, Mons: 1, OSDs: 5, PGs: 1, Seconds: 60, Objects: 4, End: scenario.Healed, Faults: []string{"link"}, Strikes: strikes})
	if !r.OK || r.Epochs < 10 || r.Epochs > 60 {
		t.Errorf("%d epochs, %v", r.Epochs, r.Violations)
	}
}

// TestJoiningTogetherCostsFewIntervals starts ten new OSDs in quick succession, as an operator's script would. They
// must be marked up within at most two map epochs, because each such epoch restarts peering, which blocks clients.
func TestJoiningTogetherCostsFewIntervals(t *testing.T) {
	t.Parallel()
	var file strings.Builder
	file.WriteString("name: join\nabout: ten OSDs join\ncluster: {mons: 3, osds: 4, pg_num: 32}\nseconds: 10\nsteps:\n")
	for n := range 10 {
		fmt.Fprintf(&file, "  - {at: %dms, do: add, count: 1}\n", 2000+120*n)
	}
	s, err := scenario.Parse("join.yaml", []byte(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	r := Run(Options{Seed: 1, Scenario: s})
	maps := 0
	for _, l := range r.Story {
		if strings.HasSuffix(l.Text, " joins") {
			maps++
		}
	}
	if !r.OK || maps < 1 || maps > 2 || r.Gap > 2*time.Second {
		t.Errorf("%d maps with new OSDs, PGs inactive for %v, %v", maps, r.Gap, r.Violations)
	}
	t.Logf("%d maps with new OSDs, PGs inactive for %v", maps, r.Gap)
}
