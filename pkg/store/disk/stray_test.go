package disk

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"zeph/pkg/store"
)

// TestStray covers what TestEveryBit cannot: keys with several flipped bits, and strays that an older release has
// written around. Only the stray's object may be affected, and rewriting it as recovery does must leave no trace.
func TestStray(t *testing.T) {
	t.Parallel()
	victim, neighbor := store.Key{Pool: 1, Hash: 1, Name: "b"}, store.Key{Pool: 1, Hash: 1, Name: "z"}
	group := func(k store.Key, n uint32) []byte { return numberedKey(objectKey(k), n) }
	entry := func(k store.Key, name string) []byte { return rowKey(objectKey(k), name) }
	oneBitOff, manyBitsOff := store.Key{Pool: 1, Hash: 1, Name: "c"}, store.Key{Pool: 1, Hash: 1, Name: "m"}
	write := func(t *store.Txn, k store.Key) {
		t.Remove(k)
		t.Write(k, 2*groupBytes, []byte("two"))
		t.Write(k, 3*groupBytes, []byte("three"))
		t.SetOmap(k, tinyRows("b", "h")...)
	}
	for _, test := range []struct {
		name             string
		bucket, from, to []byte
		valueMask        byte
	}{
		{"group with many flips", bucketBlocks, group(victim, 3), group(manyBitsOff, 3), 0},
		{"group that is out of place", bucketBlocks, group(victim, 2), group(oneBitOff, 2), 0},
		{"group with a corrupt key and value", bucketBlocks, group(victim, 3), group(manyBitsOff, 3), 0x55},
		{"group with only a corrupt value", bucketBlocks, group(victim, 3), group(victim, 3), 0x55},
		{"entry with many flips", bucketOmap, entry(victim, "h"), entry(manyBitsOff, "h"), 0},
		{"entry that is out of place", bucketOmap, entry(victim, "b"), entry(oneBitOff, "b"), 0},
		{"entry in the neighbor's omap", bucketOmap, entry(victim, "h"), entry(neighbor, "a"), 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir, cfg := t.TempDir(), Config{Size: 4 << 20}
			s := openNew(t, dir, cfg)
			do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); write(t, victim); write(t, neighbor) })
			must(t, s.Close())
			moveRow(t, dir, test.bucket, test.from, test.to, test.valueMask)
			s = reopen(t, dir, cfg)
			expectCorrupt(t, s, victim, true)
			if isDoubt := test.valueMask != 0 && !bytes.Equal(test.from, test.to); !isDoubt {
				expectCorrupt(t, s, neighbor, false)
			}

			// A write must neither hide the loss, nor turn the rest of the neighbor's hole into lost blocks.
			do(t, s, func(t *store.Txn) {
				t.Write(victim, 2*groupBytes+store.BlockSize, []byte("new"))
				t.Write(victim, 3*groupBytes+store.BlockSize, []byte("new"))
				t.Write(neighbor, groupBytes, []byte("new"))
			})
			must(t, s.Close())
			s = reopen(t, dir, cfg)
			expectCorrupt(t, s, victim, true)

			do(t, s, func(t *store.Txn) { write(t, victim) })
			expectCorrupt(t, s, victim, false)
			expectCorrupt(t, s, neighbor, false)
			must(t, s.Close())
			fsckClean(t, reopen(t, dir, cfg))
		})
	}
}

// moveRow changes the key of a row in a closed store, and XORs a mask into the first byte of its payload.
func moveRow(t *testing.T, dir string, bucket, from, to []byte, mask byte) {
	value := readRow(t, dir, bucket, from)
	value[1] ^= mask
	deleteRow(t, dir, bucket, from)
	db, err := bbolt.Open(filepath.Join(dir, dbName), fileMode, nil)
	must(t, err)
	must(t, db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucket).Put(to, value) }), db.Close())
}

// expectCorrupt checks whether reads and Verify report corruption in an object.
func expectCorrupt(t *testing.T, s *Store, k store.Key, want bool) {
	t.Helper()
	_, _, dataErr := s.Read(nil, k, 0, store.MaxObject)
	_, _, omapErr := s.Omap(k, "", "", 0)
	v, err := s.Verify(k)
	must(t, err)
	if err := errors.Join(dataErr, omapErr); isCorruption(err) != want || (len(v.Damage) > 0) != want {
		t.Errorf("%v: reads: %v; verify: %v; want corruption: %t", k, err, v.Damage, want)
	}
}
