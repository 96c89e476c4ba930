package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/internal/storetest"
)

var (
	pgOne = osdmap.PGID{Pool: 1}
	keyA  = store.Key{Pool: 1, Hash: 1, Name: "a"}
	keyB  = store.Key{Pool: 1, Hash: 2, Name: "b"}
)

// do applies a transaction that must succeed.
func do(t testing.TB, s *Store, build func(*store.Txn)) {
	t.Helper()
	if err := try(s, build); err != nil {
		t.Fatal(err)
	}
}

func try(s *Store, build func(*store.Txn)) error {
	var txn store.Txn
	build(&txn)
	told := make(chan error, 1)
	if err := s.Submit(&txn, func(err error) { told <- err }); err != nil {
		return err
	}
	return <-told
}

// TestWriteError closes the journal's files to force a write error. From then on every operation must fail, including
// reads, and all queued transactions must fail in order.
func TestWriteError(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Write(keyA, 0, []byte("kept")) })

	const queued = batchTxns + 50
	told := make(chan error, queued)
	var first store.Txn
	err := s.Submit(&first, func(error) {
		if err := s.wal.journal.Close(); err != nil {
			t.Error(err)
		}
		for range queued {
			txn := new(store.Txn)
			txn.Write(keyA, 0, []byte("lost"))
			if err := s.Submit(txn, func(err error) { told <- err }); err != nil {
				t.Error(err)
				told <- nil
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for range queued {
		if err := <-told; !errors.Is(err, store.ErrDead) {
			t.Errorf("queued: %v", err)
		}
	}
	if err := try(s, func(*store.Txn) {}); !errors.Is(err, store.ErrDead) {
		t.Errorf("submitted to a dead store: %v", err)
	}
	if _, _, err := s.Read(nil, keyA, 0, 10); !errors.Is(err, store.ErrDead) {
		t.Errorf("read from a dead store: %v", err)
	}
	if err := s.Fsck(context.Background(), store.Quick, nil); !errors.Is(err, store.ErrDead) {
		t.Errorf("fsck of a dead store: %v", err)
	}
	if st := s.Stats(); st.Queued != 0 || st.InFlight != 0 {
		t.Errorf("statistics: %+v", st)
	}
	if err := s.Close(); !errors.Is(err, store.ErrDead) {
		t.Errorf("close: %v", err)
	}
	s = reopen(t, dir, Config{})
	if got, _, err := s.Read(nil, keyA, 0, 10); err != nil || string(got) != "kept" {
		t.Errorf("after it: %q, %v", got, err)
	}
}

// TestOverFull checks that a store that is over its size limit still accepts removals and PG info updates, which are
// needed to free space.
func TestOverFull(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Write(keyA, 0, make([]byte, 3*MinSize)); t.Touch(keyB) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, Config{Size: MinSize})
	grow := func(t *store.Txn) { t.Write(keyB, 0, []byte("x")) }
	if err := try(s, grow); !errors.Is(err, store.ErrFull) {
		t.Errorf("a write: %v", err)
	}
	do(t, s, func(t *store.Txn) { t.SetInfo(pgOne, []byte("full")) })
	do(t, s, func(t *store.Txn) { t.Remove(keyA) })
	do(t, s, func(*store.Txn) {})
	if err := try(s, grow); err != nil {
		t.Errorf("a write after the removal: %v; %+v", err, s.Stats())
	}
}

// TestMisplaced checks that intact data at the wrong location is reported as corrupt.
func TestMisplaced(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		t.Write(keyA, 0, bytes.Repeat([]byte("a"), 3*groupBytes))
		t.Write(keyB, 0, bytes.Repeat([]byte("b"), 3*groupBytes))
	})
	rows := func(bucket, a, b []byte) func() { return func() { swapRows(t, dir, bucket, a, b) } }
	swaps := []struct {
		name    string
		swap    func()
		corrupt map[store.Key][]int // groups
	}{
		{"blocks of two objects", func() { swapBlocks(t, dir, keyA, keyB) }, map[store.Key][]int{keyA: {0}, keyB: {0}}},
		{"groups of an object", rows(bucketBlocks, numberedKey(objectKey(keyA), 1), numberedKey(objectKey(keyA), 2)), map[store.Key][]int{keyA: {1, 2}}},
		{"records", rows(bucketObjects, objectKey(keyA), objectKey(keyB)), map[store.Key][]int{keyA: {0, 1, 2}, keyB: {0, 1, 2}}},
	}
	for _, tt := range swaps {
		swap := func() {
			t.Helper()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			tt.swap()
			s = reopen(t, dir, Config{})
		}
		swap()
		t.Run(tt.name, func(t *testing.T) {
			for _, k := range []store.Key{keyA, keyB} {
				for n := range 3 {
					_, _, err := s.Read(nil, k, uint64(n)*groupBytes, groupBytes)
					var corrupt *store.CorruptError
					wanted := slices.Contains(tt.corrupt[k], n)
					if got := errors.As(err, &corrupt); got != wanted {
						t.Errorf("%v group %d: %v, damage wanted: %v", k, n, err, wanted)
					}
				}
			}
		})
		swap()
	}
}

