package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"zeph/pkg/store/journal"
)

// ErrLostSuper is returned by Mkfs for a directory that contains data but no super file.
var ErrLostSuper = errors.New("the super file is missing, but there is data: restore super, or move " + dbName + " and " + journalName + " away")

// mostUnused is a size limit in bytes: an unreadable index up to this size is assumed to be left over from an
// interrupted Mkfs. Mkfs writes only a few pages, whereas the index of a store in use grows by megabytes.
const mostUnused = 1 << 20

// removeUnused removes the index left by an interrupted Mkfs. It fails if the directory contains data, because it may
// then be a real store that has lost its super file.
func removeUnused(dir string) error {
	if used, err := journal.HasBatches(filepath.Join(dir, journalName)); used || err != nil {
		return errors.Join(ErrLostSuper, err)
	}
	name := filepath.Join(dir, dbName)
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	used, err := holdsData(name)
	if used || err != nil && info.Size() > mostUnused {
		return errors.Join(ErrLostSuper, err)
	}
	return os.RemoveAll(name)
}

// holdsData reports whether an index has rows other than its identity.
func holdsData(name string) (used bool, err error) {
	err = guard(func() error {
		db, err := bbolt.Open(name, fileMode, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
		if err != nil {
			return err
		}
		defer db.Close()
		return db.View(func(tx *bbolt.Tx) error {
			return tx.ForEach(func(bucket []byte, b *bbolt.Bucket) error {
				if key, _ := b.Cursor().First(); key != nil && string(bucket) != string(bucketSelf) {
					used = true
				}
				return nil
			})
		})
	})
	if err != nil {
		return false, fmt.Errorf("read %s: %w", dbName, err)
	}
	return used, nil
}
