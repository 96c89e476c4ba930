package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// movedObjects exceeds what an export reads ahead of its output.
const movedObjects = 100

// fillIncoming stores objects that are large enough for an export to write each at once.
func fillIncoming(t *testing.T, p client.Pool) {
	for i := range movedObjects {
		if _, err := p.Put(t.Context(), fmt.Sprint("incoming/", i), bytes.NewReader(bytes.Repeat([]byte{1}, 64<<10)), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

// runTo runs a command that writes to stdout, and returns its exit code and stderr.
func (s *shell) runTo(ctx context.Context, stdout io.Writer, line string) (int, string) {
	var said bytes.Buffer
	a := &app.App{Stdout: stdout, Stderr: &said, Open: func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }}
	return runApp(ctx, a, strings.Fields(line)), said.String()
}

// exportWhileMoving exports a pool, and moves its objects at the first write.
func (s *shell) exportWhileMoving(pool string) (archive []byte, code int, said string) {
	var out bytes.Buffer
	move := sync.OnceFunc(func() {
		s.ok(nil, "cp", "-r", pool+"/incoming", pool+"/done")
		s.ok(nil, "rm", "-r", pool+"/incoming", "--yes")
	})
	code, said = s.runTo(s.t.Context(), writerFunc(func(b []byte) (int, error) { move(); return out.Write(b) }), "pool export "+pool+" -")
	return out.Bytes(), code, said
}

func (s *shell) pool(name string) client.Pool {
	p, err := s.c.Client().Pool(s.t.Context(), name)
	if err != nil {
		s.t.Fatal(err)
	}
	return p
}

func (s *shell) snaps(pool string) []client.Snap {
	snaps, err := s.pool(pool).Snaps(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	return snaps
}

func TestExportWhileObjectsMove(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok(nil, "pool", "create", "coded", "erasure", "--pg-num", "2", "--yes")
	for _, pool := range []string{"demo", "coded"} {
		fillIncoming(t, s.pool(pool))
		archive, code, said := s.exportWhileMoving(pool)
		res, err := client.VerifyArchive(t.Context(), bytes.NewReader(archive), client.ArchiveOptions{Prefix: "incoming/"})
		missing := movedObjects - res.Objects
		wantCode, wantSaid := cmdline.ExitDone, "from a temporary snapshot"
		if pool == "coded" {
			wantCode, wantSaid = cmdline.ExitFailed, fmt.Sprintf("%d objects vanished", missing)
		}
		if err != nil || code != wantCode || !strings.Contains(said, wantSaid) || (missing == 0) != (pool == "demo") {
			t.Errorf("%s: %d objects are missing, %v, exit code %d\n%s", pool, missing, err, code, said)
		}
	}
	for _, line := range []string{"pool copy coded demo", "pool export coded -"} { // nothing vanishes
		var out bytes.Buffer
		code, said := s.runTo(t.Context(), &out, line)
		if all := out.String() + said; code != cmdline.ExitDone || !strings.Contains(all, "erasure-coded") || strings.Contains(all, "cp -r") {
			t.Errorf("%s: exit code %d; the note must give the reason, and not advise cp -r, which skips objects\n%s", line, code, said)
		}
	}
	if out, said, _ := s.run(nil, "pool", "copy", "demo", "coded"); !strings.Contains(out+said, "from a temporary snapshot") {
		t.Errorf("pool copy has read the current objects: %s%s", out, said)
	}
	if left := s.snaps("demo"); len(left) > 0 {
		t.Errorf("snapshots are left: %v", left)
	}
}

func TestExportRemovesItsSnapshot(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok([]byte("x"), "put", "demo/x", "-")
	ctx, interrupt := context.WithCancel(t.Context())
	for name, stdout := range map[string]writerFunc{
		"a broken pipe":           func([]byte) (int, error) { return 0, syscall.EPIPE },
		"Ctrl-C in a stuck write": func([]byte) (int, error) { interrupt(); select {} },
	} {
		in := t.Context()
		if name != "a broken pipe" {
			in = ctx
		}
		if code, said := s.runTo(in, stdout, "pool export demo -"); code != cmdline.ExitFailed || len(s.snaps("demo")) > 0 {
			t.Errorf("%s: exit code %d, snapshots %v\n%s", name, code, s.snaps("demo"), said)
		}
	}
}

// TestExportSparesSnapshots checks that an export takes no snapshot if many were left, or if the pool has few to spare.
func TestExportSparesSnapshots(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.c.Pool("busy")
	create := func(pool, prefix string, n int) {
		for i := range n {
			s.c.Command(nil, "snap create", client.Args{"name": pool, "snap": fmt.Sprint(prefix, i), "yes": "true"})
		}
	}
	create("demo", "zeph-export-", 8)
	create("busy", "daily-", osdmap.MaxSnaps-10)
	for pool, want := range map[string]string{"demo": "zeph snap rm demo zeph-export-7", "busy": "kept for backups"} {
		before := len(s.snaps(pool))
		code, said := s.runTo(t.Context(), io.Discard, "pool export "+pool+" -")
		if code != cmdline.ExitDone || !strings.Contains(said, want) || !strings.Contains(said, "no snapshot could be taken") || len(s.snaps(pool)) != before {
			t.Errorf("%s: exit code %d\n%s", pool, code, said)
		}
	}
}

func TestOverwriteWithPrefix(t *testing.T) {
	t.Parallel()
	s, file := newShell(t), filepath.Join(t.TempDir(), "demo.tar")
	putAll := func(text string) {
		for _, namespace := range []string{"", "a", "b"} {
			s.ok([]byte(text), "put", "demo/photos/cat", "-", "-n", namespace)
		}
	}
	putAll("old ")
	s.ok(nil, "pool", "export", "demo", file)
	s.c.Pool("saved")
	s.ok(nil, "pool", "copy", "demo", "saved")
	for flags, want := range map[string]string{
		"--prefix photos/":                  "old new new ",
		"--prefix photos/ -n a":             "new old new ",
		"--prefix photos/ --all-namespaces": "old old old ",
		"--prefix=":                         "old new new ", // as from an unset shell variable
		"--prefix= --all-namespaces":        "old old old ",
		"":                                  "old old old ",
	} {
		for verb, source := range map[string]string{"import": file, "copy": "saved"} {
			putAll("new ")
			_, said, code := s.run(nil, append([]string{"pool", verb, source, "demo", "--overwrite"}, strings.Fields(flags)...)...)
			got := ""
			for _, namespace := range []string{"", "a", "b"} {
				got += s.ok(nil, "cat", "demo/photos/cat", "-n", namespace)
			}
			isPartial := want == "old new new "
			if got != want || (code != cmdline.ExitDone) != isPartial || strings.Contains(said, "--all-namespaces") != isPartial {
				t.Errorf("%s %s: got %q, want %q; exit code %d\n%s", verb, flags, got, want, code, said)
			}
		}
	}
}

func TestRemotePaths(t *testing.T) {
	t.Chdir(t.TempDir())
	s := newShell(t)
	s.ok([]byte("x"), "put", "demo/d/x", "-")
	for line, want := range map[string]string{
		"backup create s3://offsite/zeph":     "./s3://offsite/zeph",
		"backup create nas:/backups":          "./nas:/backups",
		"backup verify nas:/backups":          "./nas:/backups",
		"sync demo s3://offsite/zeph":         "./s3://offsite/zeph",
		"sync demo me@nas:d":                  "./me@nas:d",
		"sync . s3://photos":                  "s3 ls s3://photos",
		"get -r demo/d nas:/backups":          "./nas:/backups",
		"pool export demo nas:demo.tar":       "./nas:demo.tar",
		"auth get client.admin --out nas:key": "./nas:key",
		"ls s3://photos/2026":                 "s3 ls s3://photos",
	} {
		s.fails(cmdline.ExitUsage, want, strings.Fields(line)...)
	}
	if made, _ := os.ReadDir("."); len(made) > 0 {
		t.Errorf("rejected commands have created %v", made)
	}
	s.ok(nil, "get", "-r", "demo/d", "./nas:/backups")
	s.ok(nil, "pool", "export", "demo", "demo-2026-01-31T12:30.tar")
}
