package learn

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// TestLuckIsNoGain checks that settings do not pass lab 3 because a single run noticed a crash slightly earlier.
func TestLuckIsNoGain(t *testing.T) {
	runs := func(detected time.Duration) []*sim.Report {
		r := &sim.Report{MarkedDown: []sim.MarkedDown{{At: detected, Dead: true}}}
		r.Scenario.Steps = []scenario.Step{{Do: "kill"}}
		return []*sim.Report{r}
	}
	for gain, want := range map[time.Duration]Result{5 * time.Millisecond: DoesNotHold, leastGain: Holds} {
		if c := checkDetection(nil, runs(time.Second-gain), runs(time.Second)); c.Result != want {
			t.Errorf("with a gain of %v, the claim %s", gain, c.Result)
		}
	}
}

// TestLongGraceIsNotCalledTooShort has a dead OSD restart within the grace period. The monitors then mark its old
// incarnation down while the new one is running, which is no false alarm.
func TestLongGraceIsNotCalledTooShort(t *testing.T) {
	runs := func(grace time.Duration) []*sim.Report {
		s := &scenario.Scenario{Seconds: 8, Grace: grace, Steps: []scenario.Step{
			{At: time.Second, Do: "kill", OSD: []string{"2"}, Power: true, For: deathLasts},
		}}
		s.Fill()
		// The OSD may be down so briefly that the report, which polls the map, has it only for some times of the crash.
		for seed := uint64(1); seed <= 100; seed++ {
			s.Steps[0].At -= 3 * time.Millisecond
			if r := sim.Run(sim.Options{Seed: seed, Scenario: s}); len(r.MarkedDown) > 0 {
				return []*sim.Report{r}
			}
		}
		t.Fatalf("with a grace of %v, no run marks the OSD down", grace)
		return nil
	}
	c := checkDetection(nil, runs(5*time.Second), runs(2*time.Second))
	if c.Result != DoesNotHold || !strings.Contains(c.Why, "restarted before") || !strings.Contains(c.Try, "shortest grace") {
		t.Errorf("the claim %s: %s %s", c.Result, c.Why, c.Try)
	}
}
