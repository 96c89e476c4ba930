package scenario

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// docs/experiment/chaos.md lists the random faults that each target supports.
func TestDocsListRandomFaults(t *testing.T) {
	text, err := os.ReadFile("../../docs/experiment/chaos.md")
	if err != nil {
		t.Fatal(err)
	}
	_, listed, _ := strings.Cut(string(text), "\nRandom faults of all targets are ")
	listed, _, _ = strings.Cut(listed, "The other")
	listed = strings.Join(strings.Fields(listed), " ") // the page's lines may break anywhere
	everywhere, more, _ := strings.Cut(listed, "`lab` and `netns` also have ")
	for _, k := range Kinds {
		_, lacks := (&Scenario{Faults: []Fault{{Kind: k.Name}}}).Unsupported(Compose)
		_, never := (&Scenario{Faults: []Fault{{Kind: k.Name}}}).Unsupported(Lab)
		name := "`" + k.Name + "`"
		if strings.Contains(everywhere, name) != (len(lacks) == 0) || strings.Contains(more, name) != (len(lacks) > 0 && len(never) == 0) {
			t.Errorf("%s: compose does not support %q, lab %q; docs/experiment/chaos.md says otherwise: %s", name, lacks, never, listed)
		}
	}
}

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

// The proxy that repeats messages works only on loopback.
func TestReplayNeedsLab(t *testing.T) {
	s := &Scenario{Faults: []Fault{{Kind: "replay"}}}
	for target, want := range map[string]int{Sim: 0, Lab: 0, Netns: 1, Compose: 1} {
		if _, faults := s.Unsupported(target); len(faults) != want {
			t.Errorf("%s lacks %q", target, faults)
		}
	}
}
