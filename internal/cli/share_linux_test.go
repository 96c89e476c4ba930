package cli

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// mountShare returns a directory in which every new file is readable by all, and the directory behind it. The options
// say what happens to a chmod, or how slow it is.
func mountShare(t *testing.T, options ...string) (share, behind string) {
	bindfs := testenv.Program(t, "bindfs", "bindfs")
	share, behind = t.TempDir(), t.TempDir()
	if out, err := exec.Command(bindfs, append(options, "--create-with-perms=a+r", behind, share)...).CombinedOutput(); err != nil {
		t.Skipf("needs root and FUSE: %v: %s", err, out)
	}
	t.Cleanup(func() { noError(t, exec.Command("umount", "--lazy", share).Run()) })
	return share, behind
}

func TestShareGetsTheData(t *testing.T) {
	t.Parallel()
	share, behind := mountShare(t, "--chmod-deny")
	s, src := newShell(t), t.TempDir()
	makeFiles(t, src, "a", "b")
	s.ok(nil, "sync", src, "demo/s")
	for _, args := range [][]string{
		{"get", "demo/s/a", share + "/a"},
		{"get", "demo/s/a", share + "/a", "--length", "1"},
		{"get", "-r", "demo/s/", share},
		{"sync", "demo/s", share},
		{"pool", "export", "demo", share + "/a"},
	} {
		const old = "the old content"
		noError(t, os.WriteFile(share+"/a", []byte(old), 0o644))
		var stdout, stderr bytes.Buffer
		a := &app.App{Stdout: &stdout, Stderr: &stderr}
		a.Open = func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }
		if code := runApp(t.Context(), a, args); code != 0 || strings.Count(stderr.String(), "only the data") != 1 {
			t.Errorf("%q: exit code %d, want 0 and one warning:\n%s", args, code, &stderr)
		}
		if got, err := os.ReadFile(behind + "/a"); err != nil || string(got) == old {
			t.Errorf("%q: the file has %q, %v", args, got, err)
		}
	}
}

func TestShareKeepsPrivateFiles(t *testing.T) {
	t.Parallel()
	for _, option := range []string{"--chmod-deny", "--chmod-ignore"} {
		share, behind := mountShare(t, option)
		s := newShell(t)
		s.ok([]byte("new"), "put", "demo/a", "-")
		noError(t, os.WriteFile(behind+"/a", []byte("private"), 0o600))
		before := treeOf(t, behind)
		s.fails(cmdline.ExitFailed, "more users could read", "get", "demo/a", share+"/a")
		s.fails(cmdline.ExitFailed, "more users could read", "sync", "demo", share)
		s.fails(cmdline.ExitFailed, "more users could read", "pool", "export", "demo", share+"/a")
		if after := treeOf(t, behind); after != before {
			t.Errorf("%s: the directory has changed from\n%sto\n%s", option, before, after)
		}
	}
}

func TestShareGetsPrivateObjects(t *testing.T) {
	t.Parallel()
	s, src := newShell(t), t.TempDir()
	noError(t, os.WriteFile(src+"/a", []byte("secret"), 0o600))
	s.ok(nil, "put", "demo/a", src+"/a")
	for _, option := range []string{"--chmod-deny", "--chmod-ignore", "--chmod-normal"} {
		share, behind := mountShare(t, option)
		for range 2 { // a new file, and then an existing one
			_, stderr, code := s.run(nil, "get", "demo/a", share+"/a")
			isFixed := option != "--chmod-normal"
			if code != 0 || strings.Contains(stderr, "only the data") != isFixed {
				t.Errorf("%s: exit code %d:\n%s", option, code, stderr)
			}
			if !isFixed {
				hasMode(t, 0o600, behind+"/a")
			}
		}
	}
}
