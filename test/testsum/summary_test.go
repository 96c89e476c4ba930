package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// stream turns "action test output" lines into the events of package p.
func stream(lines ...string) string {
	var b strings.Builder
	for _, line := range lines {
		action, rest, _ := strings.Cut(line, " ")
		name, output, _ := strings.Cut(rest, " ")
		fmt.Fprintf(&b, "{\"Action\":%q,\"Package\":\"p\",\"Test\":%q,\"Output\":%q}\n", action, name, output)
	}
	return b.String()
}

func TestSummary(t *testing.T) {
	tests := []struct {
		name   string
		events string
		counts string
		says   []string
	}{
		{
			name:   "subtests count, the test that runs them does not",
			events: stream("start", "run A", "run A/1", "pass A/1", "run A/2", "pass A/2", "pass A", "pass"),
			counts: "2 passed, 0 failed, 0 skipped",
			says:   []string{"pass p"},
		},
		{
			name:   "a name may contain a slash",
			events: stream("start", "run A", "run A/x/y", "run A/x/y/z", "pass A/x/y/z", "pass A/x/y", "pass A", "pass"),
			counts: "1 passed, 0 failed, 0 skipped",
		},
		{
			name: "a failure counts once",
			events: stream("start", "run A", "run A/1", "output A/1 wanted 3", "fail A/1", "run A/2", "pass A/2",
				"fail A", "fail"),
			counts: "1 passed, 1 failed, 0 skipped",
			says:   []string{"wanted 3", "fail p", "failed: p A/1\n"},
		},
		{
			name:   "a test that fails after its subtests",
			events: stream("start", "run A", "run A/1", "pass A/1", "output A leaked", "fail A", "fail"),
			counts: "1 passed, 1 failed, 0 skipped",
			says:   []string{"leaked"},
		},
		{
			name:   "a crash after the last test that ended",
			events: stream("start", "run A", "run B", "pass B", "output B SIGQUIT: quit", "fail"),
			counts: "1 passed, 1 failed, 0 skipped",
			says:   []string{"SIGQUIT: quit", "did not end: p A"},
		},
		{
			name: "a skipped test says why",
			events: stream("start", "run A", "output A     a_test.go:7: no crushtool:\n", "output A     it is in ceph-base\n",
				"output A --- SKIP: A\n", "skip A", "pass"),
			counts: "0 passed, 0 failed, 1 skipped",
			says:   []string{"skipped: p A: a_test.go:7: no crushtool: it is in ceph-base\n"},
		},
		{
			name:   "a test that -short leaves out is not listed",
			events: stream("start", "run A", "output A a_test.go:7: "+testenv.ShortReason+"slow\n", "skip A", "pass"),
			counts: "left out by -short: 1 (make test-all runs every test)\n0 passed, 0 failed, 0 skipped",
		},
		{
			name:   "a package without tests",
			events: stream("start", "output  ? p [no test files]", "skip"),
			counts: "0 passed, 0 failed, 0 skipped",
		},
		{
			name: "a package that does not compile",
			events: `{"ImportPath":"p","Action":"build-output","Output":"p.go:1: syntax error\n"}` + "\n" +
				stream("start", "fail"),
			counts: "0 passed, 1 failed, 0 skipped",
			says:   []string{"p.go:1: syntax error\n"},
		},
		{
			name:   "a package that ends within a test",
			events: stream("start", "run A", "pass A", "run P", "pause P", "run B", "output B goodbye", "fail"),
			counts: "failed: p\ndid not end: p B\n1 passed, 1 failed, 0 skipped",
			says:   []string{"B did not end:\ngoodbye"},
		},
		{
			name:   "a line that is no event",
			events: "warning: something\n" + stream("start", "run A", "pass A", "pass"),
			counts: "1 passed, 0 failed, 0 skipped",
			says:   []string{"warning: something\n"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var out strings.Builder
			s := newSummary(&out)
			if err := s.read(strings.NewReader(tt.events)); err != nil {
				t.Fatal(err)
			}
			s.print(&out)
			if !strings.HasSuffix(out.String(), tt.counts+"\n") {
				t.Errorf("last line: want %q, output:\n%s", tt.counts, &out)
			}
			for _, want := range tt.says {
				if !strings.Contains(out.String(), want) {
					t.Errorf("lacks %q, output:\n%s", want, &out)
				}
			}
		})
	}
}

func TestChecksCount(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	s := newSummary(&out)
	s.check("make vet", "", nil, time.Second)
	s.check("make gofmt", "a.go\n", errors.New("exit status 2"), 0)
	s.check("make python-lint", "skipped: no flake8\n", nil, 0)
	var sum tally
	sum.add(s.tally)
	sum.print(&out)
	want := "pass make vet 1.0s\na.go\nfail make gofmt 0.0s\nskip make python-lint 0.0s\n" +
		"failed: make gofmt: exit status 2\nskipped: make python-lint: no flake8\n1 passed, 1 failed, 1 skipped\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

// TestShortened checks that every test that did not run in full is listed, by its top-level name.
func TestShortened(t *testing.T) {
	t.Parallel()
	s := newSummary(io.Discard)
	events := stream("start",
		"run Full", "run Full/1", "pass Full/1", "pass Full",
		"run Sized", "output Sized a_test.go:7: "+testenv.ShortReason+"the full size\n", "pass Sized",
		"run Part", "run Part/1", "pass Part/1", "run Part/2", "skip Part/2", "pass Part",
		"run Failed", "fail Failed", "fail")
	if err := s.read(strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "shortened")
	quick := []*job{{args: []string{"-short", "./a"}}}
	rest := []*job{{args: []string{"./a"}, rest: true}, {args: []string{"./b"}}}
	if err := selectRest(rest, file); err == nil {
		t.Error("the rest was selected without a quick run")
	}
	// A run without -short leaves the list as it is.
	err := errors.Join(writeShortened(quick, s.tally, file), writeShortened(rest, tally{}, file), selectRest(rest, file))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(rest[0].args, rest[1].args), "[./a -run=^(Failed|Part|Sized)$] [./b]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
