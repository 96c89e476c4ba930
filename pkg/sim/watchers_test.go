package sim

import (
	"testing"
	"time"

	"zeph/internal/testenv"
	"zeph/pkg/scenario"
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
