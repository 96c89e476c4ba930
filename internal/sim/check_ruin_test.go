package sim

import (
	"testing"

	"zeph/internal/test/testenv"
)

// TestRuin checks that mixed runs end with an object that is corrupt everywhere, and that the operator takes both ways
// out of that state.
func TestRuin(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "it runs many seeds")
	reached := map[string]int{}
	for seed := range uint64(12) {
		o := Options{Seed: seed + 1, Mixed: true, Mons: 1, OSDs: 5, PGs: 2, Seconds: 1, Quiet: true}
		for state, n := range mustPass(t, withoutMistakes(o)).Reached {
			reached[state] += n
		}
	}
	want := []string{"pg replaces an object that is corrupt everywhere", "operator runs put", "operator runs rm"}
	if missed := without(want, reached); len(missed) > 0 {
		t.Errorf("never reached: %q", missed)
	}
}
