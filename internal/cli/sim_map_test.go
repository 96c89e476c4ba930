package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/sim/measure"
)

const (
	smallOSDMap = "simmap/testdata/osdmap.json"
	smallCrush  = "simmap/testdata/crush.txt"
)

// TestSimMovesWhatWhatifMoves gives both commands the same flags. The change invalidates upmaps.
func TestSimMovesWhatWhatifMoves(t *testing.T) {
	t.Parallel()
	dump, err := os.ReadFile(smallOSDMap)
	if err != nil {
		t.Fatal(err)
	}
	ask := func(result any, args ...string) {
		t.Helper()
		stdout, stderr, code := zephWith(dump, append(args, "--osdmap", "-", "--crush", smallCrush, "-o", "json",
			"--bytes", "rbd=48G", "--bytes", "archive=8G", "--data-shards", "archive=2")...)
		if err := json.Unmarshal([]byte(stdout), result); err != nil || code != 0 {
			t.Fatalf("%v: exit code %d, %v: %s%s", args, code, err, stdout, stderr)
		}
	}
	const add, drain = "osd add 3 4 hdd host=fir rack=west", "ceph osd crush reweight osd.7 0"
	var want measure.Movement
	ask(&want, "whatif", add+";"+drain)
	var got struct{ Measured measure.Result }
	ask(&got, "sim", "run", "--seed", "1", "--scale", "200", "--change", add, "--change", drain)
	m := got.Measured.Map
	if m.Differs != 0 || *m.WhatIf != want || m.Moved.PGs != want.PGs || m.Moved.Copies != want.Copies ||
		m.Check == nil {
		t.Errorf("the simulator has %+v and %+v, but whatif has %+v", m, m.WhatIf, want)
	}
}

// TestInvalidUpmapsAreNoMovement makes a change that has no effect, on a map with two replicas of a PG on one host.
func TestInvalidUpmapsAreNoMovement(t *testing.T) {
	t.Parallel()
	dump, err := os.ReadFile(smallOSDMap)
	if err != nil {
		t.Fatal(err)
	}
	const invalid = `"pg_upmap": [{"pgid": "3.8", "osds": [0, 1]}], "pg_upmap_items"`
	dump = bytes.Replace(dump, []byte(`"pg_upmap_items"`), []byte(invalid), 1)
	for _, command := range [][]string{{"whatif"}, {"sim", "run", "--seed", "1", "--scale", "200", "--change"}} {
		args := append(command, "osd reweight 10 1", "--osdmap", "-", "--crush", smallCrush, "--bytes", "rbd=48G")
		stdout, stderr, code := zephWith(dump, args...)
		if code != 0 || !strings.Contains(stdout, "copies moved 0") || !strings.Contains(stdout+stderr, "break their") {
			t.Errorf("%v: exit code %d: %s%s", command, code, stdout, stderr)
		}
	}
}

func TestCompressedReportIsNamed(t *testing.T) {
	t.Parallel()
	for _, command := range [][]string{{"whatif", "osd out 1"}, {"sim", "run", "--seed", "1"}} {
		_, stderr, code := zephWith([]byte("\x1f\x8b\x08\x00"), append(command, "--osdmap", "-")...)
		if code == 0 || !strings.Contains(stderr, "gunzip") {
			t.Errorf("%v: exit code %d: %s", command, code, stderr)
		}
	}
}

func TestStudyKnowsItsMapByContent(t *testing.T) {
	t.Parallel()
	dump, err := os.ReadFile(smallOSDMap)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	study := func(name string, content []byte, more ...string) (string, int) {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, content, 0o644); err != nil {
			t.Fatal(err)
		}
		args := []string{
			"experiment", "--osdmap", file, "--crush", smallCrush, "--pool", "rbd", "--bytes", "rbd=48G",
			"--scale", "200", "--change", "osd out 7", "--seeds", "1", "--out", filepath.Join(dir, "out"),
		}
		stdout, stderr, code := zeph(append(args, more...)...)
		return stdout + stderr, code
	}
	for _, name := range []string{"a.json", "renamed.json"} {
		if text, code := study(name, dump); code != 0 || !strings.Contains(text, "full size: moving the data takes") {
			t.Fatalf("%s: exit code %d: %s", name, code, text)
		}
	}
	rows, _ := os.ReadFile(filepath.Join(dir, "out", "results.csv"))
	if !bytes.Contains(rows, []byte(",full_size_hours,")) {
		t.Errorf("results.csv: %s", rows)
	}
	other := bytes.Replace(dump, []byte("0.75"), []byte("0.85"), 1)
	if text, code := study("a.json", other); code != cmdline.ExitUsage || !strings.Contains(text, "was different") {
		t.Errorf("another map: exit code %d: %s", code, text)
	}
	if text, code := study("a.json", dump, "--target", "lab"); code != cmdline.ExitUsage ||
		!strings.Contains(text, "map") {
		t.Errorf("on a lab: exit code %d: %s", code, text)
	}
	point := filepath.Join(dir, "out", "points", "1.yaml")
	for _, args := range [][]string{
		{"chaos", "run", point}, {"chaos", "run", point, "--target", "compose"}, {"sim", "play", point},
		{"sim", "shrink", "--seed", "1", "--scenario", point},
	} {
		if _, stderr, code := zeph(args...); code != cmdline.ExitUsage || !strings.Contains(stderr, " map") {
			t.Errorf("%v: exit code %d: %s", args, code, stderr)
		}
	}
}

// TestDataDoesNotFit loses a host of a cluster that is too full for that. The simulator leaves out the large pool.
func TestDataDoesNotFit(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "out.yaml")
	if err := os.WriteFile(file, []byte("steps: [{at: 1s, do: out, osd: 3}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{
		{"whatif", "osd out h3"},
		{"sim", "run", "--seed", "1", "--pool", "ec", "--change", "osd out h3"},
		{"sim", "run", "--seed", "1", "--pool", "ec", "--scenario", file},
	} {
		args := append(command, "--osdmap", "space/testdata/report.json", "--bytes", "rep=750M")
		stdout, stderr, code := zephWith(nil, args...)
		before, after, _ := strings.Cut(stdout, "WARNING: not enough space: 3 OSDs")
		if code != 0 || strings.Count(before, "\n") > 1 || !strings.Contains(after, "106.5 % full") {
			t.Errorf("%v: exit code %d: %s%s", command, code, stdout, stderr)
		}
	}
}
