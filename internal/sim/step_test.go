package sim

import (
	"maps"
	"regexp"
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
)

// TestAnyOSDIsDrawnOnce checks that a step on `any osd` acts on one OSD, and that the timeline names that one.
func TestAnyOSDIsDrawnOnce(t *testing.T) {
	t.Parallel()
	osd := regexp.MustCompile(`osd\.\d+`)
	for _, verb := range []string{"kill", "out"} {
		s, err := scenario.Parse("f", []byte("cluster: {mons: 1, pg_num: 1}\nsteps: [{at: 1s, on: any osd, do: "+verb+"}]\nseconds: 3"))
		if err != nil {
			t.Fatal(err)
		}
		for seed := uint64(1); seed <= 3; seed++ {
			named := map[string][]string{} // OSD names in the timeline, keyed by the source of the line
			for _, l := range Run(Options{Seed: seed, Scenario: s}).Story {
				named[l.Who] = append(named[l.Who], osd.FindAllString(l.Text, -1)...)
			}
			if len(named["step"]) != 1 || !slices.Equal(slices.Compact(named["map"]), named["step"]) {
				t.Errorf("%s, seed %d: the step names %v, but the maps change %v", verb, seed, named["step"], named["map"])
			}
		}
	}
}

// TestCatalogue checks that the simulator implements exactly the faults and step verbs that internal/sim/scenario lists
// as supported in simulation. Verbs that are operator commands need no simulator-specific function.
func TestCatalogue(t *testing.T) {
	t.Parallel()
	var kinds, verbs []string
	for _, k := range scenario.Kinds {
		if slices.Contains(k.Where, scenario.Sim) {
			kinds = append(kinds, scenario.KindLabel(k.Name))
		}
	}
	slices.Sort(kinds)
	for _, v := range scenario.Verbs {
		if slices.Contains(v.Where, scenario.Sim) && !v.ByCommand {
			verbs = append(verbs, v.Name)
		}
	}
	if have := slices.Sorted(maps.Keys(faultFuncs)); !slices.Equal(have, kinds) {
		t.Errorf("faultFuncs has\n%v, but scenario.Kinds has\n%v", have, kinds)
	}
	if have := slices.Sorted(maps.Keys(stepFuncs)); !slices.Equal(have, verbs) {
		t.Errorf("stepFuncs has\n%v, but scenario.Verbs has\n%v", have, verbs)
	}
}

// TestUnknownHealthIsNotOK checks that "health ok" does not hold while the monitors reply HEALTH_UNKNOWN.
func TestUnknownHealthIsNotOK(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("f", []byte(`cluster: {mons: 1, pg_num: 1}
steps:
  - {at: 1s, on: osd.0, do: cut, from: all mons}
  - {at: 1s, on: mon.a, do: kill, for: 100ms}
  - {at: 5s, do: check, that: health ok}
seconds: 6`))
	if err != nil {
		t.Fatal(err)
	}
	if r := Run(Options{Seed: 1, Scenario: s}); r.OK {
		t.Errorf("the health was ok although osd.0 has not reported to the new leader: %v", r.Story)
	}
}
