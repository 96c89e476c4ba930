package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/disk/blockio"
	"zeph/internal/test/smalldisk"
	"zeph/pkg/store"
)

// TestRejectedBlocksAreHeld writes into holes of the block file on a full disk. Like an overwrite on a copy-on-write
// file system, such a write fails after its batch is already durable in the journal. The store must still be able to
// serve the data and to reopen, and must write the blocks once there is space.
func TestRejectedBlocksAreHeld(t *testing.T) {
	smalldisk.Run(t, "96m", func(t *testing.T, dir string) {
		data, other, cfg := filepath.Join(dir, "osd.3"), filepath.Join(dir, "other"), Config{fullPause: time.Millisecond}
		s := openNew(t, data, cfg)
		do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1); t.WriteFull(store.Key{Name: "first"}, []byte("x")) })
		f, err := os.OpenFile(filepath.Join(data, blockName), os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(blockio.Punch(f, 2*store.BlockSize, 1<<20), f.Close()); err != nil {
			t.Fatal(err)
		}
		smalldisk.Fill(t, other)

		k, want := store.Key{Name: "osdmap"}, noise(10_000, 1) // a full store still accepts writes to pool 0
		do(t, s, func(t *store.Txn) { t.WriteFull(k, want) })
		do(t, s, func(t *store.Txn) { t.Write(k, 5000, []byte("changed")) })
		want = bytes.Clone(want)
		copy(want[5000:], "changed")
		check := func(full bool) {
			t.Helper()
			if got, _, err := s.Read(nil, k, 0, store.MaxObject); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%d bytes, %v", len(got), err)
			}
			if st := s.Stats(); st.Full(1) != full || s.blocks.held.any.Load() != full {
				t.Fatalf("full: expected %v, got %+v", full, st)
			}
		}
		restart := func() {
			t.Helper()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = reopen(t, data, cfg)
		}
		check(true)
		restart()
		check(true)

		if err := os.Remove(other); err != nil {
			t.Fatal(err)
		}
		for s.Stats().Full(1) { // the store must notice the free space without a new transaction
			time.Sleep(time.Millisecond)
		}
		check(false)
		restart()
		check(false)
		fsckClean(t, s)
	})
}

// TestStrictStoreLeavesNoGap checks that nothing is applied after a write that did not fit, whether Submit or the
// committer detects it.
func TestStrictStoreLeavesNoGap(t *testing.T) {
	smalldisk.Run(t, "32m", func(t *testing.T, dir string) {
		data := filepath.Join(dir, "osd.3")
		if _, err := Mkfs(data, testIdentity); err != nil {
			t.Fatal(err)
		}
		smalldisk.Fill(t, filepath.Join(dir, "other"))
		for _, free := range []uint64{0, 1 << 30} {
			s := reopen(t, data, Config{Strict: true, freeSpace: func(string) (uint64, error) { return free, nil }})
			do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
			if err := try(s, func(t *store.Txn) { t.WriteFull(keyA, noise(1<<20, 0)) }); !errors.Is(err, store.ErrFull) {
				t.Errorf("the write: %v", err)
			}
			if err := try(s, func(t *store.Txn) { t.SetInfo(pgOne, []byte("later")) }); !errors.Is(err, store.ErrFull) {
				t.Errorf("the transaction after it: %v", err)
			}
			if p, err := s.PG(pgOne); err != nil || len(p.Info) > 0 {
				t.Errorf("%+v, %v", p, err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestHeldBlocksPastTheEnd replays blocks on a full disk after a power failure has undone the growth of the block file.
func TestHeldBlocksPastTheEnd(t *testing.T) {
	smalldisk.Run(t, "96m", func(t *testing.T, dir string) {
		data, other := filepath.Join(dir, "osd.3"), filepath.Join(dir, "other")
		s, k, want := openNew(t, t.TempDir(), Config{}), store.Key{Name: "osdmap"}, noise(10_000, 1)
		do(t, s, func(t *store.Txn) { t.WriteFull(k, want) })
		must(t, os.CopyFS(data, os.DirFS(s.dir)), os.Truncate(filepath.Join(data, blockName), 0))
		smalldisk.Fill(t, other)
		for range 2 { // open the store on the full disk, and again after space has been freed
			s = reopen(t, data, Config{fullPause: time.Millisecond})
			if got, _, err := s.Read(nil, k, 0, store.MaxObject); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%d bytes, %v", len(got), err)
			}
			fsckClean(t, s)
			must(t, os.RemoveAll(other), s.Close())
		}
	})
}
