package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestLateReplies runs contending clients with late replies on replicated and erasure pools, while sessions are reset,
// primaries change or PGs split. It has few other faults, which would cut most late replies off.
func TestLateReplies(t *testing.T) {
	t.Parallel()
	others := []string{"reset", "stop", "resize"}
	for n := range testenv.Size(t, 2, 18) {
		o := Options{Seed: uint64(n + 1), Mons: 1, OSDs: 4, PGs: 1, Seconds: 12, Quiet: true}
		o.Faults = append([]string{others[n%len(others)]}, races...)
		if n%2 == 1 {
			o.Erasure = codesWithin(3)
		}
		simulate(t, o)
	}
}
