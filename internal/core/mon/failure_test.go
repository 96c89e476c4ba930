package mon

import (
	"strings"
	"testing"
)

// In a storm of failure reports, the leader does not check after each one, but it still acts on all of them.
func TestReportsBeyondTheCheckedOnesCount(t *testing.T) {
	t.Parallel()
	for _, last := range []struct {
		repeats int
		wait    string
	}{{reportBatch, "+60ms"}, {1, "+300ms"}} { // a full batch is checked at once, and the rest by the next tick
		do := newMachine(t)
		for _, command := range []string{"mons a", "lead a", "boot osd.0 host=h1", "boot osd.1 host=h2", "boot osd.2 host=h3", "+1s"} {
			do(command)
		}
		for range checkedReports {
			do("report osd.1 osd.0 refused")
		}
		for range last.repeats {
			do("report osd.2 osd.0 refused")
		}
		if out := do(last.wait).Output; !strings.Contains(out, "osd.0 down") {
			t.Errorf("%d more reports, then %s: %q", last.repeats, last.wait, out)
		}
	}
}
