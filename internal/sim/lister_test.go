package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestListings lists a replicated and an erasure pool while their primaries are missing objects.
func TestListings(t *testing.T) {
	for _, name := range []string{"listings", "listings-shards"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			described := 0
			for seed := range uint64(testenv.Size(t, 2, 4)) {
				report := mustPass(t, Options{Seed: seed + 1, Scenario: read("testdata/mutants/" + name + ".yaml")})
				described += report.Reached["pg lists an object that it is missing"]
			}
			if described == 0 {
				t.Error("no primary listed an object that it was missing, so the runs have checked too little")
			}
		})
	}
}
