package experiment

import (
	"context"
	"encoding/csv"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
)

const small = `name: small
cluster: {osds: 6}
hardware: {disk: hdd}
data: {objects: 30, size: 1MiB}
workload: {arrivals: 20/s, size: 4KiB}
steps:
  - {at: 1s, do: kill, osd: 1}
  - {after: 1s, do: out, osd: 1}
  - {when: clean, do: wait}
`

func newPlan(name, text string, vary ...string) (*Plan, error) {
	s := Study{FirstSeed: 1, LastSeed: 3, Target: scenario.Sim}
	for _, arg := range vary {
		v, err := ParseVary(arg)
		if err != nil {
			return nil, err
		}
		s.Vary = append(s.Vary, v)
	}
	return NewPlan(s, name, []byte(text), 0)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestVaryingAKeyIsLikeEditingTheFile(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ vary, old, new string }{
		{"cluster.osds=9", "osds: 6", "osds: 9"},
		{"settings.osd_max_backfills=4", "steps:", "settings: {osd_max_backfills: 4}\nsteps:"},
		{"steps[1].after=1m", "after: 1s", "after: 1m"},
		{"steps[0].osd=[1, 2]", "kill, osd: 1", "kill, osd: [1, 2]"},
		{"hardware.disk.sync=1ms", "disk: hdd", "disk: {preset: hdd, sync: 1ms}"},
		{"hardware.disk={read: 1GB/s, write: 1GB/s}", "disk: hdd", "disk: {read: 1GB/s, write: 1GB/s}"},
		{"hardware=null", "hardware: {disk: hdd}", ""},
		{"workload.reads=70 %", "size: 4KiB", "size: 4KiB, reads: 70 %"},
		{`about="a, \"b\": #c"`, "steps:", "about: 'a, \"b\": #c'\nsteps:"},
	} {
		p, err := newPlan("small.yaml", small, c.vary)
		if err != nil || len(p.Scenarios) != 1 {
			t.Fatalf("%s: %v", c.vary, err)
		}
		want := must(scenario.Parse("", []byte(strings.Replace(small, c.old, c.new, 1)))).Format()
		if got := p.Scenarios[0].Format(); string(got) != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", c.vary, got, want)
		}
	}
}

func TestBuiltInScenariosSurviveRewriting(t *testing.T) {
	t.Parallel()
	for _, name := range scenario.Shipped() {
		text := must(scenario.Text(name))
		got, want := must(newPlan(name, string(text))).Scenarios[0].Format(), must(scenario.Parse(name, text)).Format()
		if string(got) != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
	}
}

func TestBadStudiesAreRejected(t *testing.T) {
	t.Parallel()
	ten := "=10,11,12,13,14,15,16,17,18,19,20"
	for want, vary := range map[string][]string{
		"expected KEY=VALUE":              {"cluster.osds"},
		"a value is empty":                {"cluster.osds=6,"},
		"the value 6 is repeated":         {"cluster.osds=6, 6"},
		"set the same key":                {"hardware.disk=ssd", "hardware=null"},
		"did you mean osds":               {"cluster.osd=6"},
		"with cluster.osds=many: ":        {"cluster.osds=6,many"},
		"the list has 3 items":            {"steps[3].at=1s"},
		"select an item":                  {"steps.at=1s"},
		"no list cluster":                 {"cluster[0]=1"},
		"which has no keys":               {"cluster.osds.x=1"},
		"invalid YAML":                    {"hardware={disk: ssd"},
		"expected one value":              {"cluster.osds=6\nother: 1"},
		"missing.yaml":                    {"hardware=missing.yaml"},
		"expected 1 to 1000 combinations": {"cluster.osds" + ten, "cluster.pg_num" + ten, "data.objects" + ten},
	} {
		if _, err := newPlan("small.yaml", small, vary...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", vary, err, want)
		}
	}
	_, err := newPlan("small.yaml", small+"secnds: 1\n", "cluster.osds=7")
	if err == nil || !strings.HasPrefix(err.Error(), "small.yaml:10:1: ") {
		t.Errorf("a mistake in the file is reported as: %v", err)
	}
}

func FuzzVary(f *testing.F) {
	for _, seed := range []string{"cluster.osds=6,7", `about='a,''b',"c\","`, "steps[0]={do: wait, at: 1s},null", "hardware.nic=1Gbit/s"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseVary(text)
		if err != nil {
			return
		}
		if again, err := ParseVary(v.String()); err != nil || !reflect.DeepEqual(again, v) {
			t.Errorf("%q is printed as %q, which is parsed as %q, %v", text, v, again, err)
		}
		if _, positions, _, _ := axisOf(v); len(positions) != len(v.Values) {
			t.Errorf("%q has the positions %v", text, positions)
		}
	})
}

