package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/disk/blockio/powerloss"
	"zeph/internal/disk/diskspace"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

// The stores in these tests grow in steps of 512 KiB. They look for space to release to the file system only when a
// test calls the review helper.
const (
	releaseSize    = 16 << 20
	releaseReserve = 2 * releaseSize / 32
	releaseObject  = 256 << 10
)

var byHand = Config{Size: releaseSize, reviewEvery: time.Hour}

// review runs n rounds of the space reclamation that the committer normally runs once per second.
func review(t *testing.T, s *Store, n int) {
	t.Helper()
	s.committing.Lock()
	defer s.committing.Unlock()
	for range n {
		for s.releaser.reviewSpace(); s.releaser.shedSome(); {
		}
		_, err := s.checkpoints.await()
		must(t, err)
	}
}

// settle makes an idle store release all unneeded space to the file system.
func settle(t *testing.T, s *Store) { review(t, s, demandReviews+3) }

// onDisk returns the length of a store's file and the disk space that it takes.
func onDisk(t *testing.T, dir, name string) (length, space uint64) {
	t.Helper()
	info, err := os.Stat(filepath.Join(dir, name))
	must(t, err)
	return uint64(info.Size()), allocated(info)
}

func putObjects(t *testing.T, s *Store, from, end uint64) {
	t.Helper()
	for n := from; n < end; n++ {
		do(t, s, func(t *store.Txn) { t.WriteFull(benchKey(n), noise(releaseObject, n)) })
	}
}

func removeObjects(t *testing.T, s *Store, from, end uint64) {
	t.Helper()
	do(t, s, func(t *store.Txn) {
		for n := from; n < end; n++ {
			t.Remove(benchKey(n))
		}
	})
}

func checkObjects(t *testing.T, s *Store, from, end uint64) {
	t.Helper()
	for n := from; n < end; n++ {
		got, _, err := s.Read(nil, benchKey(n), 0, store.MaxObject)
		if err != nil || !bytes.Equal(got, noise(releaseObject, n)) {
			t.Fatalf("object %d: %d bytes, %v", n, len(got), err)
		}
	}
}

// openWithObjects returns a new store with the objects 0 to n-1, in that order in its block file.
func openWithObjects(t *testing.T, dir string, cfg Config, n uint64) *Store {
	t.Helper()
	s := openNew(t, dir, cfg)
	do(t, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	putObjects(t, s, 0, n)
	return s
}

// watchedFile counts the calls that release disk space, and can simulate a file system that does not support hole
// punching.
type watchedFile struct {
	sparseFile
	noHoles bool
	shed    atomic.Int64
}

func watch(s *Store, noHoles bool) *watchedFile {
	s.blocks.mu.Lock()
	defer s.blocks.mu.Unlock()
	f := &watchedFile{sparseFile: s.blocks.file, noHoles: noHoles}
	s.blocks.file = f
	return f
}

func (f *watchedFile) Punch(off, n int64) error {
	if f.noHoles {
		return errors.ErrUnsupported
	}
	f.shed.Add(1)
	return f.sparseFile.Punch(off, n)
}

func (f *watchedFile) Shorten(size int64) error {
	f.shed.Add(1)
	return f.sparseFile.Shorten(size)
}

// TestRelease removes every object but the last one in the block file. The store must release the space on its own.
// After a restart it must find the holes and fill them before it grows the file.
func TestRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithObjects(t, dir, Config{Size: releaseSize, reviewEvery: time.Millisecond}, 33)
	if s.blocks.Punch(2*releaseSize, store.BlockSize) != nil {
		t.Skip("the file system has no holes")
	}
	removeObjects(t, s, 0, 32)
	const most = releaseReserve + releaseObject*8/7 + 8*store.BlockSize
	for s.blocks.backedBlocks()*store.BlockSize > most {
		checkObjects(t, s, 32, 33)
	}
	must(t, s.Close())
	length, space := onDisk(t, dir, blockName)
	if space > most+8*store.BlockSize {
		t.Errorf("the block file takes %d bytes, expected at most %d", space, most)
	}
	s = reopen(t, dir, byHand)
	if backed := s.blocks.backedBlocks() * store.BlockSize; backed != space && s.blocks.ownsSpace {
		t.Errorf("after a restart, the store believes that the file takes %d bytes instead of %d", backed, space)
	}
	putObjects(t, s, 0, 24)
	if now, _ := onDisk(t, dir, blockName); now != length {
		t.Errorf("the file grew from %d to %d bytes although it has holes", length, now)
	}
	checkObjects(t, s, 0, 24)
	checkObjects(t, s, 32, 33)
	fsckClean(t, s)
}

