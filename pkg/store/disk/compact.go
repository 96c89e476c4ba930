package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"path/filepath"
	"syscall"

	"go.etcd.io/bbolt"

	"zeph/pkg/boltmeta"
	"zeph/pkg/durable"
	"zeph/pkg/store"
	"zeph/pkg/store/journal"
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
//  2. replaces the index with a copy that has no free pages;
//  3. truncates the free tail of the block file, and removes all but two journal segments.
//
// A crash at any point leaves an intact store: step 2 replaces the file atomically, and step 3 removes only
// unreferenced data. Compact calls progress periodically with the current step and that step's progress.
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
	lock, err := lockDir(dir)
	if err != nil {
		return c, err
	}
	f := openFolder(dir, lock)
	if err := errors.Join(f.compact(ctx, progress), f.Close()); err != nil {
		return c, fmt.Errorf("directory %s: %w", dir, err)
	}
	c.Old = f.store.chunked
	c.After, err = spaceOf(dir)
	return c, err
}

// checkOwner returns an error if the store belongs to another user, because that user's OSD could not open files
// created by the current user.
func checkOwner(dir string) error {
	info, err := os.Stat(filepath.Join(dir, dbName))
	if err != nil {
		return nil // Open will report what is missing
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
	old := uint64(0) // format 1 data, which is moved out before the copy is made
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
	need := used + used/4 + 4<<20 // the copy's pages are not quite full, and each commit rewrites some pages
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
	if s.moverEnded != nil {
		progress("migrate format 1 objects", 0, 0)
		select {
		case <-s.moverEnded:
		case <-ctx.Done():
		}
	}
	return errors.Join(ctx.Err(), s.Close())
}

// compact performs all but the first step of Compact. The directory must be locked.
func (f *Folder) compact(ctx context.Context, progress func(string, uint64, uint64)) error {
	if len(f.problems) > 0 {
		return errors.New(f.problems[0])
	}
	if f.pending > 0 {
		return errors.New("another process has used the store in the meantime: try again")
	}
	found := 0
	err := f.Fsck(ctx, store.Quick, func(store.Finding) { found++ }, func(done, all uint64) { progress("check objects", done, all) })
	if err != nil {
		return err
	}
	if found > 0 { // a corrupt record's blocks look free, so compacting would destroy them
		return fmt.Errorf("it has corrupt parts (%d), which zeph-osd store fsck lists: repair them first with zeph pg repair", found)
	}
	pages, err := boltmeta.ReadUsage(filepath.Join(f.dir, dbName))
	if err != nil {
		return err
	}
	if err := f.checkSpace(pages.Used()); err != nil {
		return err
	}
	if err := f.copyIndex(ctx, progress); err != nil {
		return fmt.Errorf("copy %s: %w", dbName, err)
	}
	progress("truncate the file "+blockName, 0, 0)
	if err := f.cutBlocks(); err != nil {
		return fmt.Errorf("truncate the file %s: %w", blockName, err)
	}
	progress("shrink the journal", 0, 0)
	return journal.Shrink(filepath.Join(f.dir, journalName))
}

// copyIndex replaces the index with a copy without free pages.
func (f *Folder) copyIndex(ctx context.Context, progress func(string, uint64, uint64)) (err error) {
	name := filepath.Join(f.dir, dbName)
	copied := name + durable.Suffix
	if err := os.RemoveAll(copied); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(copied))
		}
	}()
	info, err := f.store.indexFile.Stat()
	if err != nil {
		return err
	}
	db, err := bbolt.Open(copied, info.Mode().Perm(), &bbolt.Options{NoSync: true, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		return err
	}
	err = f.copyRows(ctx, db, func(done uint64) { progress("copy "+dbName, done, uint64(info.Size())) })
	if err == nil {
		err = db.Sync()
	}
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	wrong, err := boltmeta.Examine(copied, asWritten)
	if err == nil && (len(wrong.Bits) > 0 || wrong.Freelist) {
		err = boltmeta.ErrDamaged
	}
	if err != nil {
		return fmt.Errorf("the copy is corrupt and was discarded; check the disk and memory: %w", err)
	}
	return durable.Rename(copied, name)
}

// copyBytes is the number of bytes copied per bbolt transaction.
const copyBytes = 4 << 20

// copyRows copies all rows in order. progress receives the number of bytes copied so far.
func (f *Folder) copyRows(ctx context.Context, db *bbolt.DB, progress func(done uint64)) error {
	done := uint64(0)
	for _, name := range buckets {
		c := f.store.shown.cursor(name)
		k, v := c.seek(nil)
		for first := true; first || k != nil; first = false {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err := db.Update(func(tx *bbolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists(name)
				if err != nil {
					return err
				}
				b.FillPercent = 0.9 // keys are inserted in order
				for n := 0; k != nil && n < copyBytes; k, v = c.next() {
					if err := b.Put(k, bytes.Clone(v)); err != nil {
						return err
					}
					n += len(k) + len(v)
					done += uint64(len(k) + len(v))
				}
				return c.err()
			})
			if err != nil {
				return err
			}
			progress(done)
		}
	}
	return nil
}

// cutBlocks truncates the unused blocks at the end of the block file.
func (f *Folder) cutBlocks() error {
	used := f.store.blocks.used
	for len(used) > 0 && used[len(used)-1] == 0 {
		used = used[:len(used)-1]
	}
	if len(used) == 0 {
		return nil
	}
	end := len(used)*64 - bits.LeadingZeros64(used[len(used)-1])
	file, err := os.OpenFile(filepath.Join(f.dir, blockName), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Truncate(int64(end)*store.BlockSize), file.Sync(), file.Close())
}
