package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
)

// Errors returned by Open.
var (
	ErrInUse   = errors.New("another process is using this directory")
	ErrDamaged = errors.New("the log is corrupt")
	ErrForeign = errors.New("the directory belongs to another monitor")
)

const (
	logName   = "log.db"
	logFormat = "zeph monitor log 1"
	fill      = 0.95     // bbolt's page fill ratio; high because the log is append-only
	mapSize   = 64 << 20 // bytes of address space, not memory; large so that remapping is rare
	allocSize = 1 << 20  // bytes by which the file grows
)

// openLog opens the log store in a locked directory. bbolt pages have no checksums, so bbolt could write to a corrupt
// file without noticing. openLog therefore first verifies every key-value pair and copies it to a new file, which
// replaces the old one. It returns either an intact store or an error. If the disk is too full for a copy, openLog
// verifies all pages in place instead.
//
// failed is called once if the disk fails later.
func openLog(dir, member string, sync bool, failed func(error)) (*logStore, error) {
	name := filepath.Join(dir, logName)
	err := boltmeta.Guard(func() error { return rewrite(name, member, sync) })
	if err != nil {
		return nil, fmt.Errorf("monitor's log %s: %w", name, asCorruption(err))
	}
	s := &logStore{writeTimer: newWriteTimer(), failed: failed, writing: make(chan struct{}, 1)}
	if s.db, err = openNew(name, sync); err != nil {
		return nil, fmt.Errorf("monitor's log %s: %w", name, err)
	}
	err = boltmeta.View(s.db, func(tx *bbolt.Tx) error {
		s.stable, err = readStable(tx)
		return errors.Join(err, s.bounds.get(tx))
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("monitor's log %s: %w", name, err), s.close())
	}
	return s, nil
}

// makeLog creates an empty log store. It returns an error if one already exists.
func makeLog(dir, member string) error {
	name := filepath.Join(dir, logName)
	if _, err := os.Stat(name); err == nil {
		return fmt.Errorf("monitor's log %s: %w", name, os.ErrExist)
	}
	db, err := openNew(name, true)
	if err != nil {
		return err
	}
	err = boltmeta.Update(db, func(tx *bbolt.Tx) error {
		return errors.Join(makeBuckets(tx, member), new(bounds).put(tx), stable(nil).put(tx))
	})
	return errors.Join(err, db.Close())
}

// openNew opens a freshly written log file, or creates one. It makes bbolt persist the freelist, although startup does
// not need it. Without a persisted freelist, bbolt rebuilds it after a failed write by scanning the whole file in its
// own goroutine, where a panic on an unreadable page could not be recovered.
func openNew(name string, sync bool) (*bbolt.DB, error) {
	db, err := boltmeta.Open(name, 0o600, bbolt.Options{Timeout: time.Second, InitialMmapSize: mapSize,
		FreelistType: bbolt.FreelistMapType, NoSync: !sync})
	if err == nil {
		db.AllocSize = allocSize
	}
	return db, err
}