// swapBlocks swaps the first blocks of two objects while the store is closed.
func swapBlocks(t *testing.T, dir string, a, b store.Key) {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(dir, blockName), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	atA, atB := int64(placeOf(t, dir, a, 0)*store.BlockSize), int64(placeOf(t, dir, b, 0)*store.BlockSize)
	var blockA, blockB [store.BlockSize]byte
	_, errA := file.ReadAt(blockA[:], atA)
	_, errB := file.ReadAt(blockB[:], atB)
	_, writeA := file.WriteAt(blockB[:], atA)
	_, writeB := file.WriteAt(blockA[:], atB)
	if err := errors.Join(errA, errB, writeA, writeB, file.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestBlockHash checks that the hash of a block depends on its bytes, its object and its number.
func TestBlockHash(t *testing.T) {
	block := make([]byte, store.BlockSize)
	seen := map[uint64]bool{}
	for _, k := range []store.Key{keyA, keyB, {}} {
		for n := range uint64(100) {
			seen[blockHash(objectSeed(objectKey(k)), n, block)] = true
		}
	}
	if len(seen) != 300 {
		t.Errorf("300 positions have %d hashes", len(seen))
	}
}

func swapRows(t *testing.T, dir string, bucket, a, b []byte) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, dbName), 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		rows := tx.Bucket(bucket)
		va, vb := bytes.Clone(rows.Get(a)), bytes.Clone(rows.Get(b))
		return errors.Join(rows.Put(a, vb), rows.Put(b, va))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestCorruptGroup checks that blocks whose location entry is corrupt are reported as corrupt until they are
// overwritten.
func TestCorruptGroup(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Write(keyA, 0, make([]byte, 2*groupBytes-100)) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	corruptRow(t, dir, bucketBlocks, numberedKey(objectKey(keyA), 1), 5)
	s = reopen(t, dir, Config{})
	lost := func(off, n uint64) {
		t.Helper()
		_, _, err := s.Read(nil, keyA, off, n)
		var corrupt *store.CorruptError
		if !errors.As(err, &corrupt) || corrupt.Part != store.PartData {
			t.Errorf("read %d bytes from %d: %v", n, off, err)
		}
	}
	lost(0, 2*groupBytes)
	lost(groupBytes+3*store.BlockSize, 1)
	// overwriting a whole block repairs it
	do(t, s, func(t *store.Txn) { t.Write(keyA, groupBytes, make([]byte, store.BlockSize)) })
	if _, _, err := s.Read(nil, keyA, 0, groupBytes+store.BlockSize); err != nil {
		t.Error(err)
	}
	lost(groupBytes+store.BlockSize, 1)
	// a partial overwrite does not repair the block
	do(t, s, func(t *store.Txn) { t.Write(keyA, groupBytes+store.BlockSize, []byte("part")) })
	lost(groupBytes+store.BlockSize, 1)
	do(t, s, func(t *store.Txn) { t.Zero(keyA, 100, 10); t.WriteFull(keyA, []byte("new")) })
	fsckClean(t, s)
}

// TestLostRecord checks that fsck finds the remaining entries of an object whose record is lost.
func TestLostRecord(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		t.Write(keyA, 0, make([]byte, 2*groupBytes))
		t.SetOmap(keyA, store.Row{Key: "k"})
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	deleteRow(t, dir, bucketObjects, objectKey(keyA))
	s = reopen(t, dir, Config{})
	if p, err := s.PG(pgOne); err != nil || !p.LostWrites {
		t.Errorf("pg: %+v, %v", p, err)
	}
	parts := map[store.Part]int{}
	err := s.Fsck(context.Background(), store.Quick, func(f store.Finding) { parts[f.Part]++ })
	if err != nil || parts[store.PartData] != 1 || parts[store.PartOmap] != 1 || parts[store.PartPG] != 1 {
		t.Errorf("fsck found %v, %v", parts, err)
	}
}

// TestLostWrite restores an old record, to simulate a disk that lost a write. The store must report this each time it
// opens, until the PG is recounted.
func TestLostWrite(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	var old []byte
	for _, data := range []string{"old", "new"} {
		do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.WriteFull(keyA, []byte(data)) })
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if old == nil {
			old = readRow(t, dir, bucketObjects, objectKey(keyA))
		}
		s = reopen(t, dir, Config{})
		if p, err := s.PG(pgOne); err != nil || p.LostWrites {
			t.Errorf("before: %+v, %v", p, err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	changeRow(t, dir, bucketObjects, objectKey(keyA), func([]byte) []byte { return old })
	s = reopen(t, dir, Config{})
	if p, err := s.PG(pgOne); err != nil || !p.LostWrites {
		t.Errorf("after: %+v, %v", p, err)
	}
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	if p, err := s.PG(pgOne); err != nil || p.LostWrites {
		t.Errorf("counted again: %+v, %v", p, err)
	}
}

// corruptRow flips a bit of an index entry's value.
func corruptRow(t *testing.T, dir string, bucket, key []byte, at int) {
	t.Helper()
	changeRow(t, dir, bucket, key, func(value []byte) []byte { value[at] ^= 0x10; return value })
}

func changeRow(t *testing.T, dir string, bucket, key []byte, change func(value []byte) []byte) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, dbName), 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucket)
		return b.Put(key, change(bytes.Clone(b.Get(key))))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

