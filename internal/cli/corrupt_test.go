package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
	"zeph/internal/test/testenv"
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

// TestUnavailableChunks checks that stat, which needs only an object's record, does not wait for its chunks.
func TestUnavailableChunks(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s := &shell{t, zephtest.Start(t, 1, 2)}
		s.c.Command(nil, "pool create", client.Args{"name": "single", "size": "1", "pg_num": "16"})
		stat := func() (primary, unchecked int) {
			var infos []struct {
				Acting    []int `json:"acting"`
				Unchecked int   `json:"unchecked_chunks"`
			}
			if err := json.Unmarshal([]byte(s.ok(nil, "stat", "single/film", "-o", "json")), &infos); err != nil {
				t.Fatal(err)
			}
			return infos[0].Acting[0], infos[0].Unchecked
		}
		var other string
		for { // chunks get random names, so it can take several puts until one is not on the record's OSD
			s.ok(make([]byte, client.PieceSize+1), "put", "single/film", "-")
			primary, unchecked := stat()
			if unchecked != 0 {
				t.Errorf("%d chunks are unchecked in a healthy cluster", unchecked)
			}
			other = fmt.Sprint("osd.", 1-primary)
			s.c.Stop(other)
			if _, _, code := s.run(nil, "cat", "single/film", "--timeout", "3s"); code != cmdline.ExitDone {
				break
			}
			s.c.Restart(other)
		}
		check := func(state string, limit time.Duration) {
			began := time.Now()
			_, said, code := s.run(nil, "stat", "single/film")
			took := time.Since(began)
			if code != cmdline.ExitDone || took > limit || !strings.Contains(said, "could not be reached") {
				t.Errorf("%s OSD: stat exits with %d after %v:\n%s", state, code, took, said)
			}
			if _, unchecked := stat(); unchecked == 0 {
				t.Errorf("%s OSD: the JSON has no unchecked chunks", state)
			}
		}
		check("stopped", time.Second)

		s.c.Restart(other)
		s.ok(nil, "cat", "single/film")
		s.ok(nil, "osd", "set", "nodown")
		s.c.Kill(other)
		check("silent", 3*time.Second)
	})
}