// asCorruption wraps err in ErrDamaged, unless err has a known cause other than corruption, such as a full disk.
func asCorruption(err error) error {
	if diskspace.Caused(err) {
		return fmt.Errorf("%w: free some space, or move the directory to a larger disk: %w", ErrNoSpace, err)
	}
	if errors.Is(err, syscall.ENOMEM) {
		return fmt.Errorf("map the file: %w: raise ulimit -v or systemd's LimitAS", err)
	}
	for _, other := range []error{ErrForeign, ErrDamaged, os.ErrPermission, os.ErrNotExist} {
		if errors.Is(err, other) {
			return err
		}
	}
	if errors.Is(err, bbolterrors.ErrTimeout) {
		return ErrInUse
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

func makeBuckets(tx *bbolt.Tx, member string) error {
	for _, name := range [][]byte{bucketLog, bucketSelf} {
		if _, err := tx.CreateBucket(name); err != nil {
			return err
		}
	}
	self := tx.Bucket(bucketSelf)
	return errors.Join(
		self.Put(keyFormat, sealRow(bucketSelf, keyFormat, []byte(logFormat))),
		self.Put(keyMember, sealRow(bucketSelf, keyMember, []byte(member))))
}

// copyMargin is the free space, in bytes, that must remain after copying the log. It ensures that the copy can
// preallocate as much space as the old file did.
const copyMargin = 4 * logReserve

// rewrite verifies a log store, and replaces it with a fresh copy if the disk has room for one.
func rewrite(name, member string, sync bool) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	if info.Size() == 0 {
		return errors.New("the file is empty") // bbolt would turn it into a new database
	}
	if err := boltmeta.Check(name); err != nil {
		return err // bbolt would silently roll back the last commit on open, possibly losing a vote
	}
	from, err := boltmeta.Open(name, 0o600, bbolt.Options{Timeout: time.Second, ReadOnly: true})
	if err != nil {
		return err
	}
	free, err := durable.FreeSpace(filepath.Dir(name))
	copied, inPlace := name+unfinished, err == nil && free < uint64(info.Size())+copyMargin
	err = boltmeta.View(from, func(tx *bbolt.Tx) error {
		if tx.Size() > info.Size() {
			return fmt.Errorf("the file has %d bytes, expected %d", info.Size(), tx.Size())
		}
		b, kept, err := readSelf(tx, member)
		if err != nil {
			return err
		}
		if !inPlace {
			err = copyLog(tx, copied, member, b, kept)
			if inPlace = diskspace.Caused(err); !inPlace { // a quota can fail the copy despite free space
				return err
			}
		}
		return eachEntry(tx.Bucket(bucketLog), b, func(_, _ []byte) error { return nil })
	})
	if err = errors.Join(err, boltmeta.Guard(from.Close)); err != nil || inPlace {
		_ = os.Remove(copied)
	}
	if err != nil {
		return err
	}
	if inPlace {
		_, err := boltmeta.Repair(name, true, isIntactRow)
		return err
	}
	if err := os.Rename(copied, name); err != nil {
		return err
	}
	return syncDir(filepath.Dir(name), sync)
}

// ErrNoSpace means that opening the log needs more disk space than there is. The log is unchanged.
var ErrNoSpace = errors.New("not enough disk space to open it")

// isIntactRow implements boltmeta.Rows.
func isIntactRow(bucket, key, row []byte, _ func(bucket, key []byte) []byte) bool {
	_, err := openRow(bucket, key, row)
	return err == nil
}

func syncDir(dir string, sync bool) error {
	if !sync {
		return nil
	}
	return durable.SyncDir(dir)
}

// readSelf verifies the "self" bucket and returns its contents.
func readSelf(tx *bbolt.Tx, member string) (b bounds, kept stable, err error) {
	if tx.Bucket(bucketLog) == nil || tx.Bucket(bucketSelf) == nil {
		return b, nil, errors.New("a bucket is missing")
	}
	kept, err = readStable(tx)
	err = errors.Join(checkSelf(tx, keyFormat, logFormat, "format"), checkSelf(tx, keyMember, member, "owner"), err, b.get(tx))
	return b, kept, err
}

// copyLog verifies the key-value pairs visible to tx and copies them to a new file.
func copyLog(tx *bbolt.Tx, name, member string, b bounds, kept stable) error {
	if err := os.RemoveAll(name); err != nil {
		return err
	}
	to, err := openNew(name, false)
	if err != nil {
		return err
	}
	err = boltmeta.Update(to, func(w *bbolt.Tx) error {
		if err := errors.Join(makeBuckets(w, member), kept.put(w), b.put(w)); err != nil {
			return err
		}
		entries := w.Bucket(bucketLog)
		entries.FillPercent = fill
		return eachEntry(tx.Bucket(bucketLog), b, entries.Put)
	})
	if err == nil {
		err = to.Sync()
	}
	return errors.Join(err, to.Close())
}

// eachEntry calls visit for each log entry. It checks that the entries match the bounds, that each is intact, and that
// terms never decrease.
func eachEntry(from *bbolt.Bucket, b bounds, visit func(key, row []byte) error) error {
	next, term := b.first, uint64(0)
	err := from.ForEach(func(key, row []byte) error {
		if len(key) != 8 || next == 0 || binary.BigEndian.Uint64(key) != next {
			return fmt.Errorf("unexpected entry %x, expected %d", key, next)
		}
		value, err := openRow(bucketLog, key, row)
		var e raft.Log
		if err == nil {
			err = parseEntry(&e, next, value)
		}
		if err == nil && e.Term < term {
			err = fmt.Errorf("term %d after %d", e.Term, term)
		}
		if err != nil {
			return fmt.Errorf("entry %d: %w", next, err)
		}
		next, term = next+1, e.Term
		return visit(key, row)
	})
	if err == nil && b.first > 0 && next != b.last+1 {
		err = fmt.Errorf("entries %d to %d are missing", next, b.last)
	}
	return err
}

func checkSelf(tx *bbolt.Tx, key []byte, want, what string) error {
	value, err := openRow(bucketSelf, key, tx.Bucket(bucketSelf).Get(key))
	if err != nil {
		return fmt.Errorf("its %s: %w", what, err)
	}
	if string(value) != want {
		return fmt.Errorf("its %s is %q, expected %q: %w", what, value, want, ErrForeign)
	}
	return nil
}
