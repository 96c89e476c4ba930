package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/core/cephreply"
	"zeph/internal/test/script"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

var realCeph = flag.Bool("ceph", false, "start a real Ceph cluster, and record its output for TestAgainstCeph")

const (
	cephCases    = "testdata/ceph/cases.txt" // the file itself documents its syntax and options
	cephRecorded = "testdata/ceph/recorded.txt"
	cephOmitted  = "testdata/ceph/omitted.txt"
)

// cephStep is one execution of a test case, in one cluster state and with one output format.
type cephStep struct {
	state, line string
	name        string // the command line, plus a number if the same line occurs more than once
	section     string
	options     map[string]string
}

func (s *cephStep) has(option string) bool { _, ok := s.options[option]; return ok }
func (s *cephStep) isJSON() bool           { return strings.HasSuffix(s.line, " --format json") }
func (s *cephStep) key() string            { return s.state + "\t" + s.name }

// readCephSteps returns the steps in batches, each of which starts from a settled cluster.
func readCephSteps(t *testing.T) (batches [][]cephStep) {
	sections, section := make(map[string][]cephStep), ""
	for line := range strings.Lines(readFile(t, cephCases)) {
		line, options, _ := strings.Cut(strings.TrimSpace(line), "#")
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "[") {
			section = strings.Trim(line, "[]")
		} else if line != "" {
			s := cephStep{line: line, section: section, options: make(map[string]string)}
			for _, option := range splitWords(options) {
				name, value, _ := strings.Cut(option, "=")
				if s.options[name] = value; !slices.Contains(strings.Fields("own header mask maps extra no-json confirm exit stream"), name) {
					t.Fatalf("%s: unknown option %q", line, name)
				}
			}
			sections[section] = append(sections[section], s)
		}
	}
	seen := make(map[string]int)
	for _, plan := range []string{"healthy setup", "healthy queries objects", "healthy changes", "down queries objects", "inactive queries"} {
		var batch []cephStep
		state, names, _ := strings.Cut(plan, " ")
		for name := range strings.FieldsSeq(names) {
			for _, s := range sections[name] {
				formats := []string{" --format json", ""}
				if isChange := name == "setup" || name == "changes"; isChange && !s.has("no-json") {
					formats = formats[:1]
				}
				for _, format := range formats {
					s := s
					s.state, s.line = state, s.line+format
					s.name = s.line
					if seen[s.key()]++; seen[s.key()] > 1 {
						s.name += fmt.Sprintf(" (%d)", seen[s.key()])
					}
					batch = append(batch, s)
				}
			}
		}
		batches = append(batches, batch)
	}
	return batches
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// cephOutput is what a command printed, and its exit code.
type cephOutput struct {
	Code           int
	Stdout, Stderr string
}

// comparedCluster is a Ceph or Zeph cluster with one monitor, three OSDs on the hosts h0 to h2, and a pool named demo.
type comparedCluster interface {
	kill(osd string)
	// waitFor waits until the given number of OSDs are up and every PG's state matches the pattern.
	waitFor(up int, state *regexp.Regexp)
	run(ctx context.Context, words []string, stdout, stderr io.Writer) (code int)
}

var cephStates = map[string]struct {
	kill string
	up   int
	pgs  string
}{
	"healthy":  {"", 3, `^active\+clean$`},
	"down":     {"2", 2, `^active\+undersized(\+degraded)?$`},
	"inactive": {"1", 1, `^(peered\+undersized(\+degraded)?|undersized(\+degraded)?\+peered)$`},
}

