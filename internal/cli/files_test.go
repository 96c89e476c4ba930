package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
)

// makeFiles creates the named files in dir, each containing its own name.
func makeFiles(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(name), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

// partlyFails runs a command that is expected to fail for some of its arguments. It checks the command's stdout, that
// each line on stderr contains one of the given words, and that the exit code is 1.
func (s *shell) partlyFails(stdout string, words []string, args ...string) {
	s.t.Helper()
	out, stderr, code := s.run(nil, args...)
	lines := strings.Split(strings.TrimSpace(stderr), "\n")
	if code != cmdline.ExitFailed || out != stdout || len(lines) != len(words) {
		s.t.Errorf("zeph %s: exit code %d\n%s\n%s", strings.Join(args, " "), code, out, stderr)
		return
	}
	for i, word := range words {
		if !strings.Contains(lines[i], word) {
			s.t.Errorf("zeph %s: line %q, want %q", strings.Join(args, " "), lines[i], word)
		}
	}
}

// TestRestIsDone checks that when a command fails on one object or file, it still processes the remaining ones.
func TestRestIsDone(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for _, name := range []string{"a", "b", "c"} {
		s.ok([]byte(name), "put", "demo/"+name, "-")
	}
	s.partlyFails("abc", []string{"demo/x: not found", "no such pool: 'nix'", "list the pools"}, "cat", "demo/a", "demo/x", "demo/b", "nix/b", "demo/c")
	stdout, _, code := s.run(nil, "stat", "demo/a", "demo/x", "demo/b", "-o", "json")
	var infos []objectInfo
	if err := json.Unmarshal([]byte(stdout), &infos); err != nil || len(infos) != 2 || code != cmdline.ExitFailed {
		t.Errorf("stat: exit code %d, %v: %s", code, err, stdout)
	}
	s.partlyFails("", []string{"demo/x: not found", "demo/y: not found"}, "rm", "demo/a", "demo/x", "demo/y", "demo/b")
	if got := s.ok(nil, "ls", "demo"); got != "c\n" {
		t.Errorf("left: %q", got)
	}

	dir := t.TempDir()
	makeFiles(t, dir, "1", "2/3", "4\xff", "secret", "closed/5", strings.Repeat("n/", 500)+"6")
	words := []string{"name cannot be used", "stored 3 objects"}
	if os.Getuid() != 0 { // root can read any file
		if err := errors.Join(os.Chmod(filepath.Join(dir, "secret"), 0), os.Chmod(filepath.Join(dir, "closed"), 0)); err != nil {
			t.Fatal(err)
		}
		defer os.Chmod(filepath.Join(dir, "closed"), 0o755)
		words = append(words, "closed: permission denied")
	} else {
		words[1] = "stored 5 objects"
	}
	_, stderr, code := s.run(nil, "put", "demo/dir", dir)
	for _, word := range words {
		if !strings.Contains(stderr, word) {
			t.Errorf("put: want %q in:\n%s", word, stderr)
		}
	}
	if got := s.ok(nil, "ls", "demo/dir/"); code != cmdline.ExitFailed || !strings.HasPrefix(got, "dir/1\ndir/2/3\n") {
		t.Errorf("put: exit code %d, stored:\n%s", code, got)
	}
}

// TestObjectsThatExcludeEachOther checks that "get -r" reports objects whose local paths would conflict with each
// other, and still downloads the rest.
func TestObjectsThatExcludeEachOther(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for _, name := range []string{"a", "a/b", "a/c", "d//e", "d/e", "../out", "/abs", "z", strings.Repeat("n", 300)} {
		s.ok([]byte(name), "put", "demo/"+name, "-")
	}
	dir := t.TempDir()
	to := filepath.Join(dir, "to")
	makeFiles(t, to, "z/file") // the object "z" conflicts with a directory
	s.partlyFails("", []string{"../out cannot be", "/abs cannot be", "a: its file would conflict with a directory that a/b needs", "d//e: it maps to the same file as d/e",
		"file name too long", "z: is a directory", "read 3 objects", "zeph pool export"}, "get", "-r", "demo/", to, "--parallel", "1")
	var got []string
	filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			text, _ := os.ReadFile(path)
			got = append(got, string(text))
		}
		return err
	})
	if want := "a/b a/c d/e z/file"; strings.Join(got, " ") != want {
		t.Errorf("files: %q, want %s", got, want)
	}
	s.fails(cmdline.ExitUsage, "several objects cannot be written to stdout", "get", "-r", "demo/a", "-")
	s.ok([]byte("up"), "put", "demo/x/..", "-")
	s.fails(cmdline.ExitFailed, "its name is not a valid file name", "get", "demo/x/..", to)
}

