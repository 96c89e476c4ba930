package disk

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/disk/diskspace"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

// smallDisk simulates a disk of limited size that holds one directory.
type smallDisk struct {
	dir   string
	size  uint64        // in bytes
	least atomic.Uint64 // the lowest free space observed
}

func newSmallDisk(dir string, size uint64) *smallDisk {
	d := &smallDisk{dir: dir, size: size}
	d.least.Store(size)
	return d
}

// free returns the free space in bytes, as durable.FreeSpace does.
func (d *smallDisk) free(string) (uint64, error) {
	used := uint64(0)
	err := filepath.WalkDir(d.dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil {
			used += allocated(info)
		}
		return err
	})
	// ignore a journal segment that was removed during the walk because its creation failed
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	free := d.size - min(d.size, used)
	for least := d.least.Load(); free < least && !d.least.CompareAndSwap(least, free); least = d.least.Load() {
	}
	return free, err
}

// keptFree returns how many bytes of a disk a store leaves unused because the tests' file system is copy-on-write.
func keptFree(t *testing.T) uint64 {
	if diskspace.CopyOnWrite(t.TempDir()) == "" {
		return 0
	}
	return headroom
}

// noise returns bytes that do not repeat.
func noise(n int, seed uint64) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)}).Read(b)
	return b
}

// TestFullDisk fills a small disk. Objects can still be overwritten and removed, the store never needs
// more than the disk has, and it opens again.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "osd.3")
	disk := newSmallDisk(dir, 64<<20+keptFree(t))
	s := openNew(t, dir, Config{freeSpace: disk.free})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	key := func(i int) store.Key { return store.Key{Pool: 1, Hash: uint32(i), Name: "object"} }
	n := 0
	for ; ; n++ {
		err := try(s, func(t *store.Txn) { t.WriteFull(key(n), noise(1<<20, uint64(n))) })
		if errors.Is(err, store.ErrFull) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if st := s.Stats(); st.Size > disk.size-keptFree(t) {
			t.Fatalf("with %d objects, the store claims more capacity than the disk has: %+v", n, st)
		}
	}
	if st := s.Stats(); n < 40 || st.Used < st.Size*9/10 {
		t.Errorf("full with %d objects: %+v", n, st)
	}
	do(t, s, func(t *store.Txn) { t.Remove(key(0)); t.Remove(key(1)); t.Remove(key(2)) })
	for i := range 100 { // keep overwriting, although replaced blocks become free only after a checkpoint
		do(t, s, func(t *store.Txn) { t.WriteFull(key(3+i%2), noise(1<<20, uint64(3+i%2))) })
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, Config{freeSpace: disk.free})
	for i := 3; i < n; i++ {
		if got, _, err := s.Read(nil, key(i), 0, store.MaxObject); err != nil || !bytes.Equal(got, noise(1<<20, uint64(i))) {
			t.Errorf("object %d: %d bytes, %v", i, len(got), err)
		}
	}
	do(t, s, func(t *store.Txn) { t.RemovePG(pgOne, 1000) })
	fsckClean(t, s)
	if disk.least.Load() == 0 {
		t.Error("the store needs more than the disk has")
	}
}

// TestFormat1FullDisk migrates a format 1 directory that nearly fills its disk.
func TestFormat1FullDisk(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "migrates 30 MiB")
	dir := t.TempDir()
	objects := map[uint32]oldObject{}
	for i := range uint32(240) {
		objects[i] = oldObject{data: noise(128<<10, uint64(i))}
	}
	writeFormat1(t, dir, objects)
	info, err := os.Stat(filepath.Join(dir, dbName))
	if err != nil {
		t.Fatal(err)
	}
	disk := newSmallDisk(dir, allocated(info)*100/95)
	s := reopen(t, dir, Config{Size: disk.size, freeSpace: disk.free, fullPause: time.Millisecond})
	waitMoved(t, s)
	checkOld(t, s, objects)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, Config{freeSpace: disk.free})
	checkOld(t, s, objects)
	fsckClean(t, s)
	if index := s.index.usedBytes(); s.migration.chunked != 0 || index > disk.size/4 {
		t.Errorf("%d objects are in the old form, and the index takes %d of %d bytes", s.migration.chunked, index, disk.size)
	}
	if disk.least.Load() == 0 {
		t.Error("the store needs more than the disk has")
	}
}

// TestCheckpointsOnSmallDisk checks that a store does not checkpoint continuously when its journal already exceeds the
// size limit derived from a small disk. Checkpoints cannot shrink the journal, so repeating them would not help.
func TestCheckpointsOnSmallDisk(t *testing.T) {
	free := 4<<20 + keptFree(t)
	s := openNew(t, t.TempDir(), Config{freeSpace: func(string) (uint64, error) { return free, nil }})
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	for i := range 100 {
		do(t, s, func(t *store.Txn) { t.WriteFull(keyA, noise(100, uint64(i))) })
	}
	if st := s.Stats(); st.Checkpoints > 5 {
		t.Errorf("%d checkpoints for 100 small writes", st.Checkpoints)
	}
}
