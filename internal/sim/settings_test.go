package sim

import (
	"testing"

	"zeph/internal/core"
	"zeph/internal/sim/scenario"
)

// TestSeedsPickOnlyFairFaults checks that no seed picks a fault that breaks an assumption of the protocol. The checkers
// would then report a violation although the cores are correct.
func TestSeedsPickOnlyFairFaults(t *testing.T) {
	t.Parallel()
	// Try many seeds, because only one in several hundred picks no fault kind on the first attempt and has to pick
	// again.
	for seed := range uint64(100_000) {
		var s settings
		s.pickFaults(core.RandFor(seed, "faults"), nil)
		if len(s.Faults) == 0 {
			t.Fatalf("seed %d draws no fault", seed)
		}
		for _, f := range s.Faults {
			if scenario.KindNamed(f.Kind).OnlyOnRequest {
				t.Fatalf("seed %d draws %s", seed, f.Kind)
			}
		}
	}
}

// TestSeedLosesAnOSDOnlyWithASpare checks that a seed does not end a scenario with a loss from which it cannot heal.
func TestSeedLosesAnOSDOnlyWithASpare(t *testing.T) {
	t.Parallel()
	o := aimed("\nswarm: true\ncluster: {osds: 3, hosts: 3, size: 3}")
	for o.Seed = range uint64(100) {
		if o.settings().End == scenario.Lost {
			t.Fatalf("seed %d loses one of three OSDs", o.Seed)
		}
	}
}
