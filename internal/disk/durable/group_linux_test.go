package durable

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/smalldisk"
	"zeph/internal/test/testenv"
)

// createFiles creates n small files, each of which has its own text.
func createFiles(t *testing.T, dir string, n int) (files []*os.File) {
	for i := range n {
		f, err := os.Create(filepath.Join(dir, fmt.Sprint(i)))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		if _, err := f.WriteString(textOf(i)); err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

func textOf(i int) string { return fmt.Sprintf("the text of file %d.", i) }

// syncAll syncs files concurrently, and returns the error of each. It needs virtual time, in which no batch stops
// gathering before all of its callers have arrived.
func syncAll(g *Group, files []*os.File) []error {
	errs := make([]error, len(files))
	var all sync.WaitGroup
	for i, f := range files {
		all.Go(func() { errs[i] = g.Sync(f) })
	}
	all.Wait()
	return errs
}

// fakeGroup returns a group that batches the files of f's device, whatever its file system is.
func fakeGroup(t *testing.T, callers int, f *os.File) *Group {
	info, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	g := NewGroup(callers)
	g.canBatch[deviceOf(info)] = true
	g.dirtyBytes = func() (int64, bool) { return 0, true }
	return g
}

func TestWhenTheFileSystemIsSynced(t *testing.T) {
	for _, c := range []struct {
		name           string
		callers, files int
		dirty          int64
		isUnknown      bool
		want           int64
	}{
		{name: "one batch", callers: 64, files: 20, want: 1},
		{name: "full batches", callers: 32, files: 32, want: 2},
		{name: "too few files", callers: 64, files: minBatch - 1},
		{name: "a little dirty data", callers: 64, files: 20, dirty: 20 * dirtyPerFile, want: 1},
		{name: "much dirty data", callers: 64, files: 20, dirty: 20*dirtyPerFile + 1},
		{name: "unknown dirty data", callers: 64, files: 20, isUnknown: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			files := createFiles(t, t.TempDir(), c.files)
			g := fakeGroup(t, c.callers, files[0])
			var syncs atomic.Int64
			g.dirtyBytes = func() (int64, bool) { return c.dirty, !c.isUnknown }
			g.syncFileSystem = func(*os.File) error { syncs.Add(1); return nil }
			if err := errors.Join(syncAll(g, files)...); err != nil || syncs.Load() != c.want {
				t.Errorf("%s: %d syncs of the file system, want %d: %v", c.name, syncs.Load(), c.want, err)
			}
		})
	}
}

// A sync that is in progress does not cover a file that was written after it had started.
func TestLateFileWaitsForTheNextSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := createFiles(t, t.TempDir(), 2*minBatch)
		g := fakeGroup(t, 64, files[0])
		started, finish, returned := make(chan struct{}), make(chan struct{}), make(chan []error, 2)
		g.syncFileSystem = func(*os.File) error {
			started <- struct{}{}
			<-finish
			return nil
		}
		for _, some := range [][]*os.File{files[:minBatch], files[minBatch:]} {
			go func() { returned <- syncAll(g, some) }()
			<-started
		}
		close(finish)
		if err := errors.Join(append(<-returned, <-returned...)...); err != nil {
			t.Error(err)
		}
	})
}

// Closing the files during the batch's sync makes every later system call on them fail, which shows that each caller
// asks for its own file's error.
func TestEachFileGetsItsOwnError(t *testing.T) {
	for _, result := range []error{nil, syscall.EIO} {
		synctest.Test(t, func(t *testing.T) {
			files := createFiles(t, t.TempDir(), minBatch)
			g := fakeGroup(t, 64, files[0])
			var intact *os.File
			g.syncFileSystem = func(leader *os.File) error {
				intact = leader
				for _, f := range files {
					if f != leader {
						f.Close()
					}
				}
				return result
			}
			for i, err := range syncAll(g, files) {
				if _, failed := errors.AsType[*fs.PathError](err); failed == (files[i] == intact) {
					t.Errorf("after a sync with the result %v, file %d has the error %v", result, i, err)
				}
			}
		})
	}
}

