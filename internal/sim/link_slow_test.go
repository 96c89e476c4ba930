package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestSlowLinks checks that a cluster drains the queues of an overloaded link, and heals.
func TestSlowLinks(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(t, 1, 20)) {
		simulate(t, Options{Seed: seed + 1, Scenario: read("testdata/mutants/slow-link.yaml"), Quiet: true})
	}
}
