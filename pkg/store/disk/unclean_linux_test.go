package disk

import (
	"path/filepath"
	"testing"

	"zeph/internal/test/smalldisk"
)

// TestUncleanStopOnFullDisk checks that the store can mark itself as open on a completely full disk, even if the state
// file does not exist yet.
func TestUncleanStopOnFullDisk(t *testing.T) {
	smalldisk.Run(t, "32m", func(t *testing.T, dir string) {
		directory := filepath.Join(dir, "osd.3")
		s := openNew(t, directory, Config{})
		writeNumber(t, s, 1)
		must(t, s.Close())
		for _, prepare := range []func(){
			func() {},
			func() { deleteRow(t, directory, bucketSelf, stopsKey); must(t, remove(stateName)(directory)) },
		} {
			prepare()
			smalldisk.Fill(t, filepath.Join(dir, "other"))
			s = reopen(t, directory, Config{})
			if stops := s.Stats().UncleanStops; stops != 0 {
				t.Errorf("%d unclean stops", stops)
			}
			left := reopen(t, killed(t, s), Config{})
			if left.Stats().UncleanStops == 0 {
				t.Error("the kill does not count")
			}
			must(t, s.Close())
		}
	})
}
