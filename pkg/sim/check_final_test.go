package sim

import (
	"slices"
	"strings"
	"testing"

	"zeph/internal/testenv"
)

// TestFinalChecksRaiseNoFalseAlarm repeats two correct runs that the final checks once rejected. The planted bugs
// notify-reply-dropped and old-ticket-is-unknown show that those checks still reject wrong ones.
func TestFinalChecksRaiseNoFalseAlarm(t *testing.T) {
	testenv.Long(t, "simulates long runs")
	t.Parallel()
	faults := strings.Fields("recover-stale-monitor restore-monitors recover-from-osds remove-while-away crash replace")
	for name, o := range map[string]Options{
		"a distant watcher's backlog": {Seed: 94105, Scenario: read("../../test/soak-sim/zones.yaml")},
		"a resend after a new ticket": {Seed: 84105, Scenario: read("testdata/mutants/tenants.yaml"), Seconds: 6, Faults: faults},
	} {
		o.Mixed, o.LegacyMix, o.Quiet = true, true, true
		o.upgrade()
		s := o.settings()
		s.logBytes, s.cores.mon.PrimesTemps = nil, false // they were recorded without
		run := newRunning(s, o)
		for _, v := range run.Finish().Violations {
			t.Errorf("%s: %v", name, v)
		}
	}
}

// TestMistakesWithFullDisks repeats two runs that failed. In the first, the checker of I15 blamed a leader that no
// message could reach yet. In the second, the last acting OSD gave up an object that a stopped OSD had intact.
func TestMistakesWithFullDisks(t *testing.T) {
	testenv.Long(t, "simulates long runs")
	t.Parallel()
	faults := slices.Concat(mistakes, strings.Fields("full long-outage crash backlog"))
	for _, seed := range []uint64{1016, 1131} {
		mustPass(t, Options{Seed: seed, PGs: 2, Seconds: 8, Faults: faults, Mixed: true, LegacyMix: true, Quiet: true})
	}
}
