package experiment

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/cli/report"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
)

func textOf(s *Summary) string {
	var b strings.Builder
	w := bufio.NewWriter(&b)
	s.WriteText(w)
	w.Flush()
	return b.String()
}

// TestUnfinishedRunsGiveLowerBounds has a recovery of 4 s, and with nine OSDs one that the run cuts short after 10 s.
func TestUnfinishedRunsGiveLowerBounds(t *testing.T) {
	t.Parallel()
	path := t.TempDir()
	s := must(runStudy(t.Context(), path, func(_ context.Context, j *job) (*Result, error) {
		var r measure.Recorder
		r.Look(0, measure.State{Degraded: 1})
		r.Recovered(time.Second, 100)
		r.Op(false, 0, time.Duration(j.seed)*time.Millisecond, measure.Done)
		if j.scenario.OSDs == 6 || j.seed < 3 {
			r.Look(5*time.Second, measure.State{Clean: true})
		}
		return newResult(r.Finish(11*time.Second), ""), nil
	}, Shard{}))
	whole, cut := s.Points[0], s.Points[1]
	if whole.Means["recovery_seconds"] != (report.Estimate{N: 3, Mean: 4}) || cut.Means["read_p999_ms"].AtLeast || cut.OK != 2 ||
		cut.Means["recovery_seconds"] != (report.Estimate{N: 3, Mean: 6, AtLeast: true}) {
		t.Errorf("got %+v and %+v", whole, cut)
	}
	for _, c := range [][2]string{
		{textOf(s), "≥ 6.00"}, {textOf(s), "seed 3: the run ended before recovery did"},
		{string(must(json.Marshal(s))), `"degraded_seconds":{"n":3,"mean":7,"at_least":true}`},
		{read(path, resultsFile), "9,3,unfinished,,11.000,"}, {read(path, resultsFile), ",10.000,recovery_seconds degraded_seconds recovered_bytes"},
		{read(path, resultsFile), ",bottleneck_utilization,problem,scenario,"}, {read(path, resultsFile), "recovery did,points/2.yaml,"},
		{read(path, reportFile), "<td>≥ 7.00</td>"}, {read(path, reportFile), "1 unfinished run"}, {read(path, reportFile), "read_latency_cdf"},
		{read(path, "figures/recovery_seconds.svg"), "lower bounds"}, {read(path, "figures/read_latency_cdf.svg"), "osds = 9"},
	} {
		if !strings.Contains(c[0], c[1]) {
			t.Errorf("%q is missing from\n%.2000s", c[1], c[0])
		}
	}
	if cdf, _ := whole.reads.curves(); len(cdf) != 6 || cdf[0].Y != 0 || cdf[5].Y != 100 || cdf[2].X > 2 || cdf[3].X < 2 || cdf[3].X > 2.13 {
		t.Errorf("latencies of 1, 2 and 3 ms have the CDF %v", cdf)
	}
}

// TestSummaryShowsClientsDuringRecovery has 20 requests in a recovery of 4 s, and 90 in the other 7 s.
func TestSummaryShowsClientsDuringRecovery(t *testing.T) {
	t.Parallel()
	s := must(runStudy(t.Context(), t.TempDir(), func(context.Context, *job) (*Result, error) {
		var r measure.Recorder
		read := func(n int, at time.Duration) {
			for range n {
				r.Op(false, at, at+time.Millisecond, measure.Done)
			}
		}
		r.Look(0, measure.State{Degraded: 1})
		r.Recovered(time.Second, 100)
		read(20, 2*time.Second)
		r.Look(5*time.Second, measure.State{Clean: true})
		read(90, 6*time.Second)
		return newResult(r.Finish(11*time.Second), ""), nil
	}, Shard{}))
	during, whole, _ := strings.Cut(textOf(s), "during the whole run")
	if !strings.Contains(during, " 5.00") || !strings.Contains(whole, " 10.0") || strings.Contains(whole, "OK") {
		t.Errorf("want 5 ops/s during recovery, and then 10:\n%s", textOf(s))
	}
}

func TestReleasedRunWithoutRequestsFails(t *testing.T) {
	t.Parallel()
	d := must(must(newPlan("small.yaml", small)).Open(t.TempDir()))
	must(0, d.add(run{0, 1}.file(), []byte(`{"verdict":"ok","measured":{"notes":["trace: read as csv: 0 requests in 0s"]}}`)))
	if s := must(d.summarize()); len(s.Failures) != 1 {
		t.Errorf("got %+v", s)
	}
}

func TestReleasedResultsGetTheirBounds(t *testing.T) {
	t.Parallel()
	d := must(must(newPlan("small.yaml", small)).Open(t.TempDir()))
	must(0, d.add(run{0, 1}.file(), []byte(`{"verdict":"ok","measured":{"recovery_unfinished":true,"degraded":11000000000,
		"load":{"reads":{"count":9,"p99":5000000},"failed":1},"recovery_load":{"duration":9000000000}}}`)))
	p := must(d.summarize()).Points[0]
	if _, has := p.Means["read_p999_ms"]; has || p.Unfinished != 1 || p.Means["recovery_seconds"].String() != "≥ 9.00" || !p.Means["read_p99_ms"].AtLeast {
		t.Errorf("got %+v", p)
	}
}

