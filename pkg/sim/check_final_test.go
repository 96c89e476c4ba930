package sim

import (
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
		o.Mixed, o.Quiet = true, true
		o.upgrade()
		s := o.settings()
		s.logBytes = nil // they were recorded without
		run := newRunning(s, o)
		for _, v := range run.Finish().Violations {
			t.Errorf("%s: %v", name, v)
		}
	}
}
