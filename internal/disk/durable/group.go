package durable

import (
	"os"
	"sync"
	"time"

	"zeph/internal/disk/blocking"
)

const (
	// A batch is synced after gatherTime, or as soon as it has half of the callers or batchBytes of data. The other
	// callers then fill the next batch while this one is being written.
	gatherTime = 25 * time.Millisecond
	batchBytes = 8 << 20

	// minBatch is the smallest number of files for which a sync of the file system is cheaper than a sync of each.
	minBatch = 8

	// dirtyPerFile is roughly how many bytes a disk writes in the time of one fsync. A sync of the file system waits for
	// every user's dirty data, so it is used only while the machine has at most this much for each file of the batch.
	dirtyPerFile = 256 << 10
)

// Group makes the files of concurrent callers durable together, like the group commit of a database. An fsync of a
// small file writes several blocks of metadata and flushes the disk's cache, and a batch shares that work. Where a
// whole file system cannot be synced safely or quickly, each file gets its own fsync.
type Group struct {
	full int // number of files that completes a batch

	// These are the operating system's, except in tests.
	dirtyBytes     func() (n int64, known bool)
	syncFileSystem func(*os.File) error
	syncFile       func(*os.File) error

	mu        sync.Mutex
	canBatch  map[uint64]bool   // by device
	gathering map[uint64]*batch // by device
}

// batch is a set of files on one device. Its first caller is the leader, which syncs it.
type batch struct {
	files int
	bytes int64
	full  chan struct{} // closed when it takes no more files

	done      chan struct{} // closed when isDurable is set
	isDurable bool          // otherwise each caller must sync its own file
}

// NewGroup returns a Group for up to the given number of concurrent callers.
func NewGroup(callers int) *Group {
	return &Group{
		full:       callers / 2,
		dirtyBytes: dirtyBytes, syncFileSystem: syncFileSystem, syncFile: (*os.File).Sync,
		canBatch: map[uint64]bool{}, gathering: map[uint64]*batch{},
	}
}

// Sync is like f.Sync, for a file or directory, but may wait briefly for other callers.
func (g *Group) Sync(f *os.File) error {
	info, err := blocking.Get(f.Stat)
	if err != nil {
		return err
	}
	device := deviceOf(info)
	b, isLeader := g.join(f, device, info.Size())
	if b == nil {
		return g.syncAlone(f)
	}
	if isLeader {
		return g.lead(f, device, b)
	}
	<-b.done
	if !b.isDurable {
		return g.syncAlone(f)
	}
	return blocking.Call(func() error { return writeError(f) })
}

// join adds a file to the batch of its device. It returns nil if the file must be synced alone.
func (g *Group) join(f *os.File, device uint64, size int64) (b *batch, isLeader bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	canBatch, isKnown := g.canBatch[device]
	if !isKnown {
		canBatch = g.full >= minBatch && canSyncFileSystem(f)
		g.canBatch[device] = canBatch
	}
	if !canBatch || size > dirtyPerFile {
		return nil, false
	}
	b = g.gathering[device]
	if b == nil {
		b = &batch{full: make(chan struct{}), done: make(chan struct{})}
		g.gathering[device] = b
	}
	b.files++
	b.bytes += size
	if b.files == g.full || b.bytes >= batchBytes {
		delete(g.gathering, device)
		close(b.full)
	}
	return b, b.files == 1
}

// lead syncs a batch, and returns the result for the leader's own file.
func (g *Group) lead(f *os.File, device uint64, b *batch) error {
	select {
	case <-b.full:
	case <-time.After(gatherTime):
	}
	g.mu.Lock()
	if g.gathering[device] == b { // a file that joined after the start of the sync would not be covered by it
		delete(g.gathering, device)
	}
	g.mu.Unlock()

	// An error may belong to any file of the file system, so each caller then finds out about its own.
	if !g.isWorthSyncingAll(b) || blocking.Call(func() error { return g.syncFileSystem(f) }) != nil {
		close(b.done)
		return g.syncAlone(f)
	}
	// This fsync is part of the batch's sync. Before Linux 5.17, syncfs does not report a failed journal, and on ext4
	// without a journal it writes some metadata after it has flushed the disk's cache.
	err := g.syncAlone(f)
	b.isDurable = err == nil
	close(b.done)
	return err
}

func (g *Group) isWorthSyncingAll(b *batch) bool {
	if b.files < minBatch {
		return false
	}
	dirty, isKnown := g.dirtyBytes()
	return isKnown && dirty <= int64(b.files)*dirtyPerFile
}

func (g *Group) syncAlone(f *os.File) error {
	return blocking.Call(func() error { return g.syncFile(f) })
}

// SyncDir is like the function SyncDir, but may wait briefly for other callers.
func (g *Group) SyncDir(dir string) error { return syncDir(dir, g.Sync) }
