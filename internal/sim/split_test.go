package sim

import (
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
)

// TestSplits runs a few seeds of the scenario in which a pool's PGs split while faults are injected.
func TestSplits(t *testing.T) {
	t.Parallel()
	for seed := range uint64(5) {
		simulate(t, Options{Seed: seed + 1, Scenario: read("../../test/soak-sim/splits.yaml")})
	}
}

// TestPoolStepRaisesPGNum checks that a step splits a pool, and that later steps can name the new PGs.
func TestPoolStepRaisesPGNum(t *testing.T) {
	t.Parallel()
	const text = `
cluster: {mons: 1, osds: 4, pg_num: 2}
seconds: 6
steps:
  - {at: 1s, do: pool, pg_num: 6}
  - {at: 5s, do: check, that: pg 1.5 active}
`
	s, err := scenario.Parse("grow.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	running := NewRunning(Options{Seed: 1, Scenario: s})
	r := running.Finish()
	if pool, _ := running.c.state().Map().Pool(running.c.pools[0].id); !r.OK || pool.PGNum != 6 || pool.PGPNum != 6 {
		t.Errorf("pg_num %d, pgp_num %d, violations %v", pool.PGNum, pool.PGPNum, r.Violations)
	}

	_, err = scenario.Parse("shrink.yaml", []byte(text+"  - {at: 5s, do: pool, pg_num: 4}\n"))
	if err == nil || !strings.Contains(err.Error(), "expected at least 6") {
		t.Errorf("a lower pg_num: %v", err)
	}
}
