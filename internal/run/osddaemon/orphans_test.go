package osddaemon

import (
	"archive/tar"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

// arm64Store unpacks a store that release 0.7 wrote on arm64, under qemu. Pools 1 and 3 have one PG each, and objects
// that contain their names, 1 to 20. Pool 1 also has "../escape" and "2/below", and an attribute and an omap on object
// 1. Both PGs were moved to other OSDs, and PG 3.0 was then moved back.
func arm64Store(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	file, err := os.Open("testdata/arm64-0.7.tar.bz2")
	if err := errors.Join(err, os.Mkdir(filepath.Join(dir, "journal"), 0o700)); err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for r := tar.NewReader(bzip2.NewReader(file)); ; {
		h, err := r.Next()
		if err == io.EOF {
			return dir
		} else if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, h.Name), content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStoreFromARM64(t *testing.T) {
	t.Parallel()
	data, saved := arm64Store(t), filepath.Join(t.TempDir(), "saved")
	expect := func(code int, want string, args ...string) {
		t.Helper()
		out, got := zephOSD(t, append(append([]string{"store"}, args...), "--data", data)...)
		if got != code || !strings.Contains(out, want) {
			t.Errorf("store %v: exit code %d, expected %d and %q: %s", args, got, code, want, out)
		}
	}
	expect(0, `"../escape"`, "orphans", "ls")

	// The orphans' PG returns to this OSD, and leaves again.
	st, err := disk.Open(data, disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	var create, remove store.Txn
	create.MakePG(osdmap.PGID{Pool: 1}, 1)
	create.MakePG(osdmap.PGID{Pool: 3}, 1) // recounts
	remove.RemovePG(osdmap.PGID{Pool: 1}, 64)
	if err := errors.Join(submit(st, &create), submit(st, &remove), st.Close()); err != nil {
		t.Fatal(err)
	}

	expect(2, "add --yes", "orphans", "discard")
	expect(0, "exported 22 objects", "orphans", "export", saved)
	expect(1, "already exists", "orphans", "export", saved)
	want := map[string]string{"raw/1.omap": `{"key":"aw==","value":"dg=="}`, "1/2/below": "x", "raw/14": "x", "raw/22": "2"}
	for i := 3; i <= 20; i++ {
		want[fmt.Sprint("1/", i)] = fmt.Sprint(i)
	}
	for name, text := range want {
		if got, err := os.ReadFile(filepath.Join(saved, name)); string(got) != text+"\n" {
			t.Errorf("%s has %q, expected %q: %v", name, got, text, err)
		}
	}
	expect(0, "freed", "compact")
	expect(0, `"objects": 22`, "orphans", "discard", "--yes", "-o", "json")
	expect(0, "every object belongs to a PG", "orphans", "ls")
	expect(0, "pg 3.0", "inspect", "3/20")
	expect(0, "found no problems", "fsck", "--deep")
}
