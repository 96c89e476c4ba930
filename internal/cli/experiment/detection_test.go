package experiment

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

func TestDetectionColumns(t *testing.T) {
	t.Parallel()
	const stall, crash = "{at: 100ms, do: pause, osd: 1, for: 1s}", "{at: 2s, do: kill, osd: 2, power: true}"
	for _, c := range []struct {
		name, grace, steps string
		live               float64
		least, most        float64 // seconds to detect the crash; 0 if there is none
		isBound            bool
	}{
		{"short grace", "600ms", stall + "," + crash, 1, 0.4, 0.9, false},
		{"long grace", "2s", stall + "," + crash, 0, 1.8, 2.3, false},
		{"the run ends first", "10s", crash, 0, 2.9, 3.1, true},
		{"the OSD restarts first", "10s", "{at: 1s, do: kill, osd: 2, power: true, for: 1s}", 0, 1, 1.5, true},
		{"graceful shutdown", "2s", "{at: 1s, do: stop, osd: 2, for: 1s}", 0, 0, 0, false},
	} {
		s := must(scenario.Parse("", fmt.Appendf(nil, `{cluster: {mons: 1, osds: 4, pg_num: 2}, workload: {think: 1s},
			settings: {osd_heartbeat_interval: 200ms, osd_heartbeat_grace: %s}, steps: [%s], seconds: 5}`, c.grace, c.steps)))
		numbers := must(runSim(t.Context(), &job{scenario: s, seed: 1, status: func(string) {}})).numbers()
		if live, ok := numbers[measure.LiveMarkedDownColumn]; !ok || live.value != c.live {
			t.Errorf("%s: live OSDs marked down: %+v, %v", c.name, live, ok)
		}
		if d := numbers[measure.DetectionColumn]; d.value < c.least || d.value > c.most || d.atLeast != c.isBound {
			t.Errorf("%s: the time to detect the crash is %+v", c.name, d)
		}
	}
}

// TestUnmeasuredDetectionIsNotZero adds a seed to a run from an older release.
func TestUnmeasuredDetectionIsNotZero(t *testing.T) {
	p := Point{results: []finished{
		{run{0, 1}, newResult(&measure.Result{}, "")},
		{run{0, 2}, newResult(&measure.Result{Detection: &measure.Detection{LiveMarkedDown: 4}}, "")},
	}}
	p.average()
	if e := p.Means[measure.LiveMarkedDownColumn]; e.N != 1 || e.Mean != 4 {
		t.Errorf("the mean is %v, over %d runs", e, e.N)
	}
	rows := strings.Split(string((&Summary{Points: []Point{p}}).csv()), "\n")
	for i, want := range []string{",build,live_marked_down,detection_seconds", ",,", ",4,"} {
		if !strings.HasSuffix(rows[i], want) {
			t.Errorf("the row %q does not end with %q", rows[i], want)
		}
	}
}
