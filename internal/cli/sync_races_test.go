//go:build linux

package cli

import (
	"bytes"
	"context"
	"os"
	"strings"
	"sync"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
)

// onWrite calls a function before the first write.
type onWrite struct {
	once sync.Once
	call func()
}

func (w *onWrite) Write(b []byte) (int, error) {
	w.once.Do(w.call)
	return len(b), nil
}

// syncFails runs a sync --delete, and calls meanwhile after its first transfer. The sync must fail and mention each of
// the words.
func (s *shell) syncFails(from, to string, meanwhile func(), words ...string) {
	s.t.Helper()
	s.syncExits(cmdline.ExitFailed, from, to, meanwhile, words...)
}

// syncExits is like syncFails, for any exit code.
func (s *shell) syncExits(want int, from, to string, meanwhile func(), words ...string) {
	s.t.Helper()
	var talk bytes.Buffer
	a := &app.App{Stdout: &onWrite{call: meanwhile}, Stderr: &talk}
	a.Open = func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }
	code := runApp(s.t.Context(), a, []string{"sync", from, to, "--delete", "--parallel", "1"})
	for _, w := range words {
		if code != want || !strings.Contains(talk.String(), w) {
			s.t.Errorf("exit code %d; want %q in:\n%s", code, w, &talk)
		}
	}
}

func TestSyncKeepsWhatChangedAfterTheListing(t *testing.T) {
	t.Parallel()
	s, dir := newShell(t), t.TempDir()
	src, dst, p := dir+"/src", dir+"/dst", s.c.Pool("other")
	put := func(name string) {
		_, err := p.Put(t.Context(), name, strings.NewReader("new content"), client.PutOptions{})
		noError(t, err)
	}
	edit := func(path string) { noError(t, os.WriteFile(path, []byte("new content"), 0o666)) }
	makeFiles(t, src, "a")
	for _, name := range []string{"gone", "restored", "rewritten"} {
		put(name)
	}
	s.syncFails(src, "other", func() { put("rewritten"); edit(src + "/restored") }, "other/rewritten was kept", "other/restored was kept")
	noError(t, os.Remove(src+"/restored"), os.Truncate(src+"/a", 0))
	s.syncFails(src, "other", func() { noError(t, os.Rename(src, src+"2"), os.Mkdir(src, 0o777)) }, "was moved")
	if got := s.ok(nil, "ls", "other"); got != "a\nrestored\nrewritten\n" {
		t.Errorf("the pool has %q", got)
	}

	makeFiles(t, dst, "restored")
	s.syncFails("other", dst, func() { edit(dst + "/restored"); edit(dst + "/rewritten") }, "restored: it was kept", "rewritten: it was kept")
	makeFiles(t, dst, "created", "edited", "gone", "linked/x")
	noError(t, os.Remove(dst+"/a"))
	s.syncFails("other", dst, func() {
		put("created")
		edit(dst + "/edited")
		noError(t, os.Rename(dst+"/linked", dir+"/outside"), os.Symlink("../outside", dst+"/linked"))
	}, "created: it was kept", "edited: it was kept", "symbolic link")
	for path, want := range map[string]bool{"created": true, "edited": true, "linked/x": true, "gone": false} {
		if _, err := os.Stat(dst + "/" + path); (err == nil) != want {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestTwoNamesOfOneFile(t *testing.T) {
	t.Parallel()
	s, dir := newShell(t), t.TempDir()
	s.ok([]byte("1"), "put", "demo/a", "-")
	s.ok([]byte("2"), "put", "demo/b", "-")
	noError(t, os.Symlink("a", dir+"/b"))
	s.fails(cmdline.ExitFailed, "it was kept", "get", "-r", "demo", dir)
	s.fails(cmdline.ExitFailed, "object b: it maps to the same file as a", "get", "-r", "demo", dir)

	// An update of one name must not change the other.
	noError(t, os.Remove(dir+"/b"), os.Chmod(dir+"/a", 0o600), os.Link(dir+"/a", dir+"/b"))
	s.ok(nil, "sync", dir, "demo")
	noError(t, os.Chmod(dir+"/a", 0o644))
	s.syncs("download a", "demo", dir, "--exclude", "b")
	if info, err := os.Stat(dir + "/b"); err != nil || info.Mode() != 0o644 {
		t.Errorf("got %v, %v", info, err)
	}

	// The object c//d has the file c/d, which belongs to another object.
	makeFiles(t, dir, "c/d")
	s.ok([]byte("unique"), "put", "demo/c//d", "-")
	s.fails(cmdline.ExitFailed, "demo/c//d was kept", "sync", dir, "demo", "--delete")
	s.ok(nil, "put", "demo/c//d", dir+"/c/d")
	s.syncs("delete c//d", dir, "demo", "--delete")
}

func TestEveryFileName(t *testing.T) {
	s, src, dst := newShell(t), t.TempDir(), t.TempDir()
	makeFiles(t, src, "-", "--help", `"quoted"`, `back\slash`, "new\nline", " ", "dot.", "K\xf6ln/\xff", "\U0010FEF6", "*",
		strings.Repeat("ü", 127), ".a.ABCDEFGHIJ.01234567.tmp")
	want := treeOf(t, src)
	unfinished, err := localfile.Create(src + "/unfinished")
	noError(t, err)
	t.Chdir(src)
	s.fails(cmdline.ExitDone, "an unfinished download", "sync", ".", "demo/s")
	s.fails(cmdline.ExitDone, "an unfinished download", "put", "-r", "demo/p", ".")
	unfinished.Discard()
	t.Chdir(dst)
	s.ok(nil, "sync", "demo/s", ".")
	if got := treeOf(t, dst); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	s.syncs("", ".", "demo/s", "--delete")
	s.ok(nil, "get", "-r", "demo/p", ".")
	if got := s.ok(nil, "sync", "demo/s", ".", "--delete"); strings.Count(got, "update ") != strings.Count(got, "\n") {
		t.Errorf("get -r has written other content:\n%s", got)
	}
	s.fails(cmdline.ExitFailed, "has no object whose name starts with", "sync", "demo/typo", ".")
}

func TestSyncSkipsWhatVanishes(t *testing.T) {
	t.Parallel()
	s, dir := newShell(t), t.TempDir()
	src, dst := dir+"/src", dir+"/dst"
	poolHas := func(want string) {
		t.Helper()
		if got := strings.Join(strings.Fields(s.ok(nil, "ls", "other")), " "); got != want {
			t.Fatalf("the pool has %q, want %q", got, want)
		}
	}
	s.c.Pool("other")
	s.ok([]byte("old"), "put", "other/b", "-")
	s.ok([]byte("old"), "put", "other/extra", "-")
	makeFiles(t, src, "a", "b", "c/d", "e")
	s.syncFails(src, "other", func() { noError(t, os.Rename(src, src+"2"), os.Mkdir(src, 0o777)) }, "unmounted")
	poolHas("a b extra")

	makeFiles(t, src, "a", "b", "c/d", "e")
	noError(t, os.Truncate(src+"/a", 0))
	s.syncExits(0, src, "other", func() { noError(t, os.Remove(src+"/b"), os.RemoveAll(src+"/c")) },
		"b: skipped", "c/d: skipped")
	poolHas("a b e")

	makeFiles(t, dst, "b", "extra")
	s.syncExits(0, "other", dst, func() { s.ok(nil, "rm", "other/b") }, "b: skipped")
	s.syncs("delete b", "other", dst, "--delete")
}
