package sim

import (
	"testing"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestWatchers runs a few seeds of the scenario in which clients watch and notify under faults.
func TestWatchers(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		simulate(t, Options{Seed: seed + 1, Scenario: read("../../test/soak-sim/watchers.yaml")})
	}
}

// TestNotifiesSurviveKills repeatedly kills the primary while a client sends ten notifies per second. Every notify must
// succeed and reach each watcher exactly once, and no watch may lapse.
func TestNotifiesSurviveKills(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("kills.yaml", []byte(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, watchers: 2, objects: 1, think: 4s}
`))
	if err != nil {
		t.Fatal(err)
	}
	running := NewRunning(Options{Seed: 1, Scenario: s, Faults: []string{}, Quiet: true})
	c := running.c
	running.begin()
	for range testenv.Size(t, 10, 100) {
		c.w.Run(c.w.now + randomDuration(c.rand, 5500*time.Millisecond, 7*time.Second))
		primary := c.osds[c.mapping(c.pgOf("reg.0")).ActingPrimary]
		primary.Crash(false)
		c.w.Run(c.w.now + randomDuration(c.rand, 0, 2*time.Second))
		primary.Start()
	}
	report, w := running.conclude(), &running.clients.watching
	t.Logf("%d notifies sent, %d succeeded, %d lapses", w.sent, w.succeeded, w.lapses)
	if !report.OK || w.succeeded != w.sent || w.lapses > 0 {
		t.Errorf("violations: %v", report.Violations)
	}
	for _, one := range w.watchers {
		if len(one.received) != w.sent {
			t.Errorf("%s received %d notifies", one.n.name, len(one.received))
		}
	}
}

// TestBacklogIsNoStuckWatch gives a distant watcher more notifies than it can handle before they time out. The final check
// must wait for them, because its own notify would time out behind them.
func TestBacklogIsNoStuckWatch(t *testing.T) {
	t.Parallel()
	o := aimed("\ncluster: {mons: 1, osds: 3, pg_num: 1}\nworkload: {writers: 1, watchers: 1, objects: 1}\nseconds: 1")
	run := NewRunning(*o)
	if !run.begin() {
		t.Fatal(run.findings.violations)
	}
	run.runFaults()
	run.clients.idle = true
	c, watching := run.c, &run.clients.watching
	watcher := watching.watchers[0]
	for _, osd := range c.osds {
		c.w.Delay(watcher.n, osd, 300*time.Millisecond)
	}
	for _, n := range watching.notifiers {
		n.stopped = true
		for range 50 {
			n.notify(watcher.object, func(objecter.Done) {})
		}
	}
	run.clients.checkWatchers()
	if got := run.findings.violations; len(got) > 0 {
		t.Error(got)
	}
}
