package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/smalldisk"
	"zeph/pkg/store"
)

// TestOtherProgramFillsDisk fills the disk completely while the store is writing, and later frees the space. In the
// meantime the store must report itself as full, but still serve reads and removals. It then receives more log entries
// than its index has room for; those writes must block and eventually become durable.
func TestOtherProgramFillsDisk(t *testing.T) {
	smalldisk.Run(t, "96m", func(t *testing.T, dir string) {
		other := filepath.Join(dir, "other")
		directory := filepath.Join(dir, "osd.3")
		cfg := Config{dirtyLimit: 100 << 10, fullPause: time.Millisecond}
		s := openNew(t, directory, cfg)
		do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
		const objects = 1000
		key := func(i int) store.Key { return store.Key{Pool: 1, Hash: uint32(i), Name: "object"} }
		for i := range objects {
			do(t, s, func(t *store.Txn) { t.WriteFull(key(i), noise(100, uint64(i))) })
		}
		smalldisk.Fill(t, other)

		var seq, durable atomic.Uint64
		entry := func(t *store.Txn) {
			n := seq.Add(1)
			t.AppendLog(pgOne, store.LogEntry{Version: store.Version{Epoch: 1, Seq: n}, Entry: noise(3000, n)})
		}
		for st := s.Stats(); !st.Full(1); st = s.Stats() {
			do(t, s, entry)
		}
		for i := range objects / 2 {
			do(t, s, func(t *store.Txn) { t.Remove(key(i)) })
		}
		for !s.index.full.Load() {
			do(t, s, entry)
		}
		late := uint64(0)
		// Keep writing until the store stalls, which means that the journal is full too.
		for st := s.Stats(); st.Stalled < 50*time.Millisecond; st = s.Stats() {
			if st.Queued > 50 {
				time.Sleep(time.Millisecond)
				continue
			}
			txn := new(store.Txn)
			entry(txn)
			late++
			if err := s.Submit(txn, func(err error) {
				if err != nil {
					t.Error(err)
				}
				durable.Add(1)
			}); err != nil {
				t.Fatal(err)
			}
		}
		if got, _, err := s.Read(nil, key(objects-1), 0, store.MaxObject); err != nil || !bytes.Equal(got, noise(100, objects-1)) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
		if err := os.Remove(other); err != nil {
			t.Fatal(err)
		}
		for st := s.Stats(); durable.Load() < late || st.Full(1); st = s.Stats() {
			do(t, s, func(t *store.Txn) { t.SetInfo(pgOne, nil) })
		}
		do(t, s, func(t *store.Txn) { t.WriteFull(key(0), noise(1<<20, 0)) })
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = reopen(t, directory, cfg)
		fsckClean(t, s)
		if entries, _, err := s.LogBefore(pgOne, store.Version{Epoch: 9}, 1); err != nil || entries[0].Version.Seq != seq.Load() {
			t.Errorf("the log ends with %v, %v: expected entry %d", entries, err, seq.Load())
		}
	})
}

// TestRestartOnFullDisk closes a store whose last checkpoint finds no space, and reopens it. The journal must still
// hold what is missing from the index.
func TestRestartOnFullDisk(t *testing.T) {
	smalldisk.Run(t, "64m", func(t *testing.T, dir string) {
		directory, cfg := filepath.Join(dir, "osd.3"), Config{dirtyLimit: 100 << 10, fullPause: time.Millisecond}
		s := openNew(t, directory, cfg)
		do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
		smalldisk.Fill(t, filepath.Join(dir, "other"))
		last := uint64(0)
		for !s.index.full.Load() {
			last++
			do(t, s, func(t *store.Txn) {
				t.AppendLog(pgOne, store.LogEntry{Version: store.Version{Epoch: 1, Seq: last}, Entry: noise(2000, last)})
			})
			for s.Stats().Checkpointing && !s.index.full.Load() {
				// Wait for the checkpoint to finish or run out of space. Otherwise the next write might wait for the
				// checkpoint, and so hang until disk space is freed.
				time.Sleep(time.Millisecond)
			}
		}
		for range 2 {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = reopen(t, directory, cfg)
			if entries, _, err := s.LogBefore(pgOne, store.Version{Epoch: 9}, 1); err != nil || entries[0].Version.Seq != last {
				t.Errorf("the log ends with %v, %v: expected entry %d", entries, err, last)
			}
		}
		// Free the disk space first, because fsck waits for the running checkpoint to finish.
		if err := os.Remove(filepath.Join(dir, "other")); err != nil {
			t.Fatal(err)
		}
		fsckClean(t, s)
	})
}

// TestReserveSurvivesRelease lets another process take the space that a store has released to the file system. Even
// after a restart, the store must know which of its free blocks are still allocated on disk, and use those for osdmaps.
func TestReserveSurvivesRelease(t *testing.T) {
	smalldisk.Run(t, "32m", func(t *testing.T, dir string) {
		data := filepath.Join(dir, "osd.3")
		s := openWithObjects(t, data, byHand, 33)
		removeObjects(t, s, 0, 32)
		settle(t, s)
		putObjects(t, s, 0, 5) // fills some holes, which leaves blocks that are preallocated but not written
		smalldisk.Fill(t, filepath.Join(dir, "other"))
		for round := range uint64(2) {
			must(t, s.Close())
			s = reopen(t, data, byHand)
			for i := range uint64(40) {
				do(t, s, func(t *store.Txn) { t.WriteFull(store.Key{Name: "osdmap"}, noise(20_000, i)) })
			}
			removeObjects(t, s, round, round+1)
			if b := s.blocks; b.held.any.Load() || !b.ownsSpace || b.inHoles == 0 {
				t.Fatalf("held blocks: %v, owns its space: %v, in holes: %d", b.held.any.Load(), b.ownsSpace, b.inHoles)
			}
		}
		checkObjects(t, s, 2, 5)
		fsckClean(t, s)
	})
}

// TestFormatIsRaisedOnFullDisk checks that the store can raise its format on a full disk. It removes one object in a
// kept write and another after cloning it, each of which requires a newer format.
func TestFormatIsRaisedOnFullDisk(t *testing.T) {
	smalldisk.Run(t, "32m", func(t *testing.T, dir string) {
		data, v := filepath.Join(dir, "osd.3"), store.Version{Epoch: 1, Seq: 1}
		s := openNew(t, data, Config{})
		do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.WriteFull(keyA, []byte("a")); t.Touch(keyB) })
		smalldisk.Fill(t, filepath.Join(dir, "other"))
		clone := keyA
		clone.Clone = v
		for i, remove := range []func(*store.Txn){
			func(t *store.Txn) { t.Keep(pgOne, v); t.Remove(keyB) },
			func(t *store.Txn) { t.Clone(keyA, clone); t.Remove(keyA) },
		} {
			do(t, s, remove)
			if _, got, err := readSuper(data); err != nil || got != shardFormat+i {
				t.Fatalf("format %d, error %v, want %d", got, err, shardFormat+i)
			}
		}
		must(t, os.Remove(filepath.Join(dir, "other")))
		must(t, s.Close())
		fsckClean(t, reopen(t, data, Config{}))
	})
}
