package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"zeph/pkg/store/disk/internal/journal"
)

// ErrLostSuper is returned by Mkfs for a directory that contains data but no super file.
var ErrLostSuper = errors.New("the super file is missing, but there is data: restore super, or move " +
	dbName + ", " + journalName + " and " + blockName + " away")

// mostUnused is a size limit in bytes: an unreadable index up to this size is assumed to be left over from an
// interrupted Mkfs. Mkfs writes only a few pages, whereas the index of a store in use grows by megabytes.
const mostUnused = 1 << 20

// removeUnused removes the index left by an interrupted Mkfs.
func removeUnused(dir string) error {
	if err := CheckUnused(dir); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(dir, dbName))
}

// CheckUnused returns ErrLostSuper if a directory without a store contains data, because it may be a real store that
// has lost its super file. Mkfs makes the same check.
func CheckUnused(dir string) error {
	if used, err := journal.HasBatches(filepath.Join(dir, journalName)); used || err != nil {
		return errors.Join(ErrLostSuper, err)
	}
	if err := checkBlank(dir); err != nil {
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
	mayBeUsed := err != nil && info.Size() > mostUnused
	if used || mayBeUsed {
		return errors.Join(ErrLostSuper, err)
	}
	return nil
}

// checkBlank returns an error unless the block file and the journal are missing, or as Mkfs leaves them. Other programs
// use the same names: a Ceph OSD has a link named block, and /var/log has a journal.
func checkBlank(dir string) error {
	info, err := os.Lstat(filepath.Join(dir, blockName))
	if err == nil && (!info.Mode().IsRegular() || info.Size() > 0) {
		return fmt.Errorf("%s is not an empty file", blockName)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	segments, err := os.ReadDir(filepath.Join(dir, journalName))
	for _, s := range segments {
		if !s.Type().IsRegular() || strings.Trim(s.Name(), "0123456789") != "" {
			return fmt.Errorf("%s contains %s, which is not a segment", journalName, s.Name())
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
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
