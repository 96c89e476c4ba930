package fallback

import (
	"flag"
	"testing"

	"zeph/internal/test/testenv"
)

var large = flag.Bool("large", false, "explore the large configurations of the model; see make model")

var (
	crashes  = config{name: "crashes", osds: 3, minSize: 2, size: 3, writes: 3, intervals: 4, backfill: true}
	moves    = config{name: "moves", osds: 3, minSize: 2, size: 2, writes: 4, intervals: 4}
	alone    = config{name: "alone", osds: 3, minSize: 1, size: 2, writes: 3, intervals: 4}
	lostTail = config{name: "lost tail", osds: 3, minSize: 2, size: 3, writes: 3, intervals: 4, lostTail: true}
	reverts  = config{name: "reverts", osds: 3, minSize: 2, size: 2, writes: 4, intervals: 4, reverts: true}

	smallConfigs = []config{crashes, moves, alone, lostTail, reverts}
	largeConfigs = []config{
		{name: "four OSDs", osds: 4, minSize: 2, size: 3, writes: 3, intervals: 4},
		{name: "lost tail and reverts", osds: 3, minSize: 2, size: 2, writes: 4, intervals: 4, lostTail: true, reverts: true},
		{name: "crashes", osds: 3, minSize: 2, size: 3, writes: 4, intervals: 4, backfill: true},
		{name: "moves", osds: 3, minSize: 2, size: 2, writes: 4, intervals: 5},
	}
)

func TestModel(t *testing.T) {
	testenv.Long(t, "explores millions of cases")
	configs := smallConfigs
	if *large {
		configs = largeConfigs
	}
	for _, cfg := range configs {
		t.Run(cfg.name, func(t *testing.T) {
			m := model{config: cfg}
			m.run()
			t.Logf("%d states; decisions to wait, restore, remove, ask: %v", len(m.visited), m.decisions)
			if m.violation != "" {
				t.Fatalf("%s:\n%s", m.violation, m.trace)
			}
			for action, n := range m.decisions {
				if n == 0 {
					t.Errorf("no state leads to the action %q", Action(action))
				}
			}
		})
	}
}

// TestEveryRuleIsNeeded disables one rule at a time. Run it with -v to read the counterexamples.
func TestEveryRuleIsNeeded(t *testing.T) {
	testenv.Long(t, "explores millions of cases")
	tests := []struct {
		name string
		m    model
		want string
	}{
		{"wait", model{config: moves, disabled: ruleWait}, needlessAsk},
		{"adopt", model{config: moves, disabled: ruleAdopt}, lostWrite},
		{"rolled back", model{config: moves, disabled: ruleRolledBack}, changedSnapshot},
		{"log", model{config: moves, disabled: ruleLog}, needlessAsk},
		{"agreement", model{config: moves, disabled: ruleAgreement}, lostWrite},
		{"one fault", model{config: moves, disabled: ruleOneFault}, lostWrite},
		{"not alone", model{config: alone, disabled: ruleNotAlone}, lostWrite},
		{"cannot tell", model{config: moves, disabled: ruleCannotTell}, lostWrite},
		{"removed", model{config: alone, disabled: ruleRemoved}, returned},
		{"reverts", model{config: reverts, disabledProtocol: ruleReverts}, lostWrite},
		{"unsure leads", model{config: moves, disabledProtocol: ruleUnsureLeads}, stuck},
		{"keep copy", model{config: moves, disabledProtocol: ruleKeepCopy}, lostWrite},
		{"tombstone", model{config: moves, disabledProtocol: ruleTombstone}, lostWrite},
		{"two logs", model{config: lostTail, disabledProtocol: ruleTwoLogs}, lostWrite},
		{"write waits", model{config: moves, disabledProtocol: ruleWriteWaits}, lostWrite},
		{"read waits", model{config: moves, disabledProtocol: ruleReadWaits}, lostWrite},
	}
	var disabled rule
	for _, tt := range tests {
		disabled |= tt.m.disabled
		t.Run(tt.name, func(t *testing.T) {
			tt.m.only = tt.want
			tt.m.run()
			t.Logf("after %d states, %s:\n%s", len(tt.m.visited), tt.m.violation, tt.m.trace)
			if tt.m.violation == "" {
				t.Errorf("no state in which %s", tt.want)
			}
		})
	}
	if disabled != 2*ruleRemoved-1 {
		t.Errorf("only the rules %b are disabled by some test", disabled)
	}
}
