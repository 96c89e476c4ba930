package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

// event is a line of "go test -json"; see "go doc test2json".
type event struct {
	Action  string
	Package string
	Test    string // empty: the package as a whole
	Output  string
	Elapsed float64 // seconds
}

// shortReason starts a message of each test that -short skips or shortens; see internal/test/testenv.
const shortReason = "not with -short: "

// tally holds the test counts for one job or for all jobs.
type tally struct {
	passed, failed, skipped int
	long                    int      // tests skipped by -short, which make test-all runs
	shortened               []string // top-level tests that were not run in full; may have duplicates
	notes                   []string // skipped and failed tests
}

// summary counts the tests of one job.
type summary struct {
	tally
	out     io.Writer
	running map[string]map[string]*test // by package and name; "" is the package itself
}

// test is a test that has started but not finished.
type test struct {
	parent    *test // nil for a package
	output    strings.Builder
	hasTests  bool
	isPaused  bool // it waits for its turn among the parallel tests
	hasFailed bool // a subtest failed
}

func newSummary(out io.Writer) *summary {
	return &summary{out: out, running: make(map[string]map[string]*test)}
}

// read consumes "go test -json" events until EOF, and counts the results.
func (s *summary) read(events io.Reader) error {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			s.take(e)
		} else {
			s.out.Write(line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read test events: %w", err)
		}
	}
}

func (s *summary) take(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(s.out, e.Output)
	case "start", "run":
		s.begin(e)
	case "output":
		// go test attributes the stacks of a crash to the last test that printed anything, which may have ended.
		t := cmp.Or(s.running[e.Package][e.Test], s.running[e.Package][""])
		if t != nil && !strings.HasPrefix(e.Output, "=== ") {
			t.output.WriteString(e.Output)
		}
	case "pause", "cont":
		if t := s.running[e.Package][e.Test]; t != nil {
			t.isPaused = e.Action == "pause"
		}
	case "pass", "fail", "skip":
		if t := s.running[e.Package][e.Test]; t != nil {
			s.end(e, t)
			delete(s.running[e.Package], e.Test)
		}
	}
}

func (s *summary) begin(e event) {
	if s.running[e.Package] == nil {
		s.running[e.Package] = map[string]*test{"": {}}
	}
	if e.Test != "" {
		t := &test{parent: s.parent(e)}
		t.parent.hasTests = true
		s.running[e.Package][e.Test] = t
	}
}

// parent returns the test or package that contains a test. Test names may themselves contain slashes, so the parent is
// the running test whose name is the longest prefix.
func (s *summary) parent(e event) *test {
	tests := s.running[e.Package]
	for name := e.Test; ; {
		name = name[:max(0, strings.LastIndexByte(name, '/'))]
		if t := tests[name]; t != nil {
			return t
		}
	}
}

func (s *summary) end(e event, t *test) {
	ranInFull := e.Action == "pass" && !strings.Contains(t.output.String(), shortReason)
	if e.Test != "" && !ranInFull {
		top, _, _ := strings.Cut(e.Test, "/")
		s.shortened = append(s.shortened, top)
	}
	if e.Action == "fail" {
		s.fail(e, t)
	} else if e.Test != "" && !t.hasTests {
		s.settle(e, t)
	}
	if e.Test == "" && e.Action != "skip" { // skipped packages have no tests
		took := fmt.Sprintf("%.1fs", e.Elapsed)
		if strings.Contains(t.output.String(), "\t(cached)") {
			took = "(cached)"
		}
		fmt.Fprintf(s.out, "%-4s %s %s\n", e.Action, e.Package, took)
	}
}

// settle counts a test that did not fail.
func (s *summary) settle(e event, t *test) {
	if e.Action == "pass" {
		s.passed++
		return
	}
	reason, _, _ := strings.Cut(t.output.String(), "--- SKIP")
	if strings.Contains(reason, shortReason) {
		s.long++
		return
	}
	s.skipped++
	reason = strings.Join(strings.Fields(reason), " ")
	s.notes = append(s.notes, fmt.Sprintf("skipped: %s %s: %s", e.Package, e.Test, reason))
}

// fail counts a failure, unless a failed subtest was already counted, and prints the output. If a failed package leaves
// tests unfinished, their output is printed too, to show how far the package got.
func (s *summary) fail(e event, t *test) {
	if !t.hasFailed {
		s.failed++
		s.notes = append(s.notes, strings.TrimSpace("failed: "+e.Package+" "+e.Test))
	}
	if t.parent != nil {
		t.parent.hasFailed = true
	}
	fmt.Fprint(s.out, t.output.String())
	if e.Test != "" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.running[e.Package])) {
		if left := s.running[e.Package][name]; name != "" && !left.isPaused {
			fmt.Fprintf(s.out, "%s did not end:\n%s", name, left.output.String())
			s.notes = append(s.notes, "did not end: "+e.Package+" "+name)
		}
	}
}

// check records the result of a job that is not a Go test. The job counts as skipped if its output starts with
// "skipped: " and a reason, which a job prints when a required tool is missing.
func (s *summary) check(name, output string, err error, took time.Duration) {
	action := "pass"
	switch reason, skipped := strings.CutPrefix(output, "skipped: "); {
	case err != nil:
		action = "fail"
		s.failed++
		s.notes = append(s.notes, fmt.Sprintf("failed: %s: %v", name, err))
		fmt.Fprint(s.out, output)
	case skipped:
		action = "skip"
		s.skipped++
		s.notes = append(s.notes, fmt.Sprintf("skipped: %s: %s", name, strings.TrimSpace(reason)))
	default:
		s.passed++
	}
	fmt.Fprintf(s.out, "%s %s %.1fs\n", action, name, took.Seconds())
}

func (t *tally) add(other tally) {
	t.passed += other.passed
	t.failed += other.failed
	t.skipped += other.skipped
	t.long += other.long
	t.shortened = append(t.shortened, other.shortened...)
	t.notes = append(t.notes, other.notes...)
}

func (t *tally) print(out io.Writer) {
	for _, note := range t.notes {
		fmt.Fprintln(out, note)
	}
	if t.long > 0 {
		fmt.Fprintf(out, "left out by -short: %d (make test-all runs every test)\n", t.long)
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", t.passed, t.failed, t.skipped)
}
