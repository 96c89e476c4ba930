package main

import (
	"slices"
	"strings"
	"testing"
)

func TestSelection(t *testing.T) {
	for args, want := range map[string]struct {
		rows   int
		trials []trial
	}{
		"":                                 {7, defaultTrials},
		"-against 0.7.0 -rows read:64K:16": {1, nil},
		"-rows directories":                {1, nil},
		"-events all":                      {0, defaultTrials},
		"-rows all -events idle":           {7, []trial{{"idle", "none"}}},
		"-events pause,join:reads":         {0, []trial{{"pause", "writes"}, {"pause", "reads"}, {"join", "reads"}}},
	} {
		o, err := parseOptions(strings.Fields(args))
		if err != nil || len(o.rows) != want.rows || !slices.Equal(o.trials, want.trials) {
			t.Errorf("%q: got %v and %v: %v", args, o.rows, o.trials, err)
		}
	}
	for _, args := range []string{
		"-events fire", "-events kill:", "-events=", "-rows=", "-events kill -pairs 8", "-limit 0",
	} {
		if _, err := parseOptions(strings.Fields(args)); err == nil {
			t.Errorf("%q is accepted", args)
		}
	}
}

func TestDefaultTrialsCoverEverything(t *testing.T) {
	usedEvents, usedLoads := map[string]bool{}, map[string]bool{}
	for _, tr := range defaultTrials {
		usedEvents[tr.event], usedLoads[tr.load] = true, true
	}
	if keys(usedEvents) != keys(events) || keys(usedLoads) != keys(loads) {
		t.Errorf("the default trials %v must use exactly %s and %s", defaultTrials, keys(events), keys(loads))
	}
}
