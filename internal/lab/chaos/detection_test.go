package chaos

import (
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/measure"
)

func TestDetectionOfIncarnations(t *testing.T) {
	mark := func(at time.Duration, what, verb string) record.Mark {
		return record.Mark{At: at, What: what, Fault: &fault.Fault{Verb: verb, Side: []string{"osd.1"}}}
	}
	type marks = []record.Mark
	seen := incarnations{{osd: 0}, {osd: 1, down: 5}, {osd: 1, up: 8}}
	for name, c := range map[string]struct {
		marks marks
		want  measure.Detection
	}{
		"paused":            {marks{mark(2, "do", "pause")}, measure.Detection{LiveMarkedDown: 1}},
		"stopped":           {marks{mark(2, "do", "stop")}, measure.Detection{}},
		"killed":            {marks{mark(2, "do", "kill"), mark(7, "undo", "kill")}, measure.Detection{Crashes: 1, Delay: 3}},
		"killed while down": {marks{mark(6, "do", "kill")}, measure.Detection{LiveMarkedDown: 1}},
		"restarted first": {
			marks{mark(2, "do", "kill"), mark(4, "undo", "kill")}, measure.Detection{Crashes: 1, Undetected: 1, Delay: 3},
		},
		"the run ends first": {
			marks{mark(9, "do", "kill")}, measure.Detection{LiveMarkedDown: 1, Crashes: 1, Undetected: 1, Delay: 1},
		},
	} {
		if got := seen.detection(c.marks, 10); *got != c.want {
			t.Errorf("%s: %+v, want %+v", name, *got, c.want)
		}
	}
}