func deleteRow(t *testing.T, dir string, bucket, key []byte) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, dbName), 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucket).Delete(key) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

func fsckClean(t *testing.T, s *Store) {
	t.Helper()
	report := func(f store.Finding) { t.Errorf("fsck: %+v", f) }
	if err := s.Fsck(context.Background(), store.Deep, report); err != nil {
		t.Errorf("fsck: %v", err)
	}
	if err := s.checkPages(report); err != nil {
		t.Errorf("check of pages: %v", err)
	}
}

// checkPages makes bbolt check all its pages. Commits wait until it finishes. Bbolt runs the check in its own
// goroutine, which guard does not cover, so a corrupt page may crash the process.
func (s *Store) checkPages(report func(store.Finding)) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	select { // drain any stale signal left by an earlier checkpoint
	case <-s.index.waits:
	default:
	}
	if s.checkpoints.running != nil {
		select {
		case result := <-s.checkpoints.running:
			s.checkpoints.running <- result // put the checkpoint's result back for the committer goroutine
		case <-s.index.waits:
			return nil // the checkpoint retries until the disk has space, and bbolt cannot check pages meanwhile
		}
	}
	return s.index.db.View(func(tx *bbolt.Tx) error {
		if tooLong(tx) { // bbolt would spend minutes iterating over nonexistent pages
			report(store.Finding{Part: store.PartIndex, Text: "a page is longer than the file"})
			return nil
		}
		for err := range tx.Check() {
			report(store.Finding{Part: store.PartIndex, Text: err.Error()})
		}
		return nil
	})
}

// tooLong reports whether any page header has an overflow count that extends past the index's last page.
func tooLong(tx *bbolt.Tx) bool {
	pages := int(tx.Size()) / tx.DB().Info().PageSize
	for id := 2; id < pages; id++ {
		page, err := tx.Page(id)
		if err != nil {
			return true
		}
		if page.Type != "free" {
			id += page.OverflowCount
		}
		if id >= pages {
			return true
		}
	}
	return false
}

// TestStatisticsAfterLostRecord checks a PG's statistics after an object with a corrupt record is removed. The size of
// that object is unknown, so the PG must be recounted.
func TestStatisticsAfterLostRecord(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) {
		t.MakePG(pgOne, 1)
		t.Write(keyA, 0, make([]byte, 1000))
		t.Write(keyB, 0, make([]byte, 50))
		t.AppendLog(pgOne, store.LogEntry{Version: store.Version{Seq: 1}})
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	corruption(t, dir, storetest.Target{Part: store.PartObject, Key: keyA})
	s = reopen(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.Remove(keyA); t.Write(keyB, 0, make([]byte, 60)) })
	if st, err := s.PG(pgOne); err != nil || st.Stats != (store.PGStats{Objects: 1, Bytes: 60, LogEntries: 1}) {
		t.Errorf("pg: %+v, %v", st, err)
	}
	fsckClean(t, s)
}

