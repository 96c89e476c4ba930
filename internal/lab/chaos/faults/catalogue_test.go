package faults

import (
	"slices"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
)

// Each target has an action for exactly the random fault kinds that internal/sim/scenario lists for it.
func TestKindsMatchCatalogue(t *testing.T) {
	t.Parallel()
	for name := range randomKinds {
		if scenario.KindNamed(name) == nil {
			t.Errorf("%s is not in scenario.Kinds", name)
		}
	}
	for _, k := range scenario.Kinds {
		action, ok := randomKinds[k.Name]
		for _, target := range targets.Names() {
			if can := ok && targets.Supports(target, action.needs); can != slices.Contains(k.Where, target) {
				t.Errorf("%s: scenario.Kinds lists it for %v, but on %s it has an action: %v", k.Name, k.Where, target, can)
			}
		}
	}
}

// Each target implements exactly the step verbs that internal/sim/scenario lists for it. Verbs that are operator
// commands need no target-specific action.
func TestVerbsMatchCatalogue(t *testing.T) {
	t.Parallel()
	for name := range stepFuncs {
		if v := scenario.VerbNamed(name); v == nil || v.ByCommand {
			t.Errorf("%s is not in scenario.Verbs, or is a command", name)
		}
	}
	for _, v := range scenario.Verbs {
		for _, target := range targets.Names() {
			if can := v.ByCommand || stepFuncs[v.Name] != nil && targets.Supports(target, v.Name); can != slices.Contains(v.Where, target) {
				t.Errorf("%s: scenario.Verbs lists it for %v, but on %s it has an action: %v", v.Name, v.Where, target, can)
			}
		}
	}
}
