package sim

import (
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
)

// withoutMistakes leaves the operator's mistakes out of a mixed run, because recovering the monitors takes long.
func withoutMistakes(o Options) Options {
	plan := NewRunning(o).c.plan()
	o.Strikes = []Strike{}
	for _, s := range plan {
		if !slices.Contains(mistakes, scenario.KindLabel(s.Kind)) {
			o.Strikes = append(o.Strikes, *s)
		}
	}
	return o
}

// aimed returns the options for a scenario that aims at a rare state.
func aimed(text string) *Options {
	s, err := scenario.Parse("aimed", []byte("name: aimed"+text))
	if err != nil {
		panic(err)
	}
	return &Options{Scenario: s}
}

// idleCluster returns a clean cluster with one PG on three OSDs.
func idleCluster(t *testing.T) *Running {
	t.Helper()
	run := NewRunning(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, OSDs: 3, PGs: 1}})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	return run
}
