package experiment

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

func TestOutageGetsANote(t *testing.T) {
	t.Parallel()
	outage := measure.Result{Unavailable: 2 * time.Second}
	stall := measure.Result{Load: measure.Load{Writes: measure.Latency{P99: time.Millisecond, Max: 2 * time.Second}}}
	for _, c := range []struct {
		scenario string
		measured measure.Result
		want     bool
	}{
		{"seconds: 10", outage, true},
		{"seconds: 10", stall, true},
		{"hardware: {disk: ssd}", outage, true},
		{"seconds: 10", measure.Result{}, false},
		{"workload: {arrivals: 200/s}", outage, false},
	} {
		s, err := scenario.Parse("", []byte(c.scenario))
		if err != nil {
			t.Fatal(err)
		}
		notes := strings.Join(Notes(s, scenario.Sim, &c.measured), "\n")
		if strings.Contains(notes, "percentiles understate") != c.want {
			t.Errorf("%s, %+v: got the notes\n%s", c.scenario, c.measured, notes)
		}
	}
}