// TestNamesGivenBack checks that every command accepts object names in the quoted form that ls prints.
func TestNamesGivenBack(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	names := []string{"a\nb", `a\nb`, "tab\tbed", "end ", "\x1b[2J", `$'a\nb'`, "dir/no\u00a0break", "it's"}
	for _, name := range names {
		s.ok([]byte(name), "put", "demo/"+client.QuoteName(name), "-")
	}
	s.ok([]byte("a\nb"), "put", "demo/a\nb", "-") // the raw name is accepted too, without quoting
	lines := strings.Split(strings.TrimSuffix(s.ok(nil, "ls", "demo"), "\n"), "\n")
	if len(lines) != len(names) {
		t.Fatalf("%d lines for %d objects: %q", len(lines), len(names), lines)
	}
	long := s.ok(nil, "ls", "-l", "demo")
	found := make(map[string]bool)
	for _, line := range lines {
		found[s.ok(nil, "cat", "demo/"+line)] = true
		if !strings.Contains(long, "  "+line+"\n") {
			t.Errorf("ls -l lacks %q:\n%s", line, long)
		}
		if got := s.ok(nil, "stat", "demo/"+line); !strings.HasPrefix(got, "object    demo/"+line+"\n") {
			t.Errorf("stat: %s", got)
		}
		s.ok(nil, "xattr", "set", "demo/"+line, line, "v")
		if got := s.ok(nil, "xattr", "ls", "demo/"+line); got != line+"  \"v\"\n" {
			t.Errorf("xattr ls: %s, want %s", got, line)
		}
		s.ok(nil, "cp", "demo/"+line, "demo/copies/")
	}
	for _, name := range names {
		if !found[name] {
			t.Errorf("%q was not found again", name)
		}
	}
	s.ok(nil, append([]string{"rm"}, prefixed("demo/", lines)...)...)
	if got := s.ok(nil, "ls", "demo"); strings.Count(got, "\n") != len(names) || strings.Count(got, "copies/") != len(names) {
		t.Errorf("left: %s", got)
	}
}

func prefixed(prefix string, words []string) []string {
	all := make([]string, len(words))
	for i, w := range words {
		all[i] = prefix + w
	}
	return all
}

func TestPutAsksForName(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.fails(cmdline.ExitUsage, "stdin has no name", "put", "demo", "-")
	s.fails(cmdline.ExitUsage, "stdin has no name", "put", "demo/x/", "-")
	s.fails(cmdline.ExitUsage, "/dev/fd/0 has no name", "put", "demo", "/dev/fd/0")
	if got := s.ok(nil, "ls", "demo"); got != "" {
		t.Errorf("stored: %s", got)
	}
}

// TestPutLinkedDir stores a directory through a symlink to it.
func TestPutLinkedDir(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	dir := t.TempDir()
	makeFiles(t, dir, "real/a", "real/b/c")
	if err := os.Symlink("real", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	s.ok(nil, "put", "demo", filepath.Join(dir, "link"))
	if got := s.ok(nil, "ls", "demo"); got != "a\nb/c\n" {
		t.Errorf("stored: %s", got)
	}
}

// TestCopyLongOmap copies an object whose omap is too large for a single request.
func TestCopyLongOmap(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	p, err := s.c.Client().Pool(t.Context(), "demo")
	if err != nil {
		t.Fatal(err)
	}
	const count = 2100
	for part := range 3 {
		w := new(client.Write)
		for i := range count / 3 {
			w.SetOmap(fmt.Sprintf("key%d.%d", part, i), []byte("v"))
		}
		for i := range 50 {
			w.SetXattr(fmt.Sprint("attribute", i), []byte("v"))
		}
		if _, err := p.Apply(t.Context(), "a", w); err != nil {
			t.Fatal(err)
		}
	}
	s.ok(nil, "cp", "demo/a", "demo/b")
	if a, b := s.ok(nil, "omap", "ls", "demo/a"), s.ok(nil, "omap", "ls", "demo/b"); a != b || strings.Count(a, "\n") != count {
		t.Errorf("%d rows were copied of %d", strings.Count(b, "\n"), count)
	}
}

func TestParallelMustBePositive(t *testing.T) {
	t.Parallel()
	s, dir := newShell(t), t.TempDir()
	for _, command := range [][]string{
		{"put", "demo/a/", dir}, {"get", "-r", "demo/a/", dir}, {"cp", "-r", "demo/a/", "demo/b/"}, {"sync", dir, "demo/a/"},
	} {
		for _, bad := range []string{"0", "-1", "many"} {
			s.fails(cmdline.ExitUsage, "a number of at least 1", append(command, "--parallel", bad)...)
		}
	}
}
