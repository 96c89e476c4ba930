package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestLeaps is like TestSeeds for clocks that are wrong by years. Odd seeds have a single monitor, which nobody
// outvotes.
func TestLeaps(t *testing.T) {
	t.Parallel()
	for n := range uint64(testenv.Size(t, 1, 4)) {
		o := Options{Seed: n + 1, Scenario: read("testdata/mutants/leaps.yaml"), Mons: 1 + 2*int(n%2), Quiet: true}
		simulate(t, o)
	}
}
