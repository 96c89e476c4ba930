package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim"
	_ "zeph/internal/test/testenv"
)

var source = os.DirFS("../..")

func TestProbes(t *testing.T) {
	probes, err := findProbes(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, known := range append([]string{"balancer round"}, sim.Rare...) {
		if !slices.Contains(probes, known) {
			t.Errorf("the probe %q is not found", known)
		}
	}
	for excused := range excuses {
		if !slices.Contains(probes, excused) {
			t.Errorf("%q has an excuse, but is no probe", excused)
		}
	}
}

func TestKindsAreValid(t *testing.T) {
	kinds, err := allKinds(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range kinds {
		if err := k.options.Validate(); err != nil {
			t.Errorf("%s: %v", k.flags, err)
		}
	}
}

func TestFirstSeed(t *testing.T) {
	for commit, want := range map[string]uint64{"000000a": 10_000_001, "000000bff": 11_000_001, "": 0, "abc": 0, "release": 0} {
		if got, err := firstSeed(commit); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: %d, %v; want %d", commit, got, err, want)
		}
	}
}

// TestShares checks that the kinds share the time, and not the number of runs.
func TestShares(t *testing.T) {
	slow, quick := &kind{share: 0.75}, &kind{share: 0.25}
	s := &search{kinds: []*kind{slow, quick}}
	for range 130 {
		k, _ := s.next()
		took := time.Second
		if k == slow {
			took *= 10
		}
		s.record(k, &sim.Report{OK: true}, took)
	}
	if slow.runs != 30 || quick.runs != 100 {
		t.Errorf("%d slow and %d quick runs, want 30 and 100", slow.runs, quick.runs)
	}
}

func TestVerdict(t *testing.T) {
	for _, tt := range []struct {
		name    string
		failing uint64 // a seed, or 0
		excuses map[string]string
		passes  bool
		prints  string
	}{
		{"a probe is missed", 0, nil, false, "0  rare (NEVER HIT)"},
		{"it is excused", 0, map[string]string{"rare": "why"}, true, "0  rare (excused: why)"},
		{"a run fails", 12, map[string]string{"rare": "why"}, false, "FAILED: zeph sim run --seed 12 --mixed\n"},
	} {
		var out strings.Builder
		s := &search{kinds: []*kind{{flags: "--mixed", share: 1}}, first: 11, out: &out, hits: map[string]int{}}
		s.try = func(o sim.Options) *sim.Report {
			return &sim.Report{Seed: o.Seed, OK: o.Seed != tt.failing, Violations: []sim.Violation{{}},
				Reached: map[string]int{"common": 2}}
		}
		s.run(1, func() bool { return s.kinds[0].runs < 3 })
		err := s.conclude([]string{"common", "rare"}, tt.excuses)
		if got := out.String(); (err == nil) != tt.passes || !strings.Contains(got, tt.prints) || !strings.Contains(got, "6  common\n") {
			t.Errorf("%s: %v, after\n%s", tt.name, err, got)
		}
	}
}
