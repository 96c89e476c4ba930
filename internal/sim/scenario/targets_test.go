package scenario

import (
	"slices"
	"testing"
)

func TestUnsupported(t *testing.T) {
	s, err := Parse("f", []byte("faults: [{kind: hles}, {kind: delay}]\nsteps:\n  - {do: kill, osd: 1}\n  - {do: hang, osd: 1}"))
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{Lab, Compose, Netns} {
		steps, faults := s.Unsupported(target)
		if !slices.Equal(steps, []string{"hang"}) || !slices.Equal(faults, []string{"hles"}) {
			t.Errorf("%s lacks %q, %q", target, steps, faults)
		}
	}
}

// The replay fault duplicates messages with a proxy that works only on loopback, so the Netns and Compose targets
// reject it.
func TestReplayNeedsLab(t *testing.T) {
	s := &Scenario{Faults: []Fault{{Kind: "replay"}}}
	for target, want := range map[string]int{Sim: 0, Lab: 0, Netns: 1, Compose: 1} {
		if _, faults := s.Unsupported(target); len(faults) != want {
			t.Errorf("%s lacks %q", target, faults)
		}
	}
}
