package main

import (
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
)

// The longest generated scenario must be valid, be fully supported by a lab, and include every kind of fault.
func TestLongestScenario(t *testing.T) {
	s, err := scenario.Parse("soak-lab", drawScenario(1, longestRun, 8).Format())
	if err != nil {
		t.Fatal(err)
	}
	if steps, faults := s.Unsupported(scenario.Lab); len(steps)+len(faults) > 0 {
		t.Errorf("a lab lacks %q and %q", steps, faults)
	}
	for _, want := range []string{
		"kill all mons, all osds", "kill mon.a", "pause mon.b", "stop mon.c", "kill osd.0, osd.1", "pause osd.2", "stop osd.3", "out osd.4", "check that osd.5 in",
	} {
		if !slices.ContainsFunc(s.Steps, func(step scenario.Step) bool { return step.String() == want }) {
			t.Errorf("no step is: %s", want)
		}
	}
}
