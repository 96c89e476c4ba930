package sim

import (
	"regexp"
	"slices"
	"testing"

	"zeph/pkg/scenario"
)

// TestAnyOSDIsDrawnOnce checks that a step on `any osd` acts on one OSD, and that the story names that one.
func TestAnyOSDIsDrawnOnce(t *testing.T) {
	t.Parallel()
	osd := regexp.MustCompile(`osd\.\d+`)
	for _, verb := range []string{"kill", "out"} {
		s, err := scenario.Parse("f", []byte("cluster: {mons: 1, pg_num: 1}\nsteps: [{at: 1s, on: any osd, do: "+verb+"}]\nseconds: 3"))
		if err != nil {
			t.Fatal(err)
		}
		for seed := uint64(1); seed <= 3; seed++ {
			named := map[string][]string{} // by source
			for _, l := range Run(Options{Seed: seed, Scenario: s}).Story {
				named[l.Who] = append(named[l.Who], osd.FindAllString(l.Text, -1)...)
			}
			if len(named["step"]) != 1 || !slices.Equal(slices.Compact(named["map"]), named["step"]) {
				t.Errorf("%s, seed %d: the step names %v, but the maps change %v", verb, seed, named["step"], named["map"])
			}
		}
	}
}
