package boltmeta

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"
)

// TestRepairLargeFile checks that repairs survive in a file that is too large to stay resident during the scan.
func TestRepairLargeFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(name, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	value := make([]byte, windowBytes)
	err = db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte("b"))
		for i := uint32(0); err == nil && i < scanWindows*5/4; i++ {
			err = b.Put(binary.BigEndian.AppendUint32(nil, i), value)
		}
		return err
	})
	var leaves []int64 // offsets, which are in key order because one commit wrote them
	err = errors.Join(err, db.View(func(tx *bbolt.Tx) error {
		for id := 2; ; id++ {
			page, err := tx.Page(id)
			if page == nil {
				return err
			}
			if page.Type == "leaf" && page.OverflowCount > 0 {
				leaves = append(leaves, int64(id*db.Info().PageSize))
				id += page.OverflowCount
			}
		}
	}))
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	intact := func(_, _, _ []byte, _ func(_, _ []byte) []byte) bool { return true }
	// The scan reaches its limit after the repair of the first leaf, and before the repair of the last one.
	for _, at := range []int64{leaves[0], leaves[len(leaves)-1]} {
		var before, after [1]byte
		_, readErr := f.ReadAt(before[:], at)
		if _, err := f.WriteAt([]byte{before[0] ^ 1}, at); err != nil || readErr != nil {
			t.Fatal(err, readErr)
		}
		r, err := Repair(name, true, intact)
		_, readErr = f.ReadAt(after[:], at)
		if err := errors.Join(err, readErr); err != nil || !slices.Equal(r.Bits, []int64{at}) || after != before {
			t.Errorf("byte %d is %d, expected %d; repaired %v: %v", at, after, before, r.Bits, err)
		}
	}
}
