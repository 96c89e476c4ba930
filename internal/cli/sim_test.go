package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

// traceTexts matches the fields of a simulation trace that are excluded from the trace's hash.
var traceTexts = regexp.MustCompile(`,"(text|error|message|args|key)":"(\\.|[^"\\])*"|,"on":"\w+\.\w+"`)

// TestSimRun checks that the printed hash matches the trace, and that the exit code reflects whether the run passed.
func TestSimRun(t *testing.T) {
	t.Parallel()
	trace := filepath.Join(t.TempDir(), "trace")
	var out, errs bytes.Buffer
	args := []string{"sim", "run", "--seed", "7", "--pgs", "1", "--osds", "3", "--mons", "1", "--seconds", "2", "--faults", "reset", "--end", "healed", "--trace", trace, "-o", "json"}
	if code := run(context.Background(), args, &out, &errs); code != cmdline.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, out.String(), errs.String())
	}
	var r struct {
		Seed   uint64 `json:"seed"`
		OK     bool   `json:"ok"`
		Hash   string `json:"trace_hash"`
		Replay string `json:"replay"`
	}
	if err := json.Unmarshal(out.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	lines, err := os.ReadFile(trace)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(traceTexts.ReplaceAll(lines, nil))
	if want := hex.EncodeToString(sum[:]); r.Seed != 7 || !r.OK || r.Hash != want {
		t.Errorf("seed %d, ok %v, hash %s, the trace's is %s", r.Seed, r.OK, r.Hash, want)
	}
	if want := "zeph sim run --seed 7 --mons 1 --osds 3 --pgs 1 --seconds 2 --faults reset --end healed"; r.Replay != want {
		t.Errorf("replay: %s", r.Replay)
	}
}

func TestSimSearch(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	args := []string{"sim", "search", "--seeds", "1-2", "--pgs", "1", "--osds", "3", "--seconds", "1", "--faults", "none"}
	if code := run(context.Background(), args, &out, &errs); code != cmdline.ExitDone || !strings.HasPrefix(out.String(), "2 runs, 0 bad: ") {
		t.Errorf("exit code %d: %s%s", code, out.String(), errs.String())
	}
}

func TestSimSearchForAWhile(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	args := []string{"sim", "search", "--seeds", "5-", "--for", "1ns", "-j", "1", "-o", "json", "--pgs", "1", "--osds", "3", "--seconds", "1", "--faults", "none"}
	if code := run(context.Background(), args, &out, &errs); code != cmdline.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, out.String(), errs.String())
	}
	var r struct{ First, Last, Runs int }
	if err := json.Unmarshal(out.Bytes(), &r); err != nil || r.First != 5 || r.Last != 5 || r.Runs != 1 {
		t.Errorf("%v: %s", err, out.String())
	}
}

func TestSimRefuses(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"sim run":                         "--seed is missing",
		"sim run --seed x":                `--seed "x": expected a number`,
		"sim run --seed 1 --faults flood": `fault "flood": did you mean load?`,
		"sim run --seed 1 --mons 2":       "2 monitors: expected an odd number",
		"sim run --seed 1 --end well":     `end "well": expected one of`,
		"sim run --seed 1 --osds -3":      "--osds -3: expected a positive number",
		"sim run --seed 1 --detail":       "requires --trace",
		"sim run --seed 1 --pg 1.0":       "require --diagram",
		"sim search --seeds 9-1":          "expected the first and the last seed",
		"sim search --seeds 9-":           "expected a duration",
	} {
		var out, errs bytes.Buffer
		if code := run(context.Background(), strings.Fields(args), &out, &errs); code != cmdline.ExitUsage || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d, %s%s", args, code, out.String(), errs.String())
		}
	}
}

// scenarioOf writes a small scenario, followed by the extra text "more", to a file and returns its path.
func scenarioOf(t *testing.T, more string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "mine.yaml")
	text := "cluster: {mons: 1, osds: 3, pg_num: 1}\nworkload: {writers: 1, objects: 4}\nsteps:\n  - {at: 1s, do: kill, osd: 1, for: 1s}\nseconds: 4\n" + more
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestSimScenario checks that the report lists the injected faults and the cluster's reactions, and that the run is
// reproducible.
func TestSimScenario(t *testing.T) {
	t.Parallel()
	file := scenarioOf(t, "expect: [healthy within 10s]\n")
	stdout, stderr, code := zeph("sim", "run", "--seed", "3", "--scenario", file)
	if code != cmdline.ExitDone || stderr != "" {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{"step    kill osd.1 for 1s\n", "osd.1 marked down\n", "step    start: osd.1\n", "as expected healthy within 10s\n", "  kill      once; ", "verdict     ok\n"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("%q is not in\n%s", want, stdout)
		}
	}
}

