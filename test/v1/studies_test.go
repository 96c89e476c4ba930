package v1

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// study is a directory with scenario files and the results of zeph experiment.
type study struct {
	t   *testing.T
	dir string
}

func (s study) zeph(p programs, args ...string) {
	s.t.Helper()
	cmd := exec.Command(p.zeph(), args...)
	cmd.Dir = s.dir
	run(s.t, cmd)
}

func (s study) read(name string) []byte { return readFile(s.t, s.dir, name) }

// results returns the heads of the columns in a results.csv, and the columns by name.
func (s study) results(out string) (heads []string, columns map[string][]string) {
	rows, err := csv.NewReader(bytes.NewReader(s.read(out + "/results.csv"))).ReadAll()
	must(s.t, err)
	columns = make(map[string][]string)
	for _, row := range rows[1:] {
		for i, name := range rows[0] {
			columns[name] = append(columns[name], row[i])
		}
	}
	return rows[0], columns
}

// events returns the structure of the events that --trace writes for a scenario.
func (s study) events(p programs, scenario string) output {
	trace := filepath.Join(s.t.TempDir(), "events.jsonl")
	s.zeph(p, "sim", "run", "--seed", "1", "--scenario", scenario, "--trace", trace)
	o := make(output)
	for line := range bytes.Lines(readFile(s.t, trace)) {
		var event any
		must(s.t, json.Unmarshal(line, &event))
		o.add("sim run --trace ", event)
	}
	return o
}

// recordStudy runs and merges the shards of a study that names a hardware file and a trace. Release 0.4's zeph sim
// calibrate wrote the hardware file.
func recordStudy(t *testing.T, r release, dir string) {
	old, s := r.programs(t), study{t, dir}
	must(t, os.CopyFS(dir, os.DirFS("testdata/study")))
	for shard, out := range map[string]string{"1/2": "first", "2/2": "second"} {
		s.zeph(old, "experiment", "replay.yaml", "--vary", "cluster.pg_num=4,8", "--seeds", "1-2", "--shard", shard, "--out", out)
	}
	s.zeph(old, "experiment", "--merge", "first", "second", "--out", "released")
	_, columns := s.results("released")
	events := make(map[string]output)
	for _, scenario := range []string{"replay.yaml", "first/" + columns["scenario"][0]} {
		events[scenario] = s.events(old, scenario)
	}
	writeJSON(t, filepath.Join(dir, factsName), events)
	s.removePDFs()
}

// removePDFs removes the figures that embed fonts. They are large, and no command reads them.
func (s study) removePDFs() { must(s.t, command(s.dir, "find", ".", "-name", "*.pdf", "-delete")) }

// TestStudies has the current zeph merge the shards of a release's study into the same results, extend the study, and
// simulate its points.
func TestStudies(t *testing.T) { forEachRecorded(t, "study", v04, testStudies) }

func testStudies(t *testing.T, r release) {
	now, s := current.programs(t), study{t, r.recording(t, "study", recordStudy)}
	s.zeph(now, "experiment", "--merge", "first", "second", "--out", "current")
	wantHeads, want := s.results("released")
	heads, got := s.results("current")
	if !slices.Equal(heads[:min(len(wantHeads), len(heads))], wantHeads) {
		t.Errorf("the columns are %q, and were %q", heads, wantHeads)
	}
	if !slices.Equal(want["verdict"], []string{"ok", "ok", "ok", "ok"}) {
		t.Fatalf("the release's verdicts are %q", want["verdict"])
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !slices.Equal(got[name], want[name]) {
			t.Errorf("column %s is %q, and was %q", name, got[name], want[name])
		}
	}

	// The current zeph adds a seed to the release's study, and keeps its runs.
	kept := s.read("released/runs/2-2.json")
	s.zeph(now, "experiment", "replay.yaml", "--vary", "cluster.pg_num=4,8", "--seeds", "1-3", "--out", "released")
	rows := s.read("released/results.csv")
	if bytes.Count(rows, []byte(",ok,")) != 6 || !bytes.Equal(kept, s.read("released/runs/2-2.json")) ||
		!bytes.Contains(s.read("released/report.html"), []byte("seeds were added by")) {
		t.Errorf("after adding a seed:\n%s", rows)
	}

	var events map[string]output
	readJSON(t, filepath.Join(s.dir, factsName), &events)
	if len(events) == 0 {
		t.Error("the recording has no events")
	}
	for scenario, released := range events {
		released.compare(t, s.events(now, scenario))
	}
}

// TestRejectedStudies opens a study of release 0.12 that the current zeph would reject, because it has a bare share
// and compares pool types without a CPU.
func TestRejectedStudies(t *testing.T) {
	begin(t)
	s := study{t, v012.recording(t, "rejected-study", func(t *testing.T, r release, dir string) {
		const text = "{cluster: {mons: 1}, hardware: {disk: ssd}, workload: {reads: 0.5}, seconds: 1}"
		must(t, os.WriteFile(filepath.Join(dir, "pools.yaml"), []byte(text), 0o644))
		study{t, dir}.zeph(r.programs(t), "experiment", "--out", "study", "pools.yaml", "--vary", "cluster.k=0,2", "--seeds", "1")
		study{t, dir}.removePDFs()
	})}
	want := s.read("study/results.csv")
	s.zeph(current.programs(t), "experiment", "--out", "study", "--merge", "study")
	if got := s.read("study/results.csv"); !bytes.Equal(got, want) {
		t.Errorf("the results are\n%s\nand were\n%s", got, want)
	}
}
