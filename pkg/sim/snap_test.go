package sim

import (
	"testing"

	"zeph/internal/testenv"
)

// TestSnapshots is like TestSeeds, but enables snapshots and runs short simulations of small clusters.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(6, 30)) {
		simulate(t, Options{Seed: seed + 1, Snapshots: true, Mons: 1, OSDs: 4, PGs: 2, Objects: 4, Seconds: 5, Quiet: true})
	}
}
