package disk

import (
	"bytes"
	"path/filepath"
	"testing"

	"zeph/internal/disk/blockio/powerloss"
	"zeph/pkg/store"
)

// TestNewBlocksSurvive checks that a batch of many new objects is durable even though its blocks bypass the journal,
// and that creating and removing an object in the same batch does not shift the other objects' data.
func TestNewBlocksSurvive(t *testing.T) {
	t.Parallel()
	const objects = 2 * defaultLongRun
	key := func(n int) store.Key { return store.Key{Pool: pgOne.Pool, Hash: uint32(n), Name: "new"} }
	data := func(n int) []byte { return bytes.Repeat([]byte{byte(n + 1)}, store.BlockSize-n) }
	for removed := range 2 {
		dir, left := filepath.Join(t.TempDir(), "osd.3"), t.TempDir()
		if err := openNew(t, dir, Config{}).Close(); err != nil {
			t.Fatal(err)
		}
		r := powerloss.New(dir)
		if err := r.Begin(dbName); err != nil {
			t.Fatal(err)
		}
		do(t, reopen(t, dir, Config{Size: 32 << 20, recorder: r}), func(txn *store.Txn) {
			txn.MakePG(pgOne, 1)
			for n := range objects {
				txn.WriteFull(key(n), data(n))
			}
			for n := range removed {
				txn.Remove(key(n))
			}
		})
		if _, err := r.Leave(left, r.Len(), nil); err != nil {
			t.Fatal(err)
		}
		s := reopen(t, left, Config{})
		for n := removed; n < objects; n++ {
			if got, _, err := s.Read(nil, key(n), 0, store.BlockSize); err != nil || !bytes.Equal(got, data(n)) {
				t.Fatalf("%d removed: object %d has %d bytes, error %v", removed, n, len(got), err)
			}
		}
	}
}
