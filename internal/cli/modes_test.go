//go:build unix

package cli

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/zephtest"
)

func hasMode(t *testing.T, want fs.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Stat(path)
		noError(t, err)
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has the mode %04o, want %04o", path, got, want)
		}
	}
}

// redirect runs a command that must succeed, with stdout redirected to a new file of mode 0644, and returns its path.
func (s *shell) redirect(args ...string) string {
	s.t.Helper()
	out, err := os.Create(filepath.Join(s.t.TempDir(), "out"))
	noError(s.t, err, out.Chmod(0o644))
	defer out.Close()
	var stderr bytes.Buffer
	a := &app.App{Stdout: out, Stderr: &stderr}
	a.Open = func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }
	a.Connect = func(context.Context, *app.App) (app.Commander, error) {
		return app.ClusterConnection{Client: s.c.Client()}, nil
	}
	if code := runApp(s.t.Context(), a, args); code != 0 {
		s.t.Fatalf("%q: exit code %d\n%s", args, code, &stderr)
	}
	return out.Name()
}

func TestSecretsAreWrittenPrivately(t *testing.T) {
	t.Parallel()
	s := &shell{t, zephtest.Start(t, 1, 3, zephtest.Auth())}
	s.c.Pool("demo")
	for _, line := range []string{
		"auth get-or-create client.a", "auth get-or-create client.a --key-only", "auth get client.a",
		"auth get client.a -o json", "auth print-key client.a", "auth rotate client.a", "mon backup -", "pool export demo -",
		"ceph auth export client.a", "ceph auth get client.a -f json", "ceph auth get-key client.a -f json",
		"ceph auth get-or-create-key client.a", "rados -p demo export -",
	} {
		hasMode(t, 0o600, s.redirect(strings.Fields(line)...))
	}
	hasMode(t, 0o644, s.redirect("auth", "ls"), s.redirect("ceph", "auth", "ls", "-f", "json"))

	for _, line := range []string{
		"pool export demo", "mon backup", "auth get client.a --out", "ceph auth get client.a -o",
		"ceph auth get-key client.a -o", "ceph auth print-key client.a -f json -o", "ceph mon backup - -o",
	} {
		dir := t.TempDir()
		makeFiles(t, dir, "old")
		for _, file := range []string{dir + "/old", dir + "/new"} {
			s.ok(nil, append(strings.Fields(line), file)...)
			hasMode(t, 0o600, file)
			if data, err := os.ReadFile(file); err != nil || len(data) < 20 {
				t.Errorf("%s: the file has %q, %v", line, data, err)
			}
		}
		if left, _ := os.ReadDir(dir); len(left) != 2 {
			t.Errorf("%s: the directory has %v", line, left)
		}
	}
}

func TestIncompleteExportIsPrivate(t *testing.T) {
	t.Parallel()
	s, file := newShell(t), t.TempDir()+"/demo.tar"
	s.ok([]byte("data"), "put", "demo/a", "-")
	pool, err := s.c.Client().Pool(t.Context(), "demo")
	noError(t, err, os.WriteFile(file+".incomplete", nil, 0o644))
	s.c.Corrupt(pool, "a")
	s.fails(cmdline.ExitFailed, "demo.tar.incomplete", "pool", "export", "demo", file)
	hasMode(t, 0o600, file+".incomplete")
}

func TestPrivateFileStaysPrivate(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 10, client.PieceSize + 1} {
		s, src := newShell(t), t.TempDir()
		downloadsHave := func(want fs.FileMode) {
			t.Helper()
			for _, exists := range []bool{false, true} {
				dst := t.TempDir()
				if exists {
					makeFiles(t, dst, "get", "part", "tree/a", "mirror/a")
				}
				s.ok(nil, "get", "demo/a", dst+"/get")
				s.ok(nil, "get", "demo/a", dst+"/part", "--length", "1")
				s.ok(nil, "get", "-r", "demo", dst+"/tree")
				s.ok(nil, "sync", "demo", dst+"/mirror")
				s.syncs("", "demo", dst+"/mirror")
				hasMode(t, want, dst+"/get", dst+"/part", dst+"/tree/a", dst+"/mirror/a")
			}
			hasMode(t, want, s.redirect("get", "demo/a", "-"), s.redirect("cat", "demo/a"))
		}
		noError(t, os.WriteFile(src+"/private", make([]byte, size), 0o600), os.WriteFile(src+"/usual", []byte("x"), 0o644))
		s.ok(nil, "put", "demo/a", src+"/usual")
		if got := s.ok(nil, "xattr", "ls", "demo/a"); strings.Contains(got, "file.stat") {
			t.Errorf("an ordinary file has the attributes %q", got)
		}
		s.ok(nil, "put", "demo/a", src+"/private")
		downloadsHave(0o600)
		s.ok(nil, "put", "demo/a", src+"/usual")
		s.ok([]byte("stdin"), "put", "demo/a", "-")
		s.ok([]byte("more"), "append", "demo/a", "-")
		s.ok(nil, "cp", "demo/a", "demo/copy")
		downloadsHave(0o600)
		hasMode(t, 0o600, s.redirect("cat", "demo/copy"))
		s.ok(nil, "xattr", "rm", "demo/a", "file.stat")
		downloadsHave(0o644)
	}
}

