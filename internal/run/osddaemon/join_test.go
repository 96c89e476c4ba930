package osddaemon

import (
	"path/filepath"
	"testing"
)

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
