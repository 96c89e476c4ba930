package main

import (
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/lab"
	"zeph/pkg/osd"
	"zeph/pkg/scenario"
	"zeph/pkg/sim"
)

// These tests use API names that release 0.2 deprecated. Each name must still work, not merely compile.

func TestCheckKeys(t *testing.T) {
	for text, valid := range map[string]bool{
		`{"a": "a", "b": {"a": 1}, "c": ["c", "c"]}`: true,
		`{"a": [{"b": 1}], "a": 2}`:                  false,
		`[{"a": {}, "b": 1, "b": 1}]`:                false,
		`{"a": 1, `:                                  true,
	} {
		if err := crush.CheckKeys([]byte(text)); (err == nil) != valid {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestParseLength(t *testing.T) {
	if d, err := osd.ParseLength("1.5m"); err != nil || d.Seconds() != 90 {
		t.Errorf("1.5m is %v, %v", d, err)
	}
	if _, err := osd.ParseLength("0s"); err == nil {
		t.Error("0s is accepted")
	}
}

func TestCutFields(t *testing.T) {
	cuts := []lab.Cut{{Of: "osd.0", Way: "in"}, {Of: "osd.1", Way: "in"}, {Of: "osd.1", Way: "out"}}
	if left := cuts[2].TakeFrom(cuts); len(left) != 2 || left[0].Of != "osd.0" || left[1].Way != "in" {
		t.Errorf("left: %+v", left)
	}
}

func TestSimulatorFields(t *testing.T) {
	if sim.New(sim.Config{Blind: true}).Hash() == sim.New(sim.Config{}).Hash() {
		t.Error("a blind world has a trace")
	}
	if r := sim.Run(sim.Options{Seed: 1, OSDs: 3, PGs: 1, Seconds: 1}); len(r.Begun) == 0 {
		t.Error("the report has no operations")
	}
	for _, kind := range scenario.Kinds {
		if kind.Name == "deceive" && !kind.Asked {
			t.Error("deceive is picked without being asked for")
		}
	}
}