func TestAxes(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]struct {
		positions []float64
		log       bool
	}{
		"1,2,4,8": {[]float64{1, 2, 4, 8}, true}, "1,5,10": {[]float64{1, 5, 10}, false}, "0 %,70%": {[]float64{0, 70}, false},
		"4KiB,4MiB,64KiB": {[]float64{4096, 4 << 20, 65536}, true}, "30s,1m": {[]float64{30, 60}, false},
		"100MB/s,1Gbit/s": {[]float64{100e6, 125e6}, false}, "hdd,ssd": {[]float64{0, 1}, false}, "1Gbit/s,null": {[]float64{0, 1}, false},
	} {
		axis, positions, _, _ := axisOf(must(ParseVary("key=" + values)))
		if !slices.Equal(positions, want.positions) || axis.Log != want.log {
			t.Errorf("%s: got %v, log %v; want %v", values, positions, axis.Log, want)
		}
	}
}

// TestSimulatedRunsAreReproducible also checks that a key reaches the simulator: hard disks are slower than flash.
func TestSimulatedRunsAreReproducible(t *testing.T) {
	t.Parallel()
	p := must(newPlan("small.yaml", small+"seconds: 6\n", "hardware.disk=hdd,nvme"))
	p.LastSeed = 1
	d := must(p.Open(t.TempDir()))
	must(0, d.Run(t.Context(), Options{Jobs: 2, Progress: func(string) {}}))
	s := must(d.summarize())
	hdd, nvme := s.Points[0], s.Points[1]
	if len(s.Failures) > 0 || hdd.Bottleneck != "disk" || hdd.Means["read_p50_ms"].Mean < 8 || nvme.Means["read_p50_ms"].Mean > 1 {
		t.Errorf("got %+v", s)
	}
	again := sim.Run(sim.Options{Seed: 1, Scenario: must(scenario.Parse("", []byte(read(d.path, pointFile(0)))))})
	if first := hdd.results[0]; !slices.Equal(again.Measured.Columns(), first.cells()) || len(timeline(first.Measured)) != len(panels) {
		t.Errorf("the point's file gives %v, but the study has %v", again.Measured.Columns(), first.cells())
	}
}

// fake is a runner whose recovery takes as many seconds as the scenario has OSDs, plus the seed. Seed 3 of nine OSDs
// fails without a measurement.
func fake(count *atomic.Int32) runner {
	return func(_ context.Context, j *job) (*Result, error) {
		count.Add(1)
		s, seed := j.scenario, j.seed
		if s.OSDs == 9 && seed == 3 {
			return newResult(nil, "a, \"problem\"\nwith details"), nil
		}
		return newResult(&measure.Result{Recovery: new(time.Duration(s.OSDs+int(seed)) * time.Second)}, ""), nil
	}
}

func runStudy(ctx context.Context, path string, r runner, shard Shard) (*Summary, error) {
	d, err := must(newPlan("small.yaml", small, "cluster.osds=6,9")).Open(path)
	if err != nil {
		return nil, err
	}
	err = d.runWith(ctx, r, Options{Jobs: 2, Shard: shard, Progress: func(string) {}})
	return must(d.Publish()), err
}

