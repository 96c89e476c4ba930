//go:build unix

package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
)

// syncs runs a sync that must succeed, and checks its actions, given in sorted order.
func (s *shell) syncs(want string, args ...string) {
	s.t.Helper()
	var got []string
	for line := range strings.Lines(s.ok(nil, append([]string{"sync"}, args...)...)) {
		got = append(got, strings.Join(strings.Fields(line), " "))
	}
	if slices.Sort(got); strings.Join(got, ", ") != want {
		s.t.Fatalf("zeph sync %s: got %q, want %q", strings.Join(args, " "), got, want)
	}
}

// treeOf describes the files under a directory, with their modes, times and content.
func treeOf(t *testing.T, dir string) (tree string) {
	t.Helper()
	noError(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			var data []byte
			data, err = os.ReadFile(path)
			tree += fmt.Sprintf("%s %v %v %d %.20q\n", path[len(dir):], info.Mode(), info.ModTime().UTC(), len(data), data)
		}
		return err
	}))
	return tree
}

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestSync(t *testing.T) {
	t.Parallel()
	s, src, dst := newShell(t), t.TempDir(), filepath.Join(t.TempDir(), "new")
	in := func(name string) string { return filepath.Join(src, name) }
	past := time.Unix(1_000_000_000, 123_456_789)
	mirrored := func(down string, flags ...string) {
		t.Helper()
		s.syncs("", append([]string{src, "demo/p"}, flags...)...)
		s.syncs(down, append([]string{"demo/p", dst}, flags...)...)
		s.syncs("", "demo/p/", dst, "--checksum", "--delete")
		if got, want := treeOf(t, dst), treeOf(t, src); got != want {
			t.Fatalf("got\n%swant\n%s", got, want)
		}
	}
	makeFiles(t, src, "a", "d/b", "d/e/c")
	noError(t, os.WriteFile(in("large"), make([]byte, client.PieceSize+1), 0o700), os.Chtimes(in("a"), past, past))
	s.ok(nil, "put", "demo/p-sibling", "-")
	s.syncs("upload a, upload d/b, upload d/e/c, upload large", src, "demo/p", "--dry-run")
	s.syncs("upload a, upload d/b, upload d/e/c, upload large", src, "demo/p")
	mirrored("download a, download d/b, download d/e/c, download large")

	// A new time or mode transfers no data, and a change that keeps the size and time is found in both directions.
	noError(t, os.Chmod(in("d/b"), 0o400), os.Chtimes(in("large"), past, past), os.WriteFile(in("a"), []byte("A"), 0), os.Chtimes(in("a"), past, past))
	s.syncs("update d/b, update large, upload a", src, "demo/p")
	mirrored("download a, update d/b, update large")

	// A put keeps the attribute, which must not hide the new data.
	s.ok([]byte("B"), "put", "demo/p/a", "-")
	s.syncs("download a", "demo/p", dst)
	s.syncs("", "demo/p", dst)
	s.syncs("upload a", src, "demo/p")
	mirrored("download a")

	// A file becomes a directory, and a directory a file.
	noError(t, os.Remove(in("a")), os.RemoveAll(in("d")))
	makeFiles(t, src, "a/x", "d")
	s.syncs("upload a/x, upload d", src, "demo/p")
	s.syncs("delete a, delete d/b, delete d/e/c", src, "demo/p", "--delete", "--dry-run")
	s.syncs("delete a, delete d/b, delete d/e/c", src, "demo/p", "--delete")
	mirrored("delete a, delete d/b, delete d/e/c, download a/x, download d", "--delete")
	s.ok(nil, "stat", "demo/p-sibling")
}

func TestSyncDeletesOnlyWhatIsSafe(t *testing.T) {
	t.Parallel()
	s, dir, outside := newShell(t), t.TempDir(), t.TempDir()
	makeFiles(t, dir, "keep", "gone", "link/x", "old.tmp")
	s.ok(nil, "sync", dir, "demo")
	noError(t, os.Remove(dir+"/gone"), os.Remove(dir+"/old.tmp"), os.RemoveAll(dir+"/link"), os.Symlink(outside, dir+"/link"))
	makeFiles(t, dir, "new.tmp", strings.Repeat("long/", 200)+"name")

	s.fails(cmdline.ExitFailed, "nothing was deleted", "sync", dir, "demo", "--delete", "--exclude", "*.tmp")
	s.fails(cmdline.ExitFailed, "no such file", "sync", dir+"/missing", "demo", "--delete")
	s.fails(cmdline.ExitFailed, "not a directory", "sync", dir+"/keep", "demo", "--delete")
	s.fails(cmdline.ExitFailed, "--yes", "sync", outside, "demo", "--delete")
	s.syncs("delete gone", dir, "demo", "--delete", "--exclude", "*.tmp", "--exclude", "/long/")
	if got := s.ok(nil, "ls", "demo"); got != "keep\nlink/x\nold.tmp\n" {
		t.Errorf("the pool has %q", got)
	}

	s.ok(nil, "put", "demo/../escaped", "-")
	before := treeOf(t, dir)
	s.fails(cmdline.ExitFailed, "link is in its way", "sync", "demo", dir, "--delete", "--exclude", "old.tmp")
	s.fails(cmdline.ExitFailed, "--yes", "sync", "demo/typo", dir, "--delete")
	s.fails(cmdline.ExitFailed, "demo/keep is an object", "sync", "demo/keep", dir, "--delete", "--yes")
	if after := treeOf(t, dir) + treeOf(t, outside); after != before {
		t.Errorf("got\n%swant\n%s", after, before)
	}
	s.fails(cmdline.ExitUsage, "both name a pool", "sync", "demo/a", "demo/b")
	s.fails(cmdline.ExitFailed, "neither", "sync", dir, "dmeo")
}

// TestExportKeepsTheOldArchive checks that neither a failed export nor a rejected import loses anything.
func TestExportKeepsTheOldArchive(t *testing.T) {
	t.Parallel()
	s, dir := newShell(t), t.TempDir()
	file := dir + "/demo.tar"
	s.ok([]byte("data"), "put", "demo/a", "-", "-n", "tenant")
	s.fails(cmdline.ExitDone, "from a temporary snapshot", "pool", "export", "demo", file)
	before := treeOf(t, dir)
	s.fails(cmdline.ExitFailed, "no such snapshot", "pool", "export", "demo", file, "--snap", "typo")
	s.fails(cmdline.ExitUsage, "would not be compressed", "pool", "export", "demo", file+".zst")
	s.fails(cmdline.ExitFailed, "FILE comes first", "pool", "import", "demo", file)
	s.fails(cmdline.ExitFailed, "no object in the archive matches", "pool", "import", file, "demo", "-n", "")
	s.fails(cmdline.ExitFailed, "1 object in other namespaces", "get", "-r", "demo", dir)
	if after := treeOf(t, dir); after != before {
		t.Errorf("got\n%swant\n%s", after, before)
	}
	archive := s.ok(nil, "pool", "export", "demo", "-", "-o", "json") // the summary must stay out of the archive
	if got := s.ok([]byte(archive), "pool", "import", "-", "demo", "-o", "json"); !strings.Contains(got, `"identical": 1`) {
		t.Errorf("got %s", got)
	}
}
