package sim

import (
	"testing"

	"zeph/internal/testenv"
)

// TestBalancer runs a few seeds of the scenario in which the balancer works while operators change the map.
func TestBalancer(t *testing.T) {
	t.Parallel()
	rounds := 0
	for seed := range uint64(2) {
		running := NewRunning(Options{Seed: seed + 1, Scenario: read("testdata/mutants/upmaps.yaml")})
		if r := running.Finish(); !r.OK {
			t.Errorf("seed %d: %v", seed+1, r.Violations)
		}
		rounds += running.c.reached["balancer round"]
	}
	if rounds == 0 {
		t.Error("the balancer has made no move")
	}
}

func TestRedirectsUnderFaults(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "runs many seeds")
	rounds := 0
	for seed := range uint64(20) {
		running := NewRunning(Options{Seed: seed + 1, Scenario: read("testdata/redirects.yaml")})
		if r := running.Finish(); !r.OK {
			t.Errorf("seed %d: %v", seed+1, r.Violations)
		}
		rounds += running.c.reached["balancer changes a pending move"]
	}
	t.Logf("%d rounds have changed a pending move", rounds)
	if rounds == 0 {
		t.Fail()
	}
}
