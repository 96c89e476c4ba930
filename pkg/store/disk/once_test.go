package disk

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"zeph/internal/disk/blockio"
	"zeph/pkg/store"
)

// TestReadOnceUncached checks that small reads that miss the page cache return the right data, and detect corruption.
func TestReadOnceUncached(t *testing.T) {
	t.Parallel()
	const objects, corrupt = 3 * neighborhood, 40
	s := openNew(t, t.TempDir(), Config{})
	key := func(n int) store.Key { return store.Key{Pool: pgOne.Pool, Hash: uint32(n), Name: "small"} }
	data := func(n int) []byte { return bytes.Repeat([]byte{byte(n + 1)}, store.BlockSize-n) }
	do(t, s, func(txn *store.Txn) {
		txn.MakePG(pgOne, 1)
		for n := range objects {
			txn.WriteFull(key(n), data(n))
		}
	})
	o, err := loadObject(s.views.current(), key(corrupt))
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.blocks.WriteAt([]byte("rot"), int64(o.record.blocks.at[0]*store.BlockSize))
	if err := errors.Join(err, s.blocks.Sync(), blockio.DropCache(s.blocks.Name())); err != nil {
		t.Fatal(err)
	}
	for n := range objects {
		got, _, err := s.ReadOnce([]byte("kept"), key(n), 0, store.BlockSize)
		want := []byte("kept")
		if n != corrupt {
			want = append(want, data(n)...)
		}
		if isCorruption(err) != (n == corrupt) || !bytes.Equal(got, want) {
			t.Errorf("object %d: got %d bytes and error %v", n, len(got), err)
		}
	}
}

// TestReadOnce checks that reads which bypass the page cache see unsynced small writes and holes, and detect
// corruption.
func TestReadOnce(t *testing.T) {
	t.Parallel()
	s, k := openNew(t, t.TempDir(), Config{}), store.Key{Pool: pgOne.Pool, Name: "large"}
	data := make([]byte, 3*longRead+100)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	check := func(change func(*store.Txn)) {
		t.Helper()
		do(t, s, change)
		for _, off := range []int{0, 5000} {
			if got, _, err := s.ReadOnce(nil, k, uint64(off), 1<<20); err != nil || !bytes.Equal(got, data[off:]) {
				t.Fatalf("from %d: wrong data of %d bytes, error %v", off, len(got), err)
			}
		}
	}
	check(func(txn *store.Txn) {
		txn.MakePG(pgOne, 1)
		txn.WriteFull(k, data)
	})
	copy(data[6000:], "small")
	check(func(txn *store.Txn) { txn.Write(k, 6000, []byte("small")) })

	o, err := loadObject(s.views.current(), k)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.blocks.WriteAt([]byte("rot"), int64(o.record.blocks.at[2]*store.BlockSize)); err != nil {
		t.Fatal(err)
	}
	_, _, err = s.ReadOnce(nil, k, 0, 1<<20)
	if corrupt, ok := errors.AsType[*store.CorruptError](err); !ok || corrupt.Off != 2*store.BlockSize {
		t.Errorf("the third block is corrupt, but the error is %v", err)
	}
	clear(data[2*store.BlockSize:][:store.BlockSize])
	check(func(txn *store.Txn) { txn.Zero(k, 2*store.BlockSize, store.BlockSize) })
}
