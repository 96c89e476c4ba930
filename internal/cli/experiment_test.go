package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/experiment"
	"zeph/internal/test/testenv"
)

const smallStudy = `
cluster: {mons: 1, osds: 4}
data: {objects: 32, size: 256KiB}
workload: {size: 4KiB, reads: 50 %, arrivals: 100/s}
steps:
  - {at: 500ms, do: kill, osd: 1}
  - {after: 500ms, do: out, osd: 1}
  - {when: clean, do: wait}
seconds: 5
`

func TestExperimentRejectsBeforeItWrites(t *testing.T) {
	t.Parallel()
	file, out := filepath.Join(t.TempDir(), "small.yaml"), filepath.Join(t.TempDir(), "out")
	if err := os.WriteFile(file, []byte(smallStudy), 0o644); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"--vary cluster.osds=4,0":                     "with cluster.osds=0",
		"--seeds 1-":                                  "at most 100000 runs",
		"--shard 3/2":                                 "expected I/N",
		"--target compose":                            "expected sim or lab",
		"--merge --seeds 1":                           "does not apply to --merge",
		"--target lab --jobs 2":                       "one at a time",
		"--target lab --vary hardware.disk=hdd":       "only this machine's hardware",
		"--target lab --vary hardware.shared=true":    "only this machine's hardware",
		"--target lab --vary cluster.zones=2":         "does not support: cluster.zones",
		"--target lab --vary steps[0].do=rot":         "does not support: rot",
		"--target lab --vary faults=[{kind:\tcrash}]": "does not support: faults",
	} {
		var stdout, stderr bytes.Buffer
		code := run(t.Context(), append([]string{"experiment", file, "--out", out}, strings.Split(args, " ")...), &stdout, &stderr)
		if _, err := os.Stat(out); code != cmdline.ExitUsage || !strings.Contains(stderr.String(), want) || err == nil {
			t.Errorf("%s: exit code %d, want %q, got: %s", args, code, want, &stderr)
		}
	}
}

func TestSimulatorRejectsTheMessenger(t *testing.T) {
	t.Setenv("ZEPH_MESSENGER", "") // the flag sets it
	file := filepath.Join(t.TempDir(), "tiny.yaml")
	if err := os.WriteFile(file, []byte("cluster: {mons: 1, osds: 3, pg_num: 1}\nseconds: 1"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"sim", "run", "--seed", "1", "--scenario", file},
		{"experiment", file, "--seeds", "1", "--out", t.TempDir()},
	} {
		var stdout, stderr bytes.Buffer
		code := run(t.Context(), append(args, "--messenger", "zmq4"), &stdout, &stderr)
		if code != 2 || !strings.Contains(stderr.String(), "--messenger: it applies only to real connections") {
			t.Errorf("%s: exit code %d: %s", args, code, &stderr)
		}
	}
}

// TestLabAgreesWithSimulator runs one file on both targets. Their speeds depend on the machine, but the requests and
// the data that has to be recovered do not.
func TestLabAgreesWithSimulator(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := newTerminal(t)
	t.Cleanup(func() { _ = x.command("chaos", "clean").Run() })
	x.write("machine.yaml", "{disk: ssd, shared: true}")
	// A lab's placement varies between runs, so kill an OSD that has every object.
	x.write("small.yaml", `
hardware: machine.yaml
cluster: {mons: 1, osds: 4, pg_num: 1}
settings: {mon_osd_down_out_interval: 1s}
data: {objects: 32, size: 256KiB}
workload: {size: 4KiB, reads: 50 %, arrivals: 100/s}
steps:
  - {at: 500ms, do: kill, on: primary of pg 1.0}
  - {when: health OSD_DOWN, do: wait}
  - {when: clean, do: wait}
`)
	var recovered []float64
	for _, target := range []string{"sim", "lab"} {
		var s experiment.Summary
		out := x.run(cmdline.ExitDone, "experiment", "small.yaml", "--seeds", "1", "--target", target, "--out", target, "-o", "json")
		if err := json.Unmarshal([]byte(out), &s); err != nil {
			t.Fatal(err)
		}
		means := s.Points[0].Means
		for _, column := range []string{"recovery_seconds", "degraded_seconds", "read_p50_ms", "write_p99_ms", "ops_per_second",
			"live_marked_down", "detection_seconds"} {
			if means[column].N != 1 {
				t.Errorf("%s has no %s: %s", target, column, out)
			}
		}
		recovered = append(recovered, means["recovered_bytes"].Mean)
	}
	if ratio := recovered[0] / recovered[1]; !(ratio > 0.5 && ratio < 2) {
		t.Errorf("the simulator recovered %.0f bytes, and the lab %.0f", recovered[0], recovered[1])
	}
	if left, _ := filepath.Glob(filepath.Join(x.dir, "lab", "lab-*")); left != nil {
		t.Errorf("left behind: %v", left)
	}
}

// The lab must end the run with the trace, although the other workloads never end.
func TestLabMeasuresEachWorkload(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := newTerminal(t)
	t.Cleanup(func() { _ = x.command("chaos", "clean").Run() })
	x.write("t.csv", "time,operation,object,size\n0,read,x,4096\n1,write,x,4096\n")
	x.write("three.yaml", `
cluster: {mons: 1, osds: 1, pools: [{name: a, pg_num: 1, size: 1}, {name: b, pg_num: 1, size: 1}]}
workloads:
  - {name: open, pool: a, objects: 2, reads: 100 %, arrivals: 50/s}
  - {name: closed, pool: b, objects: 2, reads: 0 %, writers: 1, think: 10ms}
  - {name: replay, pool: b, trace: t.csv, writers: 1}
`)
	var s experiment.Summary
	out := x.run(cmdline.ExitDone, "experiment", "three.yaml", "--seeds", "1", "--target", "lab", "-o", "json")
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		t.Fatal(err)
	}
	for column, runs := range map[string]int{
		"open.read_p50_ms": 1, "open.write_p50_ms": 0, "closed.read_p50_ms": 0, "closed.write_p50_ms": 1,
		"replay.read_p50_ms": 1, "replay.write_p50_ms": 1,
	} {
		if s.Points[0].Means[column].N != runs {
			t.Errorf("expected %d values of %s: %s", runs, column, out)
		}
	}
}
