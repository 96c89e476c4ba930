package scenario

import (
	"fmt"
	"slices"
	"testing"
)

// TestKindLabels checks that a fault kind's name and its user-facing label both resolve to that kind, and that scenario
// files accept either one.
func TestKindLabels(t *testing.T) {
	t.Parallel()
	for i, k := range Kinds {
		label := KindLabel(k.Name)
		for _, name := range []string{k.Name, label} {
			if KindNamed(name) != &Kinds[i] || KindName(name) != k.Name || KindLabel(name) != label {
				t.Errorf("%s does not resolve to the kind %s", name, k.Name)
			}
			text := fmt.Sprintf("cluster: {zones: 2}\nfaults: [{kind: %s}]\nsteps: [{do: strike, random: %[1]s}]", name)
			if _, err := Parse("f", []byte(text)); err != nil {
				t.Error(err)
			}
		}
	}
	for _, name := range []string{"atlas", "bereave", "hles", "moment", "turn"} {
		if !slices.Contains(KindNames(), name) || slices.Contains(KindLabels(), name) {
			t.Errorf("%s must remain a Name, and must not be shown to users", name)
		}
	}
	if KindNamed("") != nil {
		t.Error("the empty name matches a kind")
	}
}
