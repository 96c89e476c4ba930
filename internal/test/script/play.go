package script

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Update is the -update flag. Tests that use other golden files share it.
var Update = flag.Bool("update", false, "update golden files with the current results")

// Machine executes the commands of one script, in order.
type Machine func(command string) Result

// Result holds a command's output and exit code.
type Result struct {
	Output string // lines of text; the final newline is optional
	Errors string // standard error, in the same form
	Code   int    // exit code
}

// Lines returns a result that has these lines of output.
func Lines(lines []string) Result {
	var output strings.Builder
	for _, line := range lines {
		output.WriteString(line + "\n")
	}
	return Result{Output: output.String()}
}

// marked formats the result as script lines, each prefixed with the mark for its type.
func (r Result) marked() []string {
	var lines []string
	for line := range strings.Lines(r.Output) {
		lines = append(lines, marked(outputMark, strings.TrimSuffix(line, "\n")))
	}
	for line := range strings.Lines(r.Errors) {
		lines = append(lines, marked(errorMark, strings.TrimSuffix(line, "\n")))
	}
	if r.Code != 0 {
		lines = append(lines, marked(codeMark, strconv.Itoa(r.Code)))
	}
	return lines
}

// Play runs each script in testdata/*.txt in a subtest named after the file. Each subtest calls begin to get a new
// Machine; begin may call t.Parallel or t.Chdir.
func Play(t *testing.T, begin func(t *testing.T) Machine) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts in testdata: %v", err)
	}
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			play(t, file, filepath.Join(dir, file), begin(t), *Update)
		})
	}
}

// PlayFile runs the script in one file.
func PlayFile(t *testing.T, file string, m Machine) {
	t.Helper()
	play(t, file, file, m, *Update)
}

// play runs the script at path, using name in failure messages. It reports only the first mismatch, because later ones
// are usually caused by it. If update is true, it writes the actual results into the file instead.
func play(t testing.TB, name, path string, m Machine, update bool) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(name, string(text))
	if err != nil {
		t.Fatal(err)
	}
	differs := false
	for i, step := range s.Steps {
		got := step.run(t, name, m)
		if slices.Equal(got, step.Results) {
			continue
		}
		if !differs && !update {
			t.Error(step.difference(name, got))
		}
		differs, s.Steps[i].Results = true, got
	}
	if differs && update {
		if err := os.WriteFile(path, []byte(s.String()), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

// run executes the step's command and returns its results. If the Machine fails the test or panics, run logs the
// command that caused it.
func (s Step) run(t testing.TB, name string, m Machine) []string {
	failedBefore, returned := t.Failed(), false
	defer func() {
		if !returned || (t.Failed() && !failedBefore) {
			t.Logf("%s:%d: in the command: %s", name, s.Line, s.Command)
		}
	}()
	result := m(s.Command)
	returned = true
	return result.marked()
}

// difference describes how got differs from the step's results. It names the first script line that differs.
func (s Step) difference(name string, got []string) string {
	want := s.Results
	first := 0
	for first < min(len(want), len(got)) && want[first] == got[first] {
		first++
	}
	last := 0 // number of matching trailing lines
	for first+last < min(len(want), len(got)) && want[len(want)-1-last] == got[len(got)-1-last] {
		last++
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s:%d: the results differ (-want +got); -update accepts them:\n", name, s.Line+1+first)
	show := func(sign string, lines []string) {
		for _, line := range lines {
			if strings.TrimSpace(line) != line {
				line = strconv.Quote(line) // trailing whitespace would be invisible
			}
			fmt.Fprintf(&b, "%s %s\n", sign, line)
		}
	}
	show(" ", []string{marked(commandMark, s.Command)})
	show(" ", want[:first])
	show("-", want[first:len(want)-last])
	show("+", got[first:len(got)-last])
	show(" ", want[len(want)-last:])
	return b.String()
}