func TestDirectoriesLimitStoredModes(t *testing.T) {
	t.Parallel()
	want := map[string]fs.FileMode{"a": 0o644, "own/a": 0o600, "own/open/a": 0o600, "group/a": 0o640, "hidden/a": 0o600}
	for _, upload := range []string{"put", "sync"} {
		s, src, dst := newShell(t), t.TempDir(), t.TempDir()
		for name := range want {
			makeFiles(t, src, name)
		}
		noError(t, os.Chmod(src+"/own", 0o700), os.Chmod(src+"/group", 0o750), os.Chmod(src+"/hidden", 0o711))
		if upload == "put" {
			s.ok(nil, "put", "demo/t", src)
			s.ok(nil, "put", "demo/root", src+"/own")
		} else {
			s.ok(nil, "sync", src, "demo/t")
			s.ok(nil, "sync", src+"/own", "demo/root")
			s.syncs("", src, "demo/t")
			s.syncs("", "demo/t", src)
		}
		s.ok(nil, "get", "-r", "demo/t/", dst+"/get")
		s.ok(nil, "sync", "demo/t", dst+"/sync")
		s.syncs("", dst+"/sync", "demo/t")
		hasMode(t, 0o600, s.redirect("cat", "demo/root/open/a"))

		// Downloads into the original tree change no mode, whether or not they replace the file.
		noError(t, os.WriteFile(src+"/own/a", []byte("edited"), 0))
		s.ok(nil, "sync", "demo/t", src)
		s.syncs("", "demo/t", src)
		s.ok(nil, "get", "-r", "demo/t/", src)
		for name, mode := range want {
			hasMode(t, mode, dst+"/get/"+name, dst+"/sync/"+name)
			hasMode(t, 0o644, src+"/"+name)
		}

		// Closing a directory affects only new files, because the tree may be a private checkout. A chmod of a file
		// reaches the mirror, and so does a put.
		makeFiles(t, src, "new")
		noError(t, os.Chmod(src, 0o700), os.Chmod(src+"/group/a", 0o600))
		s.ok(nil, "sync", src, "demo/t")
		s.ok(nil, "sync", "demo/t", dst+"/sync")
		hasMode(t, 0o644, dst+"/sync/a")
		hasMode(t, 0o600, dst+"/sync/new", dst+"/sync/group/a")
		s.ok(nil, "put", "demo/t", src)
		s.ok(nil, "sync", "demo/t", dst+"/sync")
		hasMode(t, 0o600, dst+"/sync/a")
	}
}

func TestArchiveMembersHaveStoredModes(t *testing.T) {
	t.Parallel()
	s, src := newShell(t), t.TempDir()
	makeFiles(t, src, "private", "usual")
	noError(t, os.Chmod(src+"/private", 0o600))
	s.ok(nil, "put", "demo/", src)
	s.ok(nil, "omap", "set", "demo/usual", "key", "secret")
	members := ""
	for r := tar.NewReader(strings.NewReader(s.ok(nil, "pool", "export", "demo", "-"))); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		noError(t, err)
		members += fmt.Sprintf("\n%s %o", h.Name, h.Mode)
	}
	for _, want := range []string{"\nobjects/private 600", "\nobjects/usual 644", "\nomaps/objects/usual 600"} {
		if !strings.Contains(members, want) {
			t.Errorf("want %q in:%s", want, members)
		}
	}
}
