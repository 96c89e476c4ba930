package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// shell runs commands in this process, on its own cluster.
type shell struct {
	t *testing.T
	c *zephtest.Cluster
}

func newShell(t *testing.T) *shell {
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	return &shell{t, c}
}

// run runs a command and returns its output and exit code.
func (s *shell) run(stdin []byte, args ...string) (stdout, stderr string, code int) {
	var out, talk bytes.Buffer
	a := &app.App{Stdin: bytes.NewReader(stdin), Stdout: &out, Stderr: render.PlainWriter{Writer: &talk}, Open: func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }}
	a.Connect = func(context.Context, *app.App) (app.Commander, error) {
		return app.ClusterConnection{Client: s.c.Client()}, nil
	}
	code = runApp(s.t.Context(), a, args)
	return out.String(), talk.String(), code
}

// ok runs a command that must succeed and returns its output.
func (s *shell) ok(stdin []byte, args ...string) string {
	s.t.Helper()
	stdout, stderr, code := s.run(stdin, args...)
	if code != cmdline.ExitDone {
		s.t.Fatalf("zeph %s: exit code %d\n%s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// fails runs a command and checks that it exits with the given code and prints the given words on stderr.
func (s *shell) fails(code int, words string, args ...string) {
	s.t.Helper()
	stdout, stderr, got := s.run(nil, args...)
	if got != code || !strings.Contains(stderr, words) {
		s.t.Errorf("zeph %s: exit code %d, want %d; want %q in:\n%s%s", strings.Join(args, " "), got, code, words, stdout, stderr)
	}
}

// objectInfo is what commands print about an object as JSON.
type objectInfo struct {
	Object, Version string
	Size            uint64
	Striped         bool
	Sum             string `json:"xxh64"`
	Acting          []int32
}

func TestObjectCommands(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	dir := t.TempDir()
	small, big := filepath.Join(dir, "small"), filepath.Join(dir, "big")
	content := map[string][]byte{small: []byte("a small file\n"), big: bytes.Repeat([]byte("zeph "), 2_000_000)}
	for path, data := range content {
		if err := os.WriteFile(path, data, 0o666); err != nil {
			t.Fatal(err)
		}
		s.ok(nil, "put", "demo", path)
		name := "demo/" + filepath.Base(path)
		if got := s.ok(nil, "get", name, "-"); got != string(data) {
			t.Errorf("get %s: %d bytes", name, len(got))
		}
		s.ok(nil, "get", name, path+".back")
		if got, err := os.ReadFile(path + ".back"); err != nil || !bytes.Equal(got, data) {
			t.Errorf("get %s into a file: %d bytes, %v", name, len(got), err)
		}
	}
	var info []objectInfo
	if err := json.Unmarshal([]byte(s.ok(nil, "stat", "demo/big", "-o", "json")), &info); err != nil {
		t.Fatal(err)
	}
	if i := info[0]; i.Size != 10_000_000 || !i.Striped || len(i.Acting) != 3 || len(i.Sum) != 16 {
		t.Errorf("stat: %+v", i)
	}
	s.ok([]byte("from stdin"), "put", "demo/in", "-", "--xattr", "color=blue")
	s.ok([]byte(" and more"), "append", "demo/in", "-")
	if got := s.ok(nil, "cat", "demo/in", "demo/small"); got != "from stdin and morea small file\n" {
		t.Errorf("cat: %q", got)
	}
	if got := s.ok(nil, "ls", "demo"); got != "big\nin\nsmall\n" {
		t.Errorf("ls: %q", got)
	}
	s.ok(nil, "cp", "demo/big", "demo/copy/")
	s.ok(nil, "cp", "demo/in", "demo/in2")
	if got := s.ok(nil, "xattr", "get", "demo/in2", "color"); got != "blue" {
		t.Errorf("xattr get: %q", got)
	}
	s.ok(nil, "xattr", "set", "demo/big", "k", "v")
	s.ok([]byte("long"), "omap", "set", "demo/big", "key", "-")
	if got := s.ok(nil, "omap", "ls", "demo/big") + s.ok(nil, "xattr", "ls", "demo/big"); got != "key  \"long\"\nk  \"v\"\n" {
		t.Errorf("omap and xattr ls: %q", got)
	}
	s.ok(nil, "rm", "demo/in2", "demo/copy/big")
	s.ok(nil, "gc", "demo", "--older", "0s")
	if got := s.ok(nil, "ls", "demo/b", "-n", "other"); got != "" {
		t.Errorf("ls of another namespace: %q", got)
	}

	s.fails(cmdline.ExitFailed, "no such pool: 'nix'\n  list the pools", "put", "nix/a", small)
	s.fails(cmdline.ExitFailed, "get demo/none: not found", "cat", "demo/none")
	s.fails(cmdline.ExitFailed, "object is striped", "append", "demo/big", small)
	s.fails(cmdline.ExitUsage, "the object name is missing", "stat", "demo")
	s.fails(cmdline.ExitUsage, "FILE is missing", "put", "demo/a")
	s.fails(cmdline.ExitFailed, "no such file", "put", "demo/a", filepath.Join(dir, "none"))
}

func TestCompareAndSet(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var i objectInfo
	if err := json.Unmarshal([]byte(s.ok([]byte("one"), "cas", "demo/a", "-", "--absent", "-o", "json")), &i); err != nil {
		t.Fatal(err)
	}
	s.fails(cmdline.ExitFailed, "nothing was changed", "cas", "demo/a", os.DevNull, "--absent")
	s.ok([]byte("two"), "cas", "demo/a", "-", "--version", i.Version)
	s.fails(cmdline.ExitFailed, "mismatch", "cas", "demo/a", os.DevNull, "--version", i.Version)
	s.fails(cmdline.ExitUsage, "expected the form", "cas", "demo/a", os.DevNull, "--version", "7")
	s.fails(cmdline.ExitUsage, "expected --version", "cas", "demo/a", os.DevNull)
	if got := s.ok(nil, "cat", "demo/a"); got != "two" {
		t.Errorf("the object is %q", got)
	}
}

func TestDirs(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	dir := t.TempDir()
	from := filepath.Join(dir, "from")
	for i := range 20 {
		path := filepath.Join(from, fmt.Sprint("d", i%3), fmt.Sprint("f", i))
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(path), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("/etc/passwd", filepath.Join(from, "link")); err != nil {
		t.Fatal(err)
	}
	if _, stderr, code := s.run(nil, "put", "demo/x", from); code != cmdline.ExitDone || !strings.Contains(stderr, "link: skipped: not a regular file") || !strings.Contains(stderr, "stored 20 objects") {
		t.Errorf("put: exit code %d\n%s", code, stderr)
	}
	to := filepath.Join(dir, "to")
	for _, name := range []string{"demo/x/", "demo/x"} {
		s.fails(cmdline.ExitFailed, "zeph get -r demo/x/ DIR", "get", name, to)
	}
	s.ok(nil, "get", "-r", "demo/x/", to)
	for i := range 20 {
		name := filepath.Join(fmt.Sprint("d", i%3), fmt.Sprint("f", i))
		if got, err := os.ReadFile(filepath.Join(to, name)); err != nil || string(got) != filepath.Join(from, name) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	s.fails(cmdline.ExitDone, "skipped 1 empty directory", "put", "demo/x", t.TempDir())
	s.fails(cmdline.ExitFailed, "would be removed from pool demo", "rm", "-r", "demo/x")
	s.ok(nil, "rm", "-r", "demo/x", "--yes")
	s.fails(cmdline.ExitFailed, "has no object named", "get", "-r", "demo/x", to)
	s.ok([]byte("evil"), "put", "demo/x/../../up", "-")
	s.fails(cmdline.ExitFailed, "cannot be written as a file under a directory", "get", "-r", "demo/x/", to)
}

func TestBench(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for _, what := range []string{"write", "overwrite", "read", "mixed"} {
		var r struct {
			Failed      int
			Write, Read *struct{}
		}
		out := s.ok(nil, "bench", what, "demo", "--seconds", "0.3", "--threads", "4", "--objects", "20", "--size", "1K", "-o", "json")
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			t.Fatal(err)
		}
		if r.Failed > 0 || (r.Write == nil) != (what == "read") || (r.Read == nil) != strings.HasSuffix(what, "write") {
			t.Errorf("bench %s: %s", what, out)
		}
	}
	if left := s.ok(nil, "ls", "demo"); left != "" {
		t.Errorf("left: %q", left)
	}
	s.fails(cmdline.ExitUsage, "size", "bench", "write", "demo", "--size", "much")
	s.fails(cmdline.ExitUsage, "write 100% or 1%", "bench", "mixed", "demo", "--reads", "1")
	s.fails(cmdline.ExitUsage, "from 0% to 100%", "bench", "mixed", "demo", "--reads", "101%")
	s.fails(cmdline.ExitUsage, "at most 1M", "bench", "overwrite", "demo", "--size", "2M")
}
