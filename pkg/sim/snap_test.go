package sim

import (
	"testing"

	"zeph/internal/testenv"
)

// TestSnapshots is like TestSeeds, with snapshots and small runs.
func TestSnapshots(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(6, 30)) {
		simulate(t, Options{Seed: seed + 1, Snapshots: true, Mons: 1, OSDs: 4, PGs: 2, Objects: 4, Seconds: 5, Quiet: true})
	}
}