// TestReleaseWithoutHoles checks that free space at the end of the block file is released even if the file system does
// not support hole punching.
func TestReleaseWithoutHoles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithObjects(t, dir, byHand, 32)
	watch(s, true)
	removeObjects(t, s, 0, 8)
	removeObjects(t, s, 12, 32)
	settle(t, s)
	if length, _ := onDisk(t, dir, blockName); length != 12*releaseObject+store.BlockSize {
		t.Errorf("the file has %d bytes, expected it to end with object 11", length)
	}
	putObjects(t, s, 12, 32)
	checkObjects(t, s, 8, 32)
	fsckClean(t, s)
}

// TestSteadyLoadKeepsItsSpace checks that a store under steady load does not release space that it will soon need
// again.
func TestSteadyLoadKeepsItsSpace(t *testing.T) {
	t.Parallel()
	s := openWithObjects(t, t.TempDir(), byHand, 8)
	file := watch(s, false)
	for n := range uint64(40) {
		putObjects(t, s, n%8, n%8+1)
		putObjects(t, s, 100, 101)
		removeObjects(t, s, 100, 101)
		review(t, s, 1)
	}
	if n := file.shed.Load(); n > 0 {
		t.Errorf("the store returned space %d times", n)
	}
}

// TestLargeOverwritesReuseBlocks checks that the blocks freed by large overwrites are reused long before their number
// reaches freedLimit.
func TestLargeOverwritesReuseBlocks(t *testing.T) {
	t.Parallel()
	s := openWithObjects(t, t.TempDir(), Config{reviewEvery: time.Hour}, 0)
	data := noise(earlyFreed*store.BlockSize/3, 1)
	for range 5 {
		do(t, s, func(t *store.Txn) { t.WriteFull(benchKey(0), data) })
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	_, err := s.checkpoints.await()
	must(t, err)
	if _, waiting := s.blocks.counts(); waiting > earlyFreed {
		t.Errorf("%d freed blocks are waiting for a checkpoint", waiting)
	}
}

// TestFilesStayWithinSize fills a store and keeps overwriting objects. The files must stay within the configured size,
// although the old blocks can be reused only after a checkpoint.
func TestFilesStayWithinSize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const objects = releaseSize * 92 / 100 / releaseObject
	s := openWithObjects(t, dir, byHand, objects)
	for n := range uint64(20) {
		putObjects(t, s, n, n+1)
		_, blocks := onDisk(t, dir, blockName)
		if _, index := onDisk(t, dir, dbName); blocks+index > releaseSize {
			t.Fatalf("the files take %d and %d bytes, but the store's size is %d", blocks, index, releaseSize)
		}
	}
	checkObjects(t, s, 0, objects)
}

// TestCorruptRecordKeepsItsBlocks checks that the store does not release the data blocks of an object whose record is
// unreadable.
func TestCorruptRecordKeepsItsBlocks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithObjects(t, dir, byHand, 16)
	removeObjects(t, s, 0, 15)
	must(t, s.Close())
	corruptRow(t, dir, bucketObjects, objectKey(benchKey(15)), 3)
	s = reopen(t, dir, byHand)
	file := watch(s, false)
	if settle(t, s); file.shed.Load() > 0 {
		t.Error("the store returned space")
	}
}

// TestReplayedRemovalKeepsItsBlocks restarts a store whose last batch, a removal, is only in the journal. The blocks
// look free, but the index needs them until the next checkpoint.
func TestReplayedRemovalKeepsItsBlocks(t *testing.T) {
	t.Parallel()
	dir, crashed, cfg := t.TempDir(), t.TempDir(), Config{reviewEvery: time.Hour}
	must(t, openWithObjects(t, dir, byHand, 16).Close())
	s := reopen(t, dir, cfg) // no size limit, so that the removal does not trigger a checkpoint
	removeObjects(t, s, 0, 16)
	must(t, os.CopyFS(crashed, os.DirFS(dir)))
	s = reopen(t, crashed, Config{Size: 4 * releaseSize, reviewEvery: time.Hour})
	file := watch(s, false)
	s.blocks.step = 16
	if review(t, s, 1); file.shed.Load() > 0 {
		t.Error("the store returned space before a checkpoint")
	}
	if review(t, s, 1); file.shed.Load() == 0 {
		t.Error("the store returned no space after a checkpoint")
	}
}

// fillIndex gives an object an omap of 2 MiB, in several transactions.
func fillIndex(t *testing.T, s *Store, k store.Key) {
	t.Helper()
	for i := range 16 {
		do(t, s, func(t *store.Txn) {
			for j := range 64 {
				t.SetOmap(k, store.Row{Key: fmt.Sprint(i, " ", j), Value: noise(2000, uint64(j))})
			}
		})
	}
}

