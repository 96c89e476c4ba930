package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
)

// labsShell returns a shell whose pool has a directory lab1, an object of that name, and several names that merely start
// with it. Each object holds its own name.
func labsShell(t *testing.T) *shell {
	s := newShell(t)
	s.ok(nil, "snap", "create", "demo", "empty", "--yes")
	for _, name := range strings.Fields("lab1 lab1/essay lab1.tar lab10/essay week20/essay") {
		s.ok([]byte(name), "put", "demo/"+name, "-")
	}
	return s
}

func TestRecursionSelectsADirectory(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"rm -r demo/lab1 --yes":                           "lab1.tar lab10/essay week20/essay",
		"rm -r demo/lab1/ --yes":                          "lab1 lab1.tar lab10/essay week20/essay",
		"rm -r --prefix demo/lab1 --yes":                  "week20/essay",
		"snap rollback -r demo/lab1 empty --yes":          "lab1.tar lab10/essay week20/essay",
		"snap rollback -r --prefix demo/lab1 empty --yes": "week20/essay",
		"cp -r demo/lab1 demo/week2":                      "lab1 lab1.tar lab1/essay lab10/essay week2 week2/essay week20/essay",
		"cp -r demo/lab1 demo/lab11":                      "lab1 lab1.tar lab1/essay lab10/essay lab11 lab11/essay week20/essay",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			s := labsShell(t)
			s.ok(nil, strings.Fields(line)...)
			if got := strings.Join(strings.Fields(s.ok(nil, "ls", "demo")), " "); got != want {
				t.Errorf("the pool has %s, want %s", got, want)
			}
			if got := s.ok(nil, "cat", "demo/week20/essay"); got != "week20/essay" {
				t.Errorf("week20/essay holds %q", got)
			}
		})
	}
}

func TestGetSelectsADirectory(t *testing.T) {
	t.Parallel()
	s := labsShell(t)
	for flag, want := range map[string]string{"--recursive": "essay lab1", "--prefix": "essay lab1 lab1.tar lab10"} {
		dir := t.TempDir()
		s.ok(nil, "get", "-r", flag, "demo/lab1", dir)
		entries, err := os.ReadDir(dir)
		var names []string
		for _, e := range entries {
			names = append(names, e.Name())
		}
		if got := strings.Join(names, " "); got != want || err != nil {
			t.Errorf("get -r %s has written %s, want %s: %v", flag, got, want, err)
		}
	}
}

// TestOnlyAPrefixMatches checks that a command says what a raw prefix would match, but advises it only for reading.
func TestOnlyAPrefixMatches(t *testing.T) {
	t.Parallel()
	s := labsShell(t)
	before := s.ok(nil, "ls", "demo")
	for _, tt := range []struct {
		args    []string
		code    int
		advises bool
	}{
		{[]string{"get", "-r", "demo/lab", filepath.Join(t.TempDir(), "new")}, cmdline.ExitFailed, true},
		{strings.Fields("cp -r demo/lab demo/copy"), cmdline.ExitFailed, true},
		{strings.Fields("rm -r demo/lab"), cmdline.ExitFailed, false},
		{strings.Fields("rm -r demo/lab --yes"), cmdline.ExitDone, false}, // as when a removal is repeated
		{strings.Fields("snap rollback -r demo/lab empty --yes"), cmdline.ExitFailed, false},
	} {
		_, said, code := s.run(nil, tt.args...)
		namesThem := strings.Contains(said, "such as lab1, lab1.tar, lab1/essay\n")
		if code != tt.code || !namesThem || strings.Contains(said, "--prefix") != tt.advises {
			t.Errorf("%s: exit code %d\n%s", tt.args, code, said)
		}
	}
	s.fails(cmdline.ExitUsage, "--prefix requires -r", "rm", "--prefix", "demo/lab1")
	s.fails(cmdline.ExitFailed, "2 objects would be removed from pool demo: lab1, lab1/essay\n", "rm", "-r", "demo/lab1")
	if after := s.ok(nil, "ls", "demo"); after != before {
		t.Errorf("the pool had\n%sand now has\n%s", before, after)
	}
}
