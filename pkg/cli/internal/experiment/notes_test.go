package experiment

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/measure"
	"zeph/pkg/scenario"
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

func TestComparingPoolTypesNeedsACPU(t *testing.T) {
	t.Parallel()
	const cluster = "cluster: {osds: 6, hosts: 6}\n"
	for _, c := range []struct {
		hardware, vary string
		want           bool
	}{
		{"hardware: {disk: ssd}", "cluster.k=0,2", true},
		{"hardware: {disk: hdd}", "cluster.k=0,2", true},
		{"hardware: {disk: ssd, cpu: {message: 40us}}", "cluster.k=0,2", false},
		{"hardware: {disk: ssd}", "cluster.k=2,3", false},
		{"hardware: {disk: ssd}", "cluster.size=2,3", false},
	} {
		d := must(must(newPlan("pools.yaml", cluster+c.hardware, c.vary)).Open(t.TempDir()))
		must(0, d.runWith(t.Context(), fake(new(atomic.Int32)), Options{Jobs: 1, Progress: func(string) {}}))
		if text := textOf(must(d.summarize())); strings.Contains(text, "note     "+noCPUForErasure) != c.want {
			t.Errorf("%s, %s:\n%s", c.hardware, c.vary, text)
		}
	}
}
