package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestSmallLimits is like TestSeeds, for short runs whose limits are scaled down.
func TestSmallLimits(t *testing.T) {
	t.Parallel()
	for i := range uint64(testenv.Size(t, 3, 30)) {
		simulate(t, Options{Seed: scaledEvery*(i+1) - 1, Mons: 1, PGs: 2, Seconds: 6, Quiet: true})
	}
}

// TestReachedLimits checks that the seeds that scale the limits down reach every one of them.
func TestReachedLimits(t *testing.T) {
	if *reached == 0 {
		t.Skip("make sim-reached")
	}
	all := make(map[string]int)
	for seed := uint64(scaledEvery - 1); seed <= uint64(*reached) && len(without(rareLimits, all)) > 0; seed += scaledEvery {
		r := Run(Options{Seed: seed})
		for state, n := range r.Reached {
			all[state] += n
		}
		for _, v := range r.Violations {
			t.Errorf("seed %d: at %v: %s: %s", seed, v.At, v.What, v.Text)
		}
	}
	for _, state := range rareLimits {
		t.Logf("%6d  %s", all[state], state)
	}
	for _, state := range without(rareLimits, all) {
		t.Errorf("never reached: %s", state)
	}
}
