package osddaemon

import (
	"io"
	"path/filepath"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

// TestAdopt checks that a new container takes over the store of a container that no longer exists, but never a store
// that is in use.
func TestAdopt(t *testing.T) {
	t.Parallel()
	fsid, err := osdmap.ParseUUID(fsid)
	if err != nil {
		t.Fatal(err)
	}
	data := t.TempDir()
	var stores []disk.Identity
	for i, host := range []string{"h0", "h1"} {
		id, err := disk.Mkfs(filepath.Join(data, host), disk.Identity{FSID: fsid, OSD: osdmap.OSDID(i)})
		if err != nil {
			t.Fatal(err)
		}
		stores = append(stores, id)
	}
	served, err := disk.Open(filepath.Join(data, "h0"), disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer served.Close()

	s := &settings{id: -1, adopts: true}
	s.Data = filepath.Join(data, "new")
	s.adopt(io.Discard)
	if id, err := disk.ReadSuper(s.Data); err != nil || id != stores[1] {
		t.Errorf("the folder has %v, %v; expected %v", id, err, stores[1])
	}
	s.Data = filepath.Join(data, "newer") // all other stores are in use now
	taken, err := disk.Open(filepath.Join(data, "new"), disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	s.adopt(io.Discard)
	if id, err := disk.ReadSuper(s.Data); err == nil {
		t.Errorf("took over %v, which is in use", id)
	}
}

// TestReserveStore checks that an interrupted attempt to allocate an OSD id is retried with the same store UUID.
func TestReserveStore(t *testing.T) {
	t.Parallel()
	s := new(settings)
	s.Data = filepath.Join(t.TempDir(), "new")
	first, err := s.reserveStore()
	if err != nil || first.IsZero() {
		t.Fatal(first, err)
	}
	if again, err := s.reserveStore(); again != first || err != nil {
		t.Errorf("the second attempt uses %v, %v; the first used %v", again, err, first)
	}
	if err := (&adder{linkDir: t.TempDir()}).checkUnused(s.Data); err != nil {
		t.Errorf("zeph-osd add does not resume: %v", err)
	}
	if err := (&adder{linkDir: t.TempDir()}).checkUnused(filepath.Dir(s.Data)); err == nil {
		t.Error("zeph-osd add accepts a directory with other files")
	}
}