// TestLongBatchIsCut submits the removal of many objects with large omaps together. The removals must be split across
// several batches and complete in order, and later transactions must not wait for all of them.
func TestLongBatchIsCut(t *testing.T) {
	t.Parallel()
	s := openNew(t, t.TempDir(), Config{eagerBytes: 1 << 20}) // delete the rows directly, without tombstones
	const rows = 1000
	const objects = 3 * batchRows / rows
	key := func(i int) store.Key { return store.Key{Pool: 1, Hash: uint32(i), Name: "large"} }
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	omap := make([]store.Row, rows)
	for i := range omap {
		omap[i].Key = fmt.Sprintf("%04d", i)
	}
	for i := range objects {
		do(t, s, func(t *store.Txn) { t.SetOmap(key(i), omap...) })
	}
	s.committing.Lock()
	before := s.wal.journal.Last()
	var order []int
	var batches uint64
	told := make(chan struct{})
	for i := range objects {
		txn := new(store.Txn)
		txn.Remove(key(i))
		err := s.Submit(txn, func(err error) {
			if err != nil {
				t.Error(err)
			}
			if order = append(order, i); len(order) == objects {
				batches = s.wal.journal.Last() - before
				close(told)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	s.committing.Unlock()
	<-told
	if !slices.IsSorted(order) {
		t.Errorf("outcomes in the order %v", order)
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	if batches < 3 || batches > 5 {
		t.Errorf("%d removals took %d batches, want 3 or 4, and perhaps one for the first", objects, batches)
	}
	if st := s.Stats(); st.Queued != 0 || st.InFlight != 0 {
		t.Errorf("%d transactions of %d bytes are left", st.Queued, st.InFlight)
	}
}

// TestRowsAreProgress checks that changed index entries count as progress, so that a long write does not look like a
// hung disk.
func TestRowsAreProgress(t *testing.T) {
	s := openNew(t, t.TempDir(), Config{})
	s.committing.Lock()
	defer s.committing.Unlock()
	b := s.committer.newBatch()
	defer s.views.release(b.view)
	for round := range 2 {
		s.since.Store(1)
		for range 100 {
			b.put(row{bucketRows[0], []byte("k"), []byte("v")})
		}
		if s.since.Load() == 1 {
			t.Errorf("round %d: 100 changes are no progress", round)
		}
	}
	s.since.Store(0)
}

// TestTruncatedBlocks truncates the block file, which then grows again to hold another object. Writes to the object
// whose blocks were truncated must not overwrite the new object's data.
func TestTruncatedBlocks(t *testing.T) {
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Write(keyA, 0, make([]byte, 8*groupBytes)) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(dir, blockName), 10*store.BlockSize); err != nil {
		t.Fatal(err)
	}
	// Use a store so small that the block file at first grows back only into the range that was truncated.
	s = reopen(t, dir, Config{Size: 8 << 20})
	want := bytes.Repeat([]byte("b"), groupBytes)
	do(t, s, func(t *store.Txn) { t.Write(keyB, 0, want) })
	do(t, s, func(t *store.Txn) {
		for block := range uint64(groupBlocks) {
			t.Write(keyA, block*store.BlockSize+5, []byte("a"))
		}
	})
	for range 2 {
		if got, _, err := s.Read(nil, keyB, 0, groupBytes); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
		do(t, s, func(t *store.Txn) { t.Remove(keyA) })
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = reopen(t, dir, Config{})
	}
	fsckClean(t, s)
}

// TestWriteBesideCorruptKey writes an OSD metadata object, such as an osdmap, next to a record whose key is corrupt.
// Although the corrupt record might belong to the same object, the write must not be dropped.
func TestWriteBesideCorruptKey(t *testing.T) {
	dir, own := t.TempDir(), store.Key{Name: "map"}
	s := openNew(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.Touch(keyA) })
	must(t, s.Close())
	corruption(t, dir, storetest.Target{Part: store.PartObject, Key: keyA, As: store.Key{Pool: 1, Hash: 1, Name: "c"}})
	s = reopen(t, dir, Config{})
	do(t, s, func(t *store.Txn) { t.WriteFull(own, []byte("epoch 5")) })
	if got, _, err := s.Read(nil, own, 0, 10); err != nil || string(got) != "epoch 5" {
		t.Errorf("%q, %v", got, err)
	}
}