// TestRebuildIndex removes most of the index while a reader holds an older snapshot.
func TestRebuildIndex(t *testing.T) {
	t.Parallel()
	dir, cfg := t.TempDir(), byHand
	cfg.eagerBytes = releaseSize
	var replaced atomic.Bool
	cfg.ReplaceIndex = func(rename func() error) error {
		replaced.Store(true)
		return rename()
	}
	s := openWithObjects(t, dir, cfg, 3)
	fillIndex(t, s, benchKey(0))
	settle(t, s)
	old, err := s.views.acquire()
	must(t, err)
	removeObjects(t, s, 0, 1)
	settle(t, s)
	canReserve := diskspace.CopyOnWrite(dir) == ""
	isReserveMissing := canReserve && s.index.spare.Load() < leastReserved
	if _, space := onDisk(t, dir, dbName); space > 2*leastReserved || isReserveMissing {
		t.Errorf("the index takes %d bytes, of which %d are its reserve", space, s.index.spare.Load())
	}
	if !replaced.Load() {
		t.Error("the index was replaced without a call to ReplaceIndex")
	}
	value, err := old.get(bucketOmap, rowKey(objectKey(benchKey(0)), "0 0"))
	if s.views.release(old); value == nil || err != nil {
		t.Errorf("the old snapshot: %d bytes, %v", len(value), err)
	}
	if review(t, s, 1); s.index.retired != nil {
		t.Error("the old file is still open")
	}
	putObjects(t, s, 3, 4)
	must(t, s.Close())
	s = reopen(t, dir, cfg)
	checkObjects(t, s, 1, 4)
	fsckClean(t, s)
}

// TestPowerLossWhileReleasing cuts the power while a store releases space, rebuilds its index, refills the holes and is
// compacted. Every object must survive unless its removal is durable.
func TestPowerLossWhileReleasing(t *testing.T) {
	t.Parallel()
	dir, cfg := t.TempDir(), byHand
	cfg.eagerBytes = releaseSize
	s := openWithObjects(t, dir, cfg, 14)
	fillIndex(t, s, benchKey(0))
	must(t, s.Close())
	r := powerloss.New(dir)
	must(t, r.Begin(dbName))
	first := r.Len()
	cfg.recorder = r
	s = reopen(t, dir, cfg)
	removeObjects(t, s, 0, 12)
	r.Mark(1)
	settle(t, s)
	putObjects(t, s, 14, 19)
	r.Mark(2)
	must(t, s.Close())
	s, err := openLocked(dir, cfg)
	must(t, err)
	must(t, s.pack(context.Background(), func(string, uint64, uint64) {}))
	go s.committer.run()
	must(t, s.Close())

	draw := rand.New(rand.NewPCG(1, 1))
	for at := r.Len(); at >= first; at -= 1 + draw.IntN(testenv.Size(t, 30, 6)) {
		left := t.TempDir()
		mark, err := r.Leave(left, at, draw)
		must(t, err)
		s := reopen(t, left, byHand)
		if _, err := s.Stat(benchKey(0)); mark == 0 && err == nil {
			checkObjects(t, s, 0, 12)
		}
		if checkObjects(t, s, 12, 14); mark == 2 {
			checkObjects(t, s, 14, 19)
		}
		fsckClean(t, s)
		must(t, s.Close(), os.RemoveAll(left))
	}
}

// TestCompactMovesData checks that the block file has no free blocks after Compact, no matter where in the file the
// data was.
func TestCompactMovesData(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithObjects(t, dir, byHand, 24)
	removeObjects(t, s, 1, 8)
	removeObjects(t, s, 9, 22)
	do(t, s, func(t *store.Txn) { t.Truncate(benchKey(0), 5000) })
	settle(t, s)
	must(t, s.Close())
	_, err := Compact(context.Background(), dir, func(string, uint64, uint64) {})
	must(t, err)
	if length, _ := onDisk(t, dir, blockName); length != 3*releaseObject+3*store.BlockSize {
		t.Errorf("the file has %d bytes", length)
	}
	s = reopen(t, dir, byHand)
	checkObjects(t, s, 8, 9)
	checkObjects(t, s, 22, 24)
	fsckClean(t, s)
}

// TestBlockSet checks the bitmap's word-at-a-time operations against a model that uses a slice of bools.
func TestBlockSet(t *testing.T) {
	const size = 300
	draw := rand.New(rand.NewPCG(1, 2))
	set, model := blockSet{}.resized(size), make([]bool, size)
	pick := func() (from, end uint64, value bool) {
		a, b := draw.Uint64N(size+1), draw.Uint64N(size+1)
		return min(a, b), max(a, b), draw.IntN(2) == 0
	}
	for range 2000 {
		from, end, value := pick()
		set.set(between(from, end), value)
		for i := from; i < end; i++ {
			model[i] = value
		}
		from, end, value = pick()
		first, last := from, end
		for first < end && model[first] == value {
			first++
		}
		for last > from && model[last-1] == value {
			last--
		}
		if a, b := set.skip(from, end, value), set.skipBack(from, end, value); a != first || b != last {
			t.Fatalf("skipping %v in [%d, %d): %d and %d, expected %d and %d", value, from, end, a, b, first, last)
		}
	}
}
