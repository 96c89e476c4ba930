package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestSnapshots is like TestSeeds, but enables snapshots and runs short simulations of small clusters.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(t, 6, 30)) {
		simulate(t, Options{Seed: seed + 1, Snapshots: true, Mons: 1, OSDs: 4, PGs: 2, Objects: 4, Seconds: 5, Quiet: true})
	}
}

// TestRollbacks checks that runs with snapshots interrupt rollbacks, and not only execute them.
func TestRollbacks(t *testing.T) {
	testenv.Long(t, "may need many seeds")
	t.Parallel()
	left := []string{"pg rolls an object back", "pg resumes a rollback", "pg gets a snapshot during a rollback"}
	for seed := uint64(2); len(left) > 0; seed += 2 { // even seeds use omaps
		if seed > 200 {
			t.Fatalf("never reached: %q", left)
		}
		o := Options{Seed: seed, Snapshots: true, Mons: 1, OSDs: 4, PGs: 2, Objects: 4, Seconds: 5, Quiet: true}
		r := Run(o)
		for _, v := range r.Violations {
			t.Errorf("at %v: %s: %s; replay: %s", v.At, v.What, v.Text, replayCommand(&o))
		}
		left = without(left, r.Reached)
		t.Logf("after seed %d, not reached: %q", seed, left)
	}
}
