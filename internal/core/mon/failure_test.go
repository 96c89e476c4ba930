package mon

import (
	"fmt"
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

// In a large cluster, missing beacons stand in for one report, but only if they cover the same time (15.18).
func TestLeaderCountsAsReporter(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		osds     int
		commands []string
		isDown   bool
	}{
		{"silent to both", 13, []string{"silence osd.0", "+2s", "report osd.1 osd.0 silent for=2.1s"}, true},
		{"a small cluster", 12, []string{"silence osd.0", "+2s", "report osd.1 osd.0 silent for=2.1s"}, false},
		{"its beacons arrive", 13, []string{"+2s", "report osd.1 osd.0 silent for=2.1s"}, false},
		{"a link has long been broken", 13, []string{"silence osd.0", "+2s", "report osd.1 osd.0 silent for=9s"}, false},
		{"no report", 13, []string{"silence osd.0", "+2s"}, false},
	} {
		do := newMachine(t)
		do("mons a")
		do("lead a")
		for id := range tt.osds {
			do(fmt.Sprintf("boot osd.%d host=h%d", id, id))
		}
		out := do("+20s").Output
		for _, command := range append(tt.commands, "+300ms") {
			out += do(command).Output
		}
		if isDown := strings.Contains(out, "osd.0 down"); isDown != tt.isDown || isDown != strings.Contains(out, "no beacon for") {
			t.Errorf("%s: %q", tt.name, out)
		}
	}
}

// The matrix drops a link that an OSD has stopped pinging, whose last reply would otherwise look like a failure.
func TestUnwatchedLinkLeavesTheMatrix(t *testing.T) {
	t.Parallel()
	do := newMachine(t)
	for _, command := range []string{
		"mons a", "lead a", "boot osd.0 host=h1", "boot osd.1 host=h2", "boot osd.2 host=h3",
		"pings osd.0 osd.1=400us osd.2=500us", "+2s", "pings osd.0 osd.1=400us", "+2s",
	} {
		do(command)
	}
	if out := do("matrix").Output; !strings.Contains(out, "osd.0 reaches osd.1") || strings.Contains(out, "osd.2") {
		t.Errorf("the matrix: %q", out)
	}
}
