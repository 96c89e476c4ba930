package disk

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
)

// TestMoved checks that a store is reported as moved only if its directory was copied, and only until Settle is called.
func TestMoved(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	home, renamed, copied := filepath.Join(root, "osd.3"), filepath.Join(root, "osd.three"), filepath.Join(root, "copy")
	if _, err := Mkfs(home, Identity{FSID: osdmap.UUID{1}, OSD: 3}); err != nil {
		t.Fatal(err)
	}
	open := func(what, dir string, moved bool) *Store {
		t.Helper()
		s, err := Open(dir, Config{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		if s.Moved() != moved {
			t.Errorf("%s: moved is %v", what, s.Moved())
		}
		return s
	}
	closed := func(s *Store) {
		t.Helper()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}

	closed(open("the first start", home, false))
	closed(open("a restart", home, false))
	if err := os.Rename(home, renamed); err != nil {
		t.Fatal(err)
	}
	first := open("another name", renamed, false)
	run("cp", "-a", renamed, copied) // while the store is open
	closed(open("a copy", copied, true))
	second := open("a copy that was started before, and did not settle", copied, true)
	if err := second.Settle(); err != nil {
		t.Fatal(err)
	}
	closed(second)
	closed(open("a copy that has settled", copied, false))
	closed(first)
	closed(open("the folder that was copied", renamed, false))

	if err := os.Remove(filepath.Join(copied, locationName)); err != nil {
		t.Fatal(err)
	}
	closed(open("a folder that does not say where it was", copied, true))
}

func TestLocations(t *testing.T) {
	t.Parallel()
	home := location{boot: "b1", machine: "m1", hardware: "h1", device: 7, inode: 12, volume: "v1"}
	for _, c := range []struct {
		what string
		here location
		is   bool
	}{
		{"a restart, or another container with the volume", home, true},
		{"the same, in an image with another machine-id", location{"b1", "m2", "h1", 7, 12, ""}, true},
		{"after the machine has started, with its disks in another order", location{"b2", "m1", "h1", 8, 12, ""}, true},
		{"the same, where nobody may read what the machine is", location{"b2", "", "", 8, 12, ""}, true},
		{"a copy", location{"b1", "m1", "h1", 7, 13, ""}, false},
		{"a snapshot, mounted beside it", location{"b1", "m1", "h1", 9, 12, ""}, false},
		{"after btrfs was mounted again", location{"b1", "m1", "h1", 9, 12, "v1"}, true},
		{"a snapshot of btrfs", location{"b1", "m1", "h1", 9, 12, "v2"}, false},
		{"a copy on the same volume", location{"b1", "m1", "h1", 7, 13, "v1"}, false},
		{"a copy that is opened after the machine has started", location{"b2", "m1", "h1", 7, 13, ""}, false},
		{"the disk in another machine", location{"b3", "m2", "h2", 7, 12, ""}, false},
		{"the disk in a machine that was cloned", location{"b3", "m1", "h2", 7, 12, ""}, false},
	} {
		if c.here.is(home) != c.is {
			t.Errorf("%s: is returned %v", c.what, !c.is)
		}
	}
}

// TestLocationFile parses location files, both in the current format and in the format of earlier releases, which did
// not record the volume.
func TestLocationFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, want := range []location{{"b", "m", "h", 7, 12, "v"}, {"b", "", "", 7, 12, ""}} {
		for _, text := range []string{want.text(), strings.Replace(want.text(), "volume -\n", "", 1)} {
			if err := os.WriteFile(filepath.Join(dir, locationName), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			if got := readLocation(dir); got != want {
				t.Errorf("%q: read %+v, want %+v", text, got, want)
			}
		}
	}
}
