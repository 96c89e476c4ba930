package disk

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/durable"
	"zeph/pkg/store"
	"zeph/pkg/store/disk/internal/journal"
)

// Compacted is the result of Compact. Sizes are the disk space used by the store's files, in bytes.
type Compacted struct {
	Folder string `json:"folder"`
	Before uint64 `json:"before_bytes"`
	After  uint64 `json:"after_bytes"`
	Old    uint64 `json:"format1_objects"` // objects left in format 1 because the disk is full
}

// Compact returns the unused space of a stopped store to the file system. It
//
//  1. opens the store, which migrates any remaining format 1 objects, and closes it;
//  2. checks the store, moves data from the end of the block file into free blocks, and truncates that file;
//  3. replaces the index with a copy that has no free pages, and removes all but two journal segments.
//
// A crash at any point leaves an intact store: step 2 commits ordinary batches, and step 3 replaces the index
// atomically. Compact calls progress periodically with the current step and that step's progress.
func Compact(ctx context.Context, dir string, progress func(step string, done, all uint64)) (c Compacted, err error) {
	c.Folder = dir
	if err := mayCompact(dir); err != nil {
		return c, err
	}
	if c.Before, err = spaceOf(dir); err != nil {
		return c, err
	}
	if err := moveAll(ctx, dir, progress); err != nil {
		return c, fmt.Errorf("directory %s: start the store: %w", dir, err)
	}
	if err := packBlockFile(ctx, dir, progress); err != nil {
		return c, fmt.Errorf("directory %s: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return c, err
	}
	f := openFolder(dir, lock)
	if err := errors.Join(f.compact(ctx, progress), f.Close()); err != nil {
		return c, fmt.Errorf("directory %s: %w", dir, err)
	}
	c.Old = f.store.migration.chunked
	c.After, err = spaceOf(dir)
	return c, err
}

// checkOwner returns an error if the store belongs to another user, because that user's OSD could not open files
// created by the current user.
func checkOwner(dir string) error {
	info, err := os.Stat(filepath.Join(dir, dbName))
	if err != nil {
		return nil // leave it to Open to report the missing file
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && int(st.Uid) != os.Geteuid() {
		return fmt.Errorf("directory %s: it belongs to the user with id %d: run this command as that user", dir, st.Uid)
	}
	return nil
}

// mayCompact checks Compact's preconditions before anything is modified.
func mayCompact(dir string) error {
	f, err := OpenFolder(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	if len(f.problems) > 0 {
		return fmt.Errorf("directory %s: %s: start the OSD first, which repairs what it can", dir, f.problems[0])
	}
	if err := checkOwner(dir); err != nil {
		return err
	}
	u, err := f.Usage()
	if err != nil {
		return err
	}
	// bytes of format 1 data, which is migrated out of the index first and so needs no space in the copy
	old := uint64(0)
	for _, b := range u.Buckets {
		if b.Bucket == string(bucketData) {
			old = b.Values
		}
	}
	return f.checkSpace(u.Index.Used - min(u.Index.Used, old))
}

// checkSpace returns an error if the disk has no room for a copy of the index. used is the number of bytes in use in
// the index.
func (f *Folder) checkSpace(used uint64) error {
	need := used + used/4 + 4<<20 // add slack for partly filled pages and for pages that each commit rewrites
	free, err := durable.FreeSpace(f.dir)
	if err == nil && free < need {
		err = fmt.Errorf("directory %s: a copy of %s needs up to %d bytes, but only %d are free: free some space first", f.dir, dbName, need, free)
	}
	return err
}

func spaceOf(dir string) (sum uint64, err error) {
	files, err := filesIn(dir)
	for _, f := range files {
		sum += f.Disk
	}
	return sum, err
}

// moveAll opens the store, and closes it once all format 1 objects have been migrated.
func moveAll(ctx context.Context, dir string, progress func(string, uint64, uint64)) error {
	progress("replay the journal", 0, 0)
	s, err := Open(dir, Config{})
	if err != nil {
		return err
	}
	if s.migration.ended != nil {
		progress("migrate format 1 objects", 0, 0)
		select {
		case <-s.migration.ended:
		case <-ctx.Done():
		}
	}
	return errors.Join(ctx.Err(), s.Close())
}

// packBlockFile checks the store and shrinks its block file, which is step 2 of Compact.
func packBlockFile(ctx context.Context, dir string, progress func(string, uint64, uint64)) (err error) {
	s, err := openLocked(dir, Config{checkWhole: math.MaxInt64})
	if err != nil {
		return err
	}
	defer func() {
		go s.committer.run() // start the committer, because Close waits for it to exit
		err = errors.Join(err, s.Close())
	}()
	found := 0
	checked := s.outOfAllObjects(func(done, all uint64) { progress("check objects", done, all) })
	if err := s.fsck(ctx, store.Quick, func(store.Finding) { found++ }, checked); err != nil {
		return err
	}
	// the blocks of an object with a corrupt record appear to be free, so compaction would overwrite them
	if found > 0 {
		return fmt.Errorf("it has corrupt parts (%d), which zeph-osd store fsck lists: repair them first with zeph pg repair", found)
	}
	return s.pack(ctx, progress)
}

// compact replaces the index with a compacted copy, which is step 3 of Compact. The directory must be locked.
func (f *Folder) compact(ctx context.Context, progress func(string, uint64, uint64)) error {
	if len(f.problems) > 0 {
		return errors.New(f.problems[0])
	}
	if f.pending > 0 {
		return errors.New("another process has used the store in the meantime: try again")
	}
	pages, err := boltmeta.ReadUsage(filepath.Join(f.dir, dbName))
	if err != nil {
		return err
	}
	if err := f.checkSpace(pages.Used()); err != nil {
		return err
	}
	name := filepath.Join(f.dir, dbName)
	copied := name + durable.Suffix
	err = f.store.index.copyView(ctx, f.store.views.shown, copied, func(done uint64) {
		progress("copy "+dbName, done, max(done, pages.Used()))
	})
	if err == nil {
		err = durable.Rename(copied, name)
	}
	if err != nil {
		return fmt.Errorf("copy %s: %w", dbName, errors.Join(err, os.RemoveAll(copied)))
	}
	progress("shrink the journal", 0, 0)
	return journal.Shrink(filepath.Join(f.dir, journalName))
}
