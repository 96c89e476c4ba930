package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/testenv"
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
			events: stream("start", "run A", "pass A", "run B", "output B goodbye", "fail"),
			counts: "1 passed, 1 failed, 0 skipped",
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

func TestJobs(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"-- -race ./a -- make vet": "[[-race ./a] [make vet]]", "./a": "[]", "-- ./a --": "[]", "-- -- ./a": "[]", "": "[]",
	} {
		if got := fmt.Sprint(jobs(strings.Fields(args))); got != want {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}