func TestEachFileIsSyncedIfItsBatchFails(t *testing.T) {
	for _, c := range []struct {
		name             string
		fileSystem, file error
		syncs            int64
	}{
		{name: "no error", syncs: 1},
		{name: "the file system's sync fails", fileSystem: syscall.EIO, syncs: minBatch},
		{name: "the leader's sync fails", file: syscall.EIO, syncs: minBatch},
	} {
		synctest.Test(t, func(t *testing.T) {
			files := createFiles(t, t.TempDir(), minBatch)
			g := fakeGroup(t, 64, files[0])
			var syncs atomic.Int64
			g.syncFileSystem = func(*os.File) error { return c.fileSystem }
			g.syncFile = func(*os.File) error { syncs.Add(1); return c.file }
			for i, err := range syncAll(g, files) {
				if !errors.Is(err, c.file) {
					t.Errorf("%s: file %d has the error %v, want %v", c.name, i, err, c.file)
				}
			}
			if syncs.Load() != c.syncs {
				t.Errorf("%s: %d files were synced, want %d", c.name, syncs.Load(), c.syncs)
			}
		})
	}
}

func TestBatchSurvivesAPowerFailure(t *testing.T) {
	dir, image := smalldisk.MountImage(t, "ext4", 32<<20)
	synctest.Test(t, func(t *testing.T) {
		g := NewGroup(64)
		g.dirtyBytes = func() (int64, bool) { return 0, true } // other tests may have any amount
		if err := errors.Join(syncAll(g, createFiles(t, dir, 20))...); err != nil {
			t.Fatal(err)
		}
	})
	checkFiles(t, afterPowerFailure(t, image), 20)
}

// afterPowerFailure returns a directory with the files that the image behind a mounted ext4 has now.
func afterPowerFailure(t *testing.T, image string) string {
	copied, files := filepath.Join(t.TempDir(), "image"), t.TempDir()
	for _, args := range [][]string{
		{"cp", image, copied},
		{testenv.Program(t, "debugfs", "e2fsprogs"), "-w", "-R", "journal_run", copied},
		{testenv.Program(t, "debugfs", "e2fsprogs"), "-R", "rdump / " + files, copied},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	return files
}

// checkFiles checks that a directory has the n files of createFiles.
func checkFiles(t *testing.T, dir string, n int) {
	for i := range n {
		if text, err := os.ReadFile(filepath.Join(dir, fmt.Sprint(i))); err != nil || string(text) != textOf(i) {
			t.Fatalf("file %d has %q: %v", i, text, err)
		}
	}
}

// If another user's data is not on the disk afterwards, the group has not waited for it. The kernel may also write that
// data of its own accord, so the test looks for one attempt in which it has not.
func TestAnotherUsersDirtyData(t *testing.T) {
	dir, image := smalldisk.MountImage(t, "ext4", 32<<20)
	for attempt, end := 0, time.Now().Add(testenv.Patience); time.Now().Before(end); attempt++ {
		name := fmt.Sprint(attempt)
		own, foreign := filepath.Join(dir, name), bytes.Repeat([]byte{1}, 2*minBatch*dirtyPerFile)
		err := errors.Join(os.Mkdir(own, 0o777), os.WriteFile(filepath.Join(own, "foreign"), foreign, 0o666))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			if err := errors.Join(syncAll(NewGroup(64), createFiles(t, own, minBatch))...); err != nil {
				t.Fatal(err)
			}
		})
		left := filepath.Join(afterPowerFailure(t, image), name)
		checkFiles(t, left, minBatch)
		if data, _ := os.ReadFile(filepath.Join(left, "foreign")); !bytes.Equal(data, foreign) {
			return
		}
		if err := os.RemoveAll(own); err != nil {
			t.Fatal(err)
		}
	}
	t.Error("the group has always written another user's data")
}
