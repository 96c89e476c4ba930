package boltmeta

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"
)

// TestPunchFree deletes most entries and punches out the free pages. The file must then use less disk space, and the
// remaining entries and later changes must be intact.
func TestPunchFree(t *testing.T) {
	name := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(name, 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	const rows = 2000
	change := func(do func(b *bbolt.Bucket, i int) error) {
		t.Helper()
		err := db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("b"))
			for i := 0; i < rows && err == nil; i++ {
				err = do(b, i)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	key := func(i int) []byte { return fmt.Appendf(nil, "%04d", i) }
	change(func(b *bbolt.Bucket, i int) error { return b.Put(key(i), make([]byte, 3000)) })
	change(func(b *bbolt.Bucket, i int) error {
		if i%100 == 0 {
			return nil
		}
		return b.Delete(key(i))
	})
	change(func(b *bbolt.Bucket, i int) error { return nil }) // frees the previous commit's pages
	before := space(t, name)
	pages, err := PunchFree(name)
	if err != nil {
		t.Fatal(err)
	}
	if pages == 0 {
		t.Skip("the file system has no holes")
	}
	if now := space(t, name); now > before/2 {
		t.Errorf("%d pages were punched, and the file takes %d bytes instead of %d", pages, now, before)
	}
	change(func(b *bbolt.Bucket, i int) error {
		if i%100 == 0 && len(b.Get(key(i))) != 3000 {
			t.Errorf("row %d is lost", i)
		}
		return b.Put(key(i), make([]byte, 1000))
	})
	err = db.View(func(tx *bbolt.Tx) error {
		for err := range tx.Check() {
			t.Error(err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Repair(name, true, func(_, _, _ []byte, _ func(_, _ []byte) []byte) bool { return true }); err != nil {
		t.Error(err)
	}
}

// space returns the bytes that a file occupies on disk.
func space(t *testing.T, name string) int64 {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	return info.Sys().(*syscall.Stat_t).Blocks * 512
}