// TestStoryTimeSelectsDiagram checks that a time from the story, as it is printed, selects the same event in a diagram.
func TestStoryTimeSelectsDiagram(t *testing.T) {
	t.Parallel()
	run := []string{"sim", "run", "--seed", "3", "--scenario", scenarioOf(t, "")}
	story, _, _ := zeph(run...)
	at := regexp.MustCompile(`(\d+\.\d+) s +step +start`).FindStringSubmatch(story)
	if at == nil {
		t.Fatal(story)
	}
	file := filepath.Join(t.TempDir(), "d.mmd")
	zeph(append(run, "--diagram", file, "--pg", "1.0", "--from", at[1])...)
	diagram, err := os.ReadFile(file)
	first := regexp.MustCompile(`: (\d+\.\d\d)\d+ (.*)`).FindSubmatch(diagram)
	if err != nil || first == nil || string(first[1]) != at[1] || !strings.Contains(string(diagram), string(first[1])+"0000 start") {
		t.Errorf("the story starts osd.1 at %s: %v\n%.600s", at[1], err, diagram)
	}
}

// TestDiagramOfViolation checks that a failing run needs no filter, and that a diagram leaves the trace unchanged.
func TestDiagramOfViolation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	run := []string{"sim", "run", "--seed", "3", "--diagram", filepath.Join(dir, "d.mmd"), "--scenario"}
	zeph(append(run, scenarioOf(t, "expect: [available at most 1 %]\n"), "--messages", "9")...)
	if d := read("d.mmd"); strings.Count(d, ">>") > 9 || !strings.Contains(d, "omitted") || !strings.HasSuffix(d, "not as expected\n") {
		t.Errorf("expected at most 9 messages, a gap, and the violation:\n%s", d)
	}
	zeph(append(run, scenarioOf(t, ""), "--pg", "1.0", "--trace", filepath.Join(dir, "trace"))...)
	if d := read("d.mmd"); !strings.Contains(d, "ok, version") || strings.Contains(read("trace"), `"summary"`) {
		t.Errorf("the summaries belong in the diagram, not in the trace:\n%s", d)
	}
}

// TestSimFailureHelps checks that a violation is printed with everything needed to reproduce the run.
func TestSimFailureHelps(t *testing.T) {
	t.Parallel()
	file := scenarioOf(t, "expect: [no gap over 0s, available at most 1 %]\n")
	stdout, _, code := zeph("sim", "run", "--seed", "3", "--scenario", file, "--mons", "3")
	if code != cmdline.ExitFailed {
		t.Fatalf("exit code %d: %s", code, stdout)
	}
	for _, want := range []string{"last events before the violation", "VIOLATION ", "not as expected: available at most 1 %: every PG was active for ", "\nsource      ",
		"to reproduce it: zeph sim run --seed 3 --scenario " + file + " --mons 3\n"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("%q is not in\n%s", want, stdout)
		}
	}
	stdout, stderr, code := zeph("sim", "search", "--seeds", "3-3", "--scenario", file)
	if code != cmdline.ExitFailed || !strings.Contains(stderr, "seed 3: not as expected: ") || !strings.HasPrefix(stdout, "1 run, 1 bad: ") {
		t.Errorf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestSimScenarios(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"sim scenarios":                             "kill-two-of-three     two of three replicas are down for a while",
		"sim scenarios flapping-osd":                "# What to look at\n",
		"sim scenarios flapping-osd -o json":        `"name": "flapping-osd"`,
		"sim scenarios -o json":                     `"name": "bit-rot-hunt"`,
		"__complete sim scenarios fl":               "flapping-osd\n",
		"__complete sim run --scenario kill":        "kill-two-of-three\n",
		"__complete sim run --faults cr":            "crash\n",
		"__complete sim search --seeds 1-2 --end h": "healed\n",
	} {
		stdout, _, code := zeph(strings.Fields(args)...)
		if code != cmdline.ExitDone || !strings.Contains(stdout, want) {
			t.Errorf("zeph %s: exit code %d: %q is not in\n%s", args, code, want, stdout)
		}
	}
}

func TestSimScenarioRefused(t *testing.T) {
	t.Parallel()
	file := scenarioOf(t, "ende: lost\n")
	for args, want := range map[string]string{
		"sim run --seed 1 --scenario flaping-osd":         `scenario "flaping-osd": did you mean flapping-osd?`,
		"sim run --seed 1 --scenario ./none.yaml":         "scenario ./none.yaml: no such file",
		"sim run --seed 1 --scenario " + file:             file + ":6:1: unknown key \"ende\": did you mean end?\n    ende: lost\n    ^\n",
		"sim run --seed 1 --scenario slow-disk --mons 2":  "2 monitors: expected an odd number",
		"sim run --seed 1 --scenario slow-disk --steps 9": "--steps 9: the scenario has ",
	} {
		_, stderr, code := zeph(strings.Fields(args)...)
		if code != cmdline.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("zeph %s: exit code %d: %q is not in\n%s", args, code, want, stderr)
		}
	}
	if _, stderr, code := zeph("sim", "scenarios", "nothing"); code != cmdline.ExitFailed || !strings.Contains(stderr, "expected one of: add-ten-osds") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