func TestResults(t *testing.T) {
	t.Parallel()
	path := t.TempDir()
	s := must(runStudy(t.Context(), path, fake(new(atomic.Int32)), Shard{}))
	var got []string
	for _, row := range must(csv.NewReader(strings.NewReader(read(path, resultsFile))).ReadAll()) {
		got = append(got, strings.Join(append(row[:5:5], row[27]), "|")) // as in release 0.4
	}
	want := []string{
		"cluster.osds|seed|verdict|recovery_seconds|degraded_seconds|problem",
		"6|1|ok|7.000|0.000|", "6|2|ok|8.000|0.000|", "6|3|ok|9.000|0.000|",
		"9|1|ok|10.000|0.000|", "9|2|ok|11.000|0.000|", `9|3|failed|||a, "problem"`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	rows := s.table(s.quantities(), quantity.title).Rows
	if want := [][]string{{"6", "3/3", "8.00 ± 2.48"}, {"9", "2/3", "≥ 7.00"}}; !reflect.DeepEqual(rows, want) {
		t.Errorf("got %q, want %q", rows, want)
	}
	if html := read(path, reportFile); !strings.Contains(html, "zeph sim run --scenario "+path+"/points/2.yaml --seed 3") {
		t.Errorf("the report is missing a command:\n%s", html)
	}
	if !strings.HasPrefix(read(path, "figures/recovery_seconds.pdf"), "%PDF") {
		t.Error("the figure is not a PDF file")
	}
}

func read(dir, name string) string { return string(must(os.ReadFile(filepath.Join(dir, name)))) }

func TestFiguresShowEachPointInItsPlace(t *testing.T) {
	t.Parallel()
	d := must(must(newPlan("small.yaml", small, "cluster.pg_num=16,8", "cluster.osds=6,7,8", "cluster.mons=1,3")).Open(t.TempDir()))
	for point := range d.points() {
		s := must(scenario.Parse("", []byte(read(d.path, pointFile(point)))))
		code := time.Duration(100*s.PGs+10*s.OSDs+s.Mons) * time.Second
		must(0, d.addResult(run{point, 1}, newResult(&measure.Result{Recovery: &code}, "")))
	}
	figures := must(d.summarize()).figures()
	if len(figures) != 2 || figures[1].Caption != "recovery_seconds-2; cluster.mons = 3" {
		t.Fatalf("got %+v", figures)
	}
	if line := figures[1].Series[2]; line.Name != "osds = 8" || line.Points[0].Y != 883 || line.Points[1].Y != 1683 {
		t.Errorf("got %+v", line)
	}
}

func TestEveryWayToFinishGivesTheSameResults(t *testing.T) {
	t.Parallel()
	var count atomic.Int32
	whole := t.TempDir()
	must(runStudy(t.Context(), whole, fake(&count), Shard{}))
	check := func(how, path string) {
		t.Helper()
		if n := count.Swap(0); n != 6 || read(path, resultsFile) != read(whole, resultsFile) ||
			strings.ReplaceAll(read(path, reportFile), path, whole) != read(whole, reportFile) {
			t.Errorf("%s: %d runs gave\n%s", how, n, read(path, resultsFile))
		}
	}
	check("at once", whole)

	path := t.TempDir()
	ctx, cancel := context.WithCancel(t.Context())
	s, err := runStudy(ctx, path, func(ctx context.Context, j *job) (*Result, error) {
		if j.seed == 2 {
			cancel()
			return nil, ctx.Err()
		}
		return fake(&count)(ctx, j)
	}, Shard{})
	if !errors.Is(err, context.Canceled) || s.Finished > 2 {
		t.Errorf("the interrupted study finished %d runs: %v", s.Finished, err)
	}
	must(runStudy(t.Context(), path, fake(&count), Shard{}))
	check("continued", path)

	path = t.TempDir()
	done := make(chan *Summary)
	for _, shard := range []string{"0/2", "1/2"} {
		go func() { done <- must(runStudy(t.Context(), path, fake(&count), must(ParseShard(shard)))) }()
	}
	<-done
	<-done
	check("shards in one directory", path)

	shards := []string{t.TempDir(), t.TempDir()}
	for i, shard := range []string{"1/2", "2/2"} {
		must(runStudy(t.Context(), shards[i], fake(&count), must(ParseShard(shard))))
	}
	path = filepath.Join(t.TempDir(), "merged")
	must(must(Merge(path, shards)).Publish())
	check("merged", path)
}

func TestOtherInputsAreNeverMixedIn(t *testing.T) {
	t.Parallel()
	home, path := t.TempDir(), t.TempDir()
	text := strings.Replace(small, "{disk: hdd}", "machine.yaml", 1)
	plan := func(machine, text, vary string) *Plan {
		must(0, os.WriteFile(filepath.Join(home, "machine.yaml"), []byte(machine), 0o644))
		return must(newPlan(filepath.Join(home, "small.yaml"), text, vary))
	}
	must(plan("disk: hdd", text, "cluster.osds=6,9").Open(path))
	for what, other := range map[string]func() *Plan{
		"values":        func() *Plan { return plan("disk: hdd", text, "cluster.osds=6,10") },
		"scenario":      func() *Plan { return plan("disk: hdd", text+"heal: 5\n", "cluster.osds=6,9") },
		"hardware file": func() *Plan { return plan("disk: ssd", text, "cluster.osds=6,9") },
		"version":       func() *Plan { p := plan("disk: hdd", text, "cluster.osds=6,9"); p.Version = "9"; return p },
	} {
		if _, err := other().Open(path); !errors.Is(err, ErrOtherStudy) {
			t.Errorf("continuing with another %s: %v", what, err)
		}
		if _, err := Merge(t.TempDir(), []string{path, must(other().Open(t.TempDir())).path}); !errors.Is(err, ErrOtherStudy) {
			t.Errorf("merging with another %s: %v", what, err)
		}
	}
	must(0, os.RemoveAll(home))
	again := must(newPlan(filepath.Join(path, scenarioFile), read(path, scenarioFile), "cluster.osds=6,9"))
	if _, err := again.Open(path); err != nil {
		t.Errorf("the stored scenario does not repeat the study: %v", err)
	}
	must(0, os.Remove(filepath.Join(path, studyFile)))
	if _, err := again.Open(path); !errors.Is(err, ErrOtherStudy) {
		t.Errorf("files that belong to no study would be replaced: %v", err)
	}
}
