package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/testenv"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestLostObjects runs the commands that could hide the loss of an object, or change others while replacing it.
// TestCorruptObjects in package pg covers the kinds of corruption.
func TestLostObjects(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "restarts OSDs on disks")
	s, dir, backups := &shell{t, zephtest.Start(t, 1, 3, zephtest.Disk())}, t.TempDir(), t.TempDir()
	s.c.Pool("demo")
	s.c.ErasurePool("coded", 2, 1)
	s.c.Command(nil, "pool create", client.Args{"name": "single", "size": "1", "pg_num": "1"})
	pools := []string{"demo", "coded", "single"}
	doomed := bytes.Repeat([]byte("DOOMED;;"), 64<<10)
	files := map[string][]byte{"log1": doomed, "striped": append(make([]byte, client.PieceSize), doomed...)}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, pool := range pools {
		s.ok(nil, "sync", dir, pool)
	}
	putOthers := func(text string) {
		s.ok([]byte(text), "put", "demo/log10", "-")
		s.ok([]byte(text), "put", "demo/log1", "-", "-n", "tenant")
	}
	backUp := []string{"backup", "create", backups, "--exclude", "coded", "--exclude", "single"}
	putOthers("old")
	s.ok(nil, backUp...)
	putOthers("new")
	s.corruptOnDisks(doomed[:8])

	for _, pool := range pools {
		for name := range files {
			s.fails(cmdline.ExitFailed, "corrupt", "get", pool+"/"+name, filepath.Join(t.TempDir(), name))
			s.fails(cmdline.ExitFailed, "corrupt", "stat", pool+"/"+name)
		}
		s.fails(cmdline.ExitFailed, "corrupt", "sync", pool, dir, "--dry-run")
	}
	s.fails(cmdline.ExitFailed, "must be emptied or removed", "put", "demo/log1", filepath.Join(dir, "striped"))

	s.fails(cmdline.ExitFailed, "incomplete", backUp...)
	archives, _ := filepath.Glob(filepath.Join(backups, "*", "demo.tar"))
	incomplete := smallerFile(t, archives[0], archives[1])
	_, said, code := s.run(read(t, incomplete), "pool", "import", "-", "demo")
	if code != cmdline.ExitFailed || !strings.Contains(said, "demo/log1") {
		t.Errorf("the import of an incomplete archive exits with %d:\n%s", code, said)
	}
	_, said, _ = s.run(nil, "backup", "restore", filepath.Dir(incomplete), "--pool", "demo")
	advice := regexp.MustCompile(`pool import .* --overwrite`).FindString(said)
	s.ok(nil, splitWords(strings.Replace(advice, " NAME ", " log1 ", 1))...)
	s.ok(nil, "stat", "demo/log1")
	if got := s.ok(nil, "cat", "demo/log10") + s.ok(nil, "cat", "demo/log1", "-n", "tenant"); got != "newnew" {
		t.Errorf("%q has changed other objects: %q", advice, got)
	}

	for _, pool := range pools {
		s.ok(nil, "sync", dir, pool)
		for name, want := range files {
			if s.ok(nil, "cat", pool+"/"+name) != string(want) {
				t.Errorf("sync has not replaced %s/%s", pool, name)
			}
		}
	}
}

func smallerFile(t *testing.T, a, b string) string {
	if len(read(t, a)) < len(read(t, b)) {
		return a
	}
	return b
}

// corruptOnDisks overwrites each occurrence of some bytes in the OSDs' block files.
func (s *shell) corruptOnDisks(text []byte) {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(s.t.TempDir()), "*", "osd.*", "block"))
	for _, file := range files {
		osd := filepath.Base(filepath.Dir(file))
		s.c.Stop(osd)
		if err := os.WriteFile(file, bytes.ReplaceAll(read(s.t, file), text, bytes.ToLower(text)), 0o600); err != nil {
			s.t.Fatal(err)
		}
		s.c.Restart(osd)
	}
	s.c.Wait("clean PGs", func(st *status.Status) bool {
		return len(st.PGs.States) == 1 && st.PGs.States[0].State == "active+clean"
	})
}
