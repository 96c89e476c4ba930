package disk

import (
	"testing"

	"zeph/pkg/store"
)

// TestSplitKeepsLostWrite splits a PG after the disk has lost a write to one of its objects. Every checksum is valid,
// so only the PG's sum of object hashes reveals the loss. The split computes new sums, and must not hide the loss.
func TestSplitKeepsLostWrite(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	doAndClose := func(build func(*store.Txn)) {
		do(t, s, build)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	doAndClose(func(t *store.Txn) { t.MakePG(pgOne, 1); t.WriteFull(keyA, []byte("old")) })
	old := readRow(t, dir, bucketObjects, objectKey(keyA))
	s = reopen(t, dir, Config{})
	doAndClose(func(t *store.Txn) { t.WriteFull(keyA, []byte("new")) })
	changeRow(t, dir, bucketObjects, objectKey(keyA), func([]byte) []byte { return old })
	s = reopen(t, dir, Config{})
	doAndClose(func(t *store.Txn) { t.SplitPG(pgOne, 1) })

	s = reopen(t, dir, Config{})
	parent, child := store.SpanOf(pgOne, 1).Halves()
	for _, half := range []store.Span{parent, child} {
		if p, err := s.PG(half.PG); err != nil || !p.LostWrites {
			t.Errorf("pg %v: %+v, %v", half.PG, p, err)
		}
	}
}
