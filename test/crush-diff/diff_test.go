package main

import (
	"io"
	"testing"

	"zeph/internal/test/testenv"
)

// TestSlice runs a small trial for every 17th combination of test parameters (corner). A stride of 17 still covers all
// six features and all six profiles.
func TestSlice(t *testing.T) {
	tools, err := findTools()
	testenv.Needs(t, err)
	all := corners()
	for i := 0; i < len(all); i += 17 {
		id := trialID{all[i], i % 3} // the trials rotate through three ways of reading the map
		t.Run(id.String(), func(t *testing.T) {
			t.Parallel()
			s := sweep{seed: 1, draws: 20_000, tools: tools, save: t.ArtifactDir(), progress: io.Discard}
			compared, _, err := s.trial(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			for shape, n := range compared {
				if n == 0 {
					t.Errorf("no mapping by %s was compared", shapes[shape])
				}
			}
		})
	}
}

func TestParseTrial(t *testing.T) {
	t.Parallel()
	for _, c := range corners() {
		id := trialID{c, 7}
		if got, err := parseTrial(id.String()); err != nil || got != id {
			t.Errorf("parseTrial(%q) = %v, %v", id, got, err)
		}
	}
	for _, bad := range []string{"", "straw2/jewel/plain", "straw2/jewel/plain/x", "straw3/jewel/plain/1", "uniform/jewel/classes/1"} {
		if _, err := parseTrial(bad); err == nil {
			t.Errorf("parseTrial(%q): no error", bad)
		}
	}
}
