package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/durable"
	"zeph/pkg/store"
)

// bbolt never shrinks its file, so an index that consists mostly of free pages is replaced with a compacted copy.
// Punching holes in the free pages would be cheaper, but is unsafe: bbolt reuses free pages before it uses the space
// preallocated at the end of the file, and writing to a hole fails on a full disk.

const (
	mostRebuilt  = 256 << 20 // largest index that is copied online, in bytes; checkpoints wait for the copy
	rebuildPause = 100       // the pause after a rebuild is this many times the rebuild's duration
)

// isRebuildDue reports whether the index should be replaced with a copy. It must not be called during a checkpoint.
func (x *indexDB) isRebuildDue(diskFree uint64) bool {
	used, free, reserve := x.bytes.Load(), x.freeBytes(), x.wantedReserve()
	isMigrating := reserve == 0
	if isMigrating || x.retired != nil || used > mostRebuilt || time.Now().Before(x.rebuildAfter) {
		return false
	}
	hasRoom := diskFree > 2*(used+reserve)+x.blocks.kept()*store.BlockSize
	isOverSize := x.cfg.Size > 0 && x.disk+x.blocks.backedBlocks()*store.BlockSize > x.cfg.Size
	isWorthwhile := free > reserve+2*used || (isOverSize && free > reserve)
	return hasRoom && isWorthwhile
}

// rebuild replaces the index with a copy that has no free pages. It runs as the last step of a checkpoint, so
// nothing else writes to the index. If the copy cannot be made, the store carries on with the old file.
func (x *indexDB) rebuild() error {
	began := time.Now()
	defer func() { x.rebuildAfter = time.Now().Add(rebuildPause * time.Since(began)) }()
	name := x.db.Path()
	owned, err := x.prepareCopy(name + durable.Suffix)
	if err != nil {
		_ = x.noteCorruption(err)
		_ = os.Remove(name + durable.Suffix) // if this fails, the next attempt or the next Open removes it
		return nil
	}
	if err := x.cfg.ReplaceIndex(func() error { return durable.Rename(name+durable.Suffix, name) }); err != nil {
		return err
	}
	x.cfg.committed(name)
	files, err := openIndexFiles(name, owned, x.cfg)
	if err != nil {
		return explainMap(err)
	}
	old := x.indexFiles
	x.indexFiles, x.retired, x.owned = files, &old, owned
	return x.renew(false)
}

// prepareCopy copies the latest committed state of the index to the path copied, and preallocates the index's reserve
// at the end of the copy. It returns the file offset at which the reserve ends.
func (x *indexDB) prepareCopy(copied string) (owned int64, err error) {
	v, err := x.views.acquire()
	if err != nil {
		return 0, err
	}
	defer x.views.release(v)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	err = x.copyView(ctx, &view{recent: newTable(), index: v.index}, copied, func(uint64) {
		x.keepAlive()
		if x.isClosing() {
			cancel()
		}
	})
	if err != nil {
		return 0, err
	}
	pages, err := boltmeta.ReadUsage(copied)
	if err != nil {
		return 0, err
	}
	end, reserve := int64(pages.Pages)*int64(pages.PageSize), int64(x.wantedReserve())
	if err = preallocate(copied, end, reserve); errors.Is(err, errors.ErrUnsupported) {
		return end, nil
	}
	return end + reserve, err
}

// closeRetired closes the file that a rebuild has replaced, once its last reader has finished. This frees its
// space. It must not be called during a checkpoint.
func (x *indexDB) closeRetired() {
	if x.retired != nil && x.retired.db.Stats().OpenTxN == 0 {
		_ = x.retired.close() // nothing depends on this file any more
		x.retired = nil
	}
}

// copyView writes the rows of a view to a new, durable bbolt file, and verifies it. progress receives the number of
// bytes copied so far. After an error, the caller must remove the file.
func (x *indexDB) copyView(ctx context.Context, v *view, copied string, progress func(done uint64)) error {
	if err := os.RemoveAll(copied); err != nil {
		return err
	}
	info, err := x.file.Stat()
	if err != nil {
		return err
	}
	db, err := bbolt.Open(copied, info.Mode().Perm(), &bbolt.Options{
		NoSync: true, FreelistType: bbolt.FreelistMapType, OpenFile: createIndex,
	})
	if err != nil {
		return err
	}
	if err = copyRows(ctx, v, db, progress); err == nil {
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
	return nil
}

// copyBytes is the number of bytes copied per bbolt transaction.
const copyBytes = 4 << 20

// copyRows copies all rows in order. progress receives the number of bytes copied so far.
func copyRows(ctx context.Context, from *view, db *bbolt.DB, progress func(done uint64)) error {
	done := uint64(0)
	for _, name := range buckets {
		c := from.cursor(name)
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
				b.FillPercent = 0.9 // pack pages densely, because keys are inserted in order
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
