package sim

import (
	"path/filepath"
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
		"brief-boot":         "osd is marked down before it knows that it was up",
		"corrupt-backfill":   "pg backfill waits for a comparison of the replicas",
		"corrupt-target":     "pg backfill keeps a corrupt key on the target",
		"deaf-primary":       "a replica has a write that only a later interval acknowledged",
		"decaying":           "pg resolves an unfound object by itself",
		"decaying-alone":     "pg restores an object from a former member",
		"decaying-snapshots": "pg detaches an unfound version from its snapshots",
		"former-members":     "pg finds that an object on a former member was removed",
		"late-boot":          "a late boot brings back a disk that was declared lost",
		"locked-out":         "a locked-out osd registers a new key",
		"long-absence":       "operator runs osd release",
		"misled":             "an osd is misled by stale monitors",
		"no-room":            "balancer rescues a replica",
		"paused-twins":       "a second daemon takes over an osd",
		"removed-elsewhere":  "pg rejects a fallback that a former member has removed",
		"rolled-back":        "pg is incomplete",
		"silent-primary":     "pg releases a reservation that is not renewed",
		"skipped-maps":       "osd skips maps while it is up",
		"slow-disk":          "a replica has an acknowledged write that is not on its disk",
		"slow-goodbye":       "an osd that is no longer up still has a lease",
		"slow-removal":       "pg continues a removal in a new interval",
		"split-brain":        "operator runs osd dismiss",
		"split-divergence":   "pg undoes entries up to a gap in its log",
		"split-removal":      "pg splits while it is being removed",
		"torn-shards":        "pg stray undoes a write to uncover a shard",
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

// TestAimed runs a few seeds of each scenario in testdata/aimed. The search for a release runs many more.
func TestAimed(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates runs with many faults")
	for _, file := range must(filepath.Glob("testdata/aimed/*.yaml")) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(5) {
				mustPass(t, Options{Seed: seed + 1, Scenario: read(file), Quiet: true})
			}
		})
	}
}