func TestAddingSeeds(t *testing.T) {
	t.Parallel()
	var count atomic.Int32
	study := func(path string, first, last uint64, version string) (*Summary, error) {
		p := must(newPlan("small.yaml", small))
		p.FirstSeed, p.LastSeed, p.Version = first, last, version
		d, err := p.Open(path)
		if err != nil {
			return nil, err
		}
		must(0, d.runWith(t.Context(), fake(&count), Options{Jobs: 1, Progress: func(string) {}}))
		return d.Publish()
	}
	whole, grown, other, merged := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	must(study(whole, 1, 6, "1"))
	count.Store(0)
	for _, seeds := range [][2]uint64{{1, 2}, {1, 4}, {5, 6}, {2, 3}} {
		must(study(grown, seeds[0], seeds[1], "1"))
	}
	if count.Load() != 6 {
		t.Errorf("six seeds took %d runs", count.Load())
	}
	must(study(merged, 1, 3, "1"))
	must(study(other, 4, 6, "1"))
	must(must(Merge(merged, []string{other, merged})).Publish())
	for _, path := range []string{grown, merged} {
		for _, name := range []string{studyFile, resultsFile, reportFile} {
			if got := strings.ReplaceAll(read(path, name), path, whole); got != read(whole, name) {
				t.Errorf("%s differs from a study that had all seeds from the start:\n%.2000s", name, got)
			}
		}
	}
	if _, err := study(grown, 8, 9, "1"); !errors.Is(err, ErrOtherStudy) {
		t.Errorf("seeds after a gap: %v", err)
	}
	if _, err := study(grown, 1, 6, "2"); !errors.Is(err, ErrOtherStudy) {
		t.Errorf("another version without new seeds: %v", err)
	}
	must(study(grown, 1, 7, "2"))
	must(0, os.Remove(filepath.Join(grown, run{0, 7}.file()))) // as if it had been interrupted
	s := must(study(grown, 1, 7, "2"))
	if rows := read(grown, resultsFile); !strings.Contains(textOf(s), "seeds were added by 2 ()") ||
		strings.Count(rows, ",1 (),,\n") != 6 || strings.Count(rows, ",2 (),,\n") != 1 {
		t.Errorf("got\n%s\n%s", textOf(s), rows)
	}
}

func TestNotes(t *testing.T) {
	t.Parallel()
	const sized = "hardware: {disk: hdd}\ndata: {objects: 9, size: 1MiB}\n"
	const quiet = sized + "workload: {arrivals: 9/s}\n"
	m := &measure.Result{EndedUnclean: true}
	for text, want := range map[string]string{
		quiet:                       "",
		"workload: {arrivals: 9/s}": "no hardware",
		"{hardware: {disk: hdd}, workload: {think: 0s}}":   "only a few bytes",
		quiet + "cluster: {zones: 3}":                      "bandwidth",
		quiet + "end: lost":                                "only the verdict",
		quiet + "faults: [{kind: crash}]":                  "failure rates",
		quiet + "steps: [{do: kill, osd: 1}]":              "marked out after 10m",
		quiet + "steps: [{do: fill, osd: 1, to: 90 %}]":    "adds no data",
		quiet + "settings: {auth_cluster_required: cephx}": "no CPU time",
		sized:                           "clients' pauses",
		sized + "workload: {rate: 100}": "was not reached",
		sized + "workload: {rate: 0, arrivals: 9/s}":    "does not stop",
		sized + "workload: {size: 2MiB, arrivals: 9/s}": "exceeds",
	} {
		got := Notes(must(scenario.Parse("", []byte(text))), scenario.Sim, m)
		if len(got) != min(1, len(want)) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
	early := &measure.Result{Warmup: 2 * time.Second, Marks: []measure.Mark{{At: time.Second}}}
	if got := Notes(must(scenario.Parse("", []byte(quiet))), scenario.Sim, early); len(got) != 1 || !strings.Contains(got[0], "warmup") {
		t.Errorf("a step within the warm-up: got %q", got)
	}

	d := must(must(newPlan("small.yaml", small, "cluster.mons=1,3", "cluster.osds=6,7", "end=healed,lost")).Open(t.TempDir()))
	must(0, d.runWith(t.Context(), fake(new(atomic.Int32)), Options{Jobs: 1, Progress: func(string) {}}))
	var got []string
	for _, note := range must(d.summarize()).Notes {
		before, _, _ := strings.Cut(note, ":")
		got = append(got, before)
	}
	want := []string{"cluster.mons had no effect", "end had no effect", "with cluster.mons=1, cluster.osds=6, end=lost and 3 more points"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
