package sim

import (
	"testing"

	"zeph/pkg/core"
	"zeph/pkg/scenario"
)

// TestSeedsDrawOnlyFairFaults checks that no seed draws a fault that breaks an assumption of the protocol. The judges would then
// report a violation although the cores are right.
func TestSeedsDrawOnlyFairFaults(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100_000) { // one seed in hundreds draws no kind at first
		var s settings
		s.drawFaults(core.RandFor(seed, "faults"), nil)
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
