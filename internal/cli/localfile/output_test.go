package localfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/test/testenv"
)

// save writes a file the way commands do.
func save(t *testing.T, path, text string) {
	t.Helper()
	if err := Write(path, []byte(text)); err != nil {
		t.Fatal(err)
	}
}

func wantFile(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil || string(got) != text {
		t.Errorf("%s holds %q, %v; want %q", path, got, err, text)
	}
	if info, err := os.Lstat(path); err == nil && info.Mode() != mode {
		t.Errorf("%s has mode %v, want %v", path, info.Mode(), mode)
	}
}

// TestFileModes checks that a new file gets its mode from the umask, and that a replaced file keeps its mode. The umask
// is process-wide, so this test cannot run in parallel.
func TestFileModes(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	path := filepath.Join(t.TempDir(), "f")
	save(t, path, "new")
	wantFile(t, path, "new", 0o600)
	for _, mode := range []os.FileMode{0o600, 0o664, 0o444} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		save(t, path, mode.String())
		wantFile(t, path, mode.String(), mode)
	}
}

// TestWriteThroughLinks checks that writing to a symlink preserves the link and writes its target, even if the target
// does not exist yet.
func TestWriteThroughLinks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, sub := range []string{"a/deep", "b"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ link, to, writes string }{
		{"file", "a/old", "a/old"},
		{"dangling", "a/new", "a/new"},
		{"b/absolute", filepath.Join(dir, "a/abs"), "a/abs"},
		{"short", "a/deep", ""},
		{"b/long", "../short/../up", "a/up"}, // ".." applies to the link's target a/deep, not to the link itself
		{"chain", "dangling", "a/new"},
	} {
		link := filepath.Join(dir, c.link)
		if err := os.Symlink(c.to, link); err != nil {
			t.Fatal(err)
		}
		if c.writes == "" {
			continue
		}
		save(t, link, c.link)
		wantFile(t, filepath.Join(dir, c.writes), c.link, 0o644)
		if to, err := os.Readlink(link); err != nil || to != c.to {
			t.Errorf("%s is not a link to %s any more: %q, %v", c.link, c.to, to, err)
		}
	}
	if err := os.Symlink("loop", filepath.Join(dir, "loop")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		path string
		want error
	}{
		{"loop", syscall.ELOOP}, {"short", syscall.EISDIR}, {"b", syscall.EISDIR}, {"none/", syscall.ENOENT}, {"a/new/", syscall.ENOTDIR},
		{"none/f", syscall.ENOENT}, {strings.Repeat("n", 300), syscall.ENAMETOOLONG},
	} {
		if _, err := Create(filepath.Join(dir, "b") + "/../" + c.path); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.path, err, c.want)
		}
	}
}

// TestDiscard checks that discarding the output leaves the existing file intact, with no temporary file left behind.
func TestDiscard(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, strings.Repeat("n", 255)) // the maximum name length
	save(t, path, "old")
	f, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("half"); err != nil {
		t.Fatal(err)
	}
	f.Discard()
	wantFile(t, path, "old", 0o644)
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("left: %v, %v", entries, err)
	}
}

// TestWriteInPlace checks that pipes, devices and already open files are written in place, rather than replaced.
func TestWriteInPlace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open, err := os.Create(filepath.Join(dir, "open"))
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if _, err := open.WriteString("before, "); err != nil {
		t.Fatal(err)
	}
	save(t, fmt.Sprint("/dev/fd/", open.Fd()), "after")
	wantFile(t, open.Name(), "before, after", 0o644)
	save(t, os.DevNull, "gone")
	if info, err := os.Stat(os.DevNull); err != nil || info.Mode()&os.ModeDevice == 0 {
		t.Fatalf("%s: %v, %v", os.DevNull, info, err)
	}
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	read := make(chan string)
	go func() {
		text, _ := os.ReadFile(pipe)
		read <- string(text)
	}()
	save(t, pipe, "through")
	if got := <-read; got != "through" {
		t.Errorf("%q came through the pipe", got)
	}
}

// On macOS, /dev/stdout links to fd/1, which is not a link itself, but looks like the file that is open.
func TestDescriptorsAsOnMacOS(t *testing.T) {
	t.Parallel()
	dev := testenv.RealTempDir(t)
	if err := errors.Join(os.Mkdir(dev+"/fd", 0o755), os.Symlink("fd/1", dev+"/stdout")); err != nil {
		t.Fatal(err)
	}
	save(t, dev+"/fd/1", "")
	save(t, dev+"/1", "")
	for name, want := range map[string]bool{"stdout": true, "fd/1": true, "fd/9": false, "1": false} {
		if _, _, open, err := followLinks(dev+"/"+name, "", dev+"/fd"); open != want || err != nil {
			t.Errorf("%s: open is %v, error %v", name, open, err)
		}
	}
}
