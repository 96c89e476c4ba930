package view

import (
	"slices"
	"strings"
	"testing"

	"zeph/pkg/status"
)

func TestVerdictNamesFaults(t *testing.T) {
	delay := Fault{Verb: "delay", Side: []string{"osd.1"}, Effect: "delayed by 1s", Ending: "for 5s"}
	for name, f := range map[string]*Frame{"healthy": {Status: cluster()}, "no quorum": {}} {
		f.Faults = []Fault{delay}
		v := JudgeFrame(f)
		if v.Level == Good || v.Fault != "osd.1 delayed by 1s, for 5s; to end it: zeph chaos heal" {
			t.Errorf("%s: %+v", name, v)
		}
	}
	delay.OfRun = true
	if text := FaultsText([]Fault{delay}); strings.Contains(text, healCommand) {
		t.Errorf("the fault of a run: %s", text)
	}
}

func TestHealFirst(t *testing.T) {
	checks := []status.Check{
		{Code: "OSD_DOWN", Next: []string{"purge it"}, Commands: []status.Command{{Text: "purge"}}},
		{Code: "OSD_FULL", Next: []string{"add a disk"}},
	}
	got := HealFirst(checks, []Fault{{}})
	want := []status.Command{{Step: 0, Text: healCommand}, {Step: 1, Text: "purge"}}
	if !slices.Equal(got[0].Commands, want) || got[0].Next[1] != "purge it" || len(got[1].Next) != 1 {
		t.Errorf("got %+v", got)
	}
	if checks[0].Commands[0].Step != 0 {
		t.Error("the argument has changed")
	}
}