// observe puts the cluster into each state that the batches need and runs their steps. It returns the output of every
// step except those for which skip returns true.
func observe(t *testing.T, c comparedCluster, batches [][]cephStep, skip func(*cephStep) bool) map[string]cephOutput {
	dir := t.TempDir()
	files := strings.NewReplacer("FILE", filepath.Join(dir, "file"), "MAP", filepath.Join(dir, "map"))
	if err := os.WriteFile(files.Replace("FILE"), []byte("hello\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	outputs := make(map[string]cephOutput)
	run := func(s *cephStep) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		stdout, stderr := &stoppingWriter{}, &bytes.Buffer{}
		if s.has("stream") {
			stdout.stop = stop
		}
		words := splitWords(files.Replace(s.line))
		if s.has("confirm") {
			words = append(words, "--yes")
		}
		code := c.run(ctx, words, stdout, stderr)
		if s.has("stream") && ctx.Err() != nil {
			code = 0
		}
		mu.Lock()
		defer mu.Unlock()
		outputs[s.key()] = cephOutput{code, stdout.text.String(), stderr.String()}
	}
	settled := cephStates["healthy"]
	for _, batch := range batches {
		state := cephStates[batch[0].state]
		if state.kill != "" {
			c.waitFor(settled.up, regexp.MustCompile(settled.pgs))
			c.kill(state.kill)
		}
		settled = state
		c.waitFor(state.up, regexp.MustCompile(state.pgs))
		var all sync.WaitGroup
		slots := make(chan struct{}, map[bool]int{true: 4, false: 1}[batch[0].section == "queries"])
		for _, s := range batch {
			if !skip(&s) {
				slots <- struct{}{}
				all.Go(func() { run(&s); <-slots })
			}
		}
		all.Wait()
	}
	return outputs
}

// stoppingWriter collects output. If stop is set, the first write calls stop, to interrupt a command that would never
// exit.
type stoppingWriter struct {
	text bytes.Buffer
	stop func()
}

func (w *stoppingWriter) Write(p []byte) (int, error) {
	if w.stop != nil {
		w.stop()
	}
	return w.text.Write(p)
}

// zephCluster implements comparedCluster for Zeph.
type zephCluster struct {
	*zephtest.Cluster
	t      *testing.T
	client *client.Client
}

func startZephCluster(t *testing.T) *zephCluster {
	c := &zephCluster{Cluster: zephtest.Start(t, 1, 3, zephtest.Auth()), t: t}
	// Each batch needs one state throughout, so no timeout may change the map on a busy machine. A killed OSD is still
	// marked down at once, because it refuses connections.
	for _, timeout := range []string{"mon_osd_down_out_interval", "mon_osd_report_timeout", "osd_heartbeat_grace"} {
		c.Command(nil, "config set", client.Args{"who": "global", "name": timeout, "value": "3600"})
	}
	for _, id := range []string{"1", "2"} { // the statistics must not depend on which OSD happens to be a PG's primary
		c.Command(nil, "osd primary-affinity", client.Args{"id": id, "weight": "0"})
	}
	c.Pool("demo")
	c.client = c.Client()
	return c
}

func (c *zephCluster) kill(osd string) { c.Kill("osd." + osd) }

func (c *zephCluster) waitFor(_ int, state *regexp.Regexp) {
	c.Wait(state.String(), func(s *status.Status) bool {
		if s.OSDs.Up < 3 && s.PGs.Degraded == 0 {
			return false
		}
		stored, _ := c.client.Pool(c.t.Context(), "demo")
		if s.OSDs.Up == 3 && s.Data.Objects == 0 { // the statistics may not include the first write yet
			if _, err := stored.Stat(c.t.Context(), "x"); err == nil {
				return false
			}
		}
		return !slices.ContainsFunc(s.PGs.States, func(n status.StateCount) bool { return !state.MatchString(n.State) })
	})
}

func (c *zephCluster) run(ctx context.Context, words []string, stdout, stderr io.Writer) int {
	return runApp(ctx, &app.App{
		Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr,
		Connect: func(context.Context, *app.App) (app.Commander, error) {
			return shared{app.ClusterConnection{Client: c.client}}, nil
		},
		Open: func(context.Context, *app.App) (*client.Client, error) { return c.Client(), nil },
	}, words)
}

// TestAgainstCeph runs the cases on Zeph, and compares exit codes, JSON keys and types, and text patterns with results
// recorded from a real Ceph. With -ceph, it first starts Ceph and records those results again.
func TestAgainstCeph(t *testing.T) {
	t.Parallel()
	batches := readCephSteps(t)
	steps := slices.Concat(batches...)
	isRejected := func(s *cephStep) bool { return s.isJSON() && s.has("no-json") }
	if *realCeph {
		t.Run("record", func(t *testing.T) { writeRecording(t, steps, observe(t, startCephCluster(t), batches, isRejected)) })
	}
	recorded, c := readRecording(t), startZephCluster(t)
	outputs := observe(t, c, batches, func(*cephStep) bool { return false })
	omitted := make(map[string]map[string]bool)
	for _, s := range steps {
		got := outputs[s.key()]
		want, ok := recorded[s.key()]
		fail := func(format string, args ...any) {
			t.Errorf("%s: %s: %s\n%.400s%s", s.state, s.name, fmt.Sprintf(format, args...), got.Stdout, got.Stderr)
		}
		switch {
		case isRejected(&s):
			if got.Code == 0 || got.Stdout != "" || !strings.Contains(got.Stderr, "-f json is not supported") {
				fail("the format is not rejected")
			}
		case !ok:
			fail("there is no recording: run make test-ceph")
		case s.has("exit"):
			if code := strconv.Itoa(got.Code); code != s.options["exit"] {
				fail("exit code %s, want %s", code, s.options["exit"])
			}
		case got.Code != want.code:
			fail("exit code %d, but Ceph's is %d", got.Code, want.code)
		default:
			for _, difference := range s.compare(s.shapeOf(got), want.shape, omitted) {
				fail("%s", difference)
			}
		}
	}
	checkOmitted(t, omitted)
	c.checkMonitorReplies()
}

// checkOmitted checks that the Ceph JSON keys missing from Zeph's output match the checked-in list of known omissions.
func checkOmitted(t *testing.T, omitted map[string]map[string]bool) {
	text := "# Keys of Ceph's JSON that Zeph omits, by the command or the key that contains them.\n" +
		"# Written by: go test ./internal/cli -run AgainstCeph -update\n"
	for _, parent := range slices.Sorted(maps.Keys(omitted)) {
		text += parent + ": " + strings.Join(slices.Sorted(maps.Keys(omitted[parent])), " ") + "\n"
	}
	if *script.Update {
		if err := os.WriteFile(cephOmitted, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if reviewed := readFile(t, cephOmitted); reviewed != text {
		changed := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return strings.Contains(reviewed, line+"\n") })
		t.Errorf("Zeph omits other keys than %s lists; if that is intended, run with -update:\n%s", cephOmitted, strings.Join(changed, "\n"))
	}
}

// checkMonitorReplies sends the monitors every command that mon_command can send, with valid and invalid arguments.
func (c *zephCluster) checkMonitorReplies() {
	valid := client.Args{"property": "id", "ids": "0", "bucket": "h0", "name": "default", "id": "0", "pool": "demo", "poolstr": "demo", "object": "x",
		"node": "h0", "class": "ssd", "osd": "0", "pgid": "1.0", "who": "osd.0", "key": "osd_max_backfills"}
	for prefix, command := range cephreply.Commands {
		if command.Direct {
			continue
		}
		send := func(args client.Args) (result struct{ Errno int }) {
			reply, err := c.client.MonCommand(c.t.Context(), "ceph "+prefix, args)
			if err == nil {
				err = json.Unmarshal(reply.JSON, &result)
			}
			if err != nil {
				c.t.Errorf("mon_command %s %v: %v", prefix, args, err)
			}
			return result
		}
		args := client.Args{"format": "json"}
		for name := range strings.FieldsSeq(command.Args) {
			if name, required := strings.CutSuffix(name, "!"); required {
				args[name] = valid[name]
			}
		}
		if result := send(args); result.Errno != 0 && !strings.HasSuffix(prefix, "ok-to-stop") {
			c.t.Errorf("mon_command %s %v: errno %d", prefix, args, result.Errno)
		}
		for name := range strings.FieldsSeq(strings.ReplaceAll(command.Args, "!", "")) {
			for _, value := range []string{"99", "?", ",", ""} {
				odd := maps.Clone(args)
				odd[name], odd["format"] = value, "plain"
				send(odd)
			}
		}
	}
}
