package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestRareStates runs the scenarios in testdata/rare, each of which aims at a state that generated runs seldom or never
// reach. It does not depend on a seed: it tries them in turn, and all of them must pass.
func TestRareStates(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "searches seeds")
	const tries = 300
	for name, state := range map[string]string{
		"corrupt-backfill": "pg backfill waits for a comparison of the replicas",
		"deaf-primary":     "a replica has a write that only a later interval acknowledged",
		"decaying":         "pg resolves an unfound object by itself",
		"decaying-alone":   "pg restores an object from a former member",
		"late-boot":        "a late boot brings back a disk that was declared lost",
		"paused-twins":     "a second daemon takes over an osd",
		"skipped-maps":     "osd skips maps while it is up",
		"slow-disk":        "a replica has an acknowledged write that is not on its disk",
		"slow-goodbye":     "an osd that is no longer up still has a lease",
		"slow-removal":     "pg continues a removal in a new interval",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := Options{Scenario: read("testdata/rare/" + name + ".yaml"), Quiet: true}
			for o.Seed = 1; o.Seed <= tries; o.Seed++ {
				if mustPass(t, o).Reached[state] > 0 || t.Failed() {
					t.Logf("seed %d reaches %q", o.Seed, state)
					return
				}
			}
			t.Errorf("none of %d runs reaches %q", tries, state)
		})
	}
}
