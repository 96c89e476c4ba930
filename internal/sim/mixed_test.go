package sim

import (
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestMixed is like TestSeeds, with every feature at once.
func TestMixed(t *testing.T) {
	t.Parallel()
	for n := range uint64(testenv.Size(t, 2, 10)) {
		o := Options{Seed: (n + 1) * everythingEvery, Mixed: true, Mons: 1, OSDs: 5, Seconds: 6, Quiet: true}
		if testenv.Short(t) { // recovering monitors takes too long
			o = withoutMistakes(o)
		}
		simulate(t, o)
	}
}

// TestMixedSettings checks that the searches of "make sim" and "make soak" have each feature in some runs, lack it in
// others, and have all features together in a few.
func TestMixedSettings(t *testing.T) {
	t.Parallel()
	const seeds = 200
	for _, given := range []*scenario.Scenario{nil, read("../../test/soak-sim/one-pg.yaml"), read("../../test/soak-sim/loaded.yaml")} {
		runs := map[string]int{}
		for seed := range uint64(seeds) {
			o := Options{Seed: seed, Scenario: given, Mixed: true}
			if err := o.Validate(); err != nil {
				t.Fatalf("%s: %v", replayCommand(&o), err)
			}
			s, all := o.settings(), true
			count := func(feature string, isOn bool) {
				runs[feature] += 0
				if all = all && isOn; isOn {
					runs[feature]++
				}
			}
			count("bundles", s.PG.Bundles)
			count("erasure", slices.ContainsFunc(s.AllPools(), func(p scenario.Pool) bool { return p.K > 0 }))
			count("watches", s.Workload.Watchers > 0)
			for _, kind := range append([]string{"snap", "resize", "balance", "contend", "lag"}, mistakes...) {
				count(kind, s.hasFault(kind))
			}
			count("log budget", s.logBudget(0) > 0)
			count("primed pg_temp", s.cores.mon.PrimesTemps)
			if seed%everythingEvery == 0 && (!s.cores.mon.PrimesTemps || s.logBudget(0) == 0) {
				t.Errorf("%s should have every feature", replayCommand(&o))
			}
			count("all", all)
			count("slow-link", s.hasFault("slow-link"))
			count("clock-leap", s.hasFault("clock-leap"))
		}
		for feature, n := range runs {
			if n < seeds/20 || n > seeds*9/10 {
				t.Errorf("%s: %d of %d runs have %s", replayCommand(&Options{Scenario: given}), n, seeds, feature)
			}
		}
	}
}
