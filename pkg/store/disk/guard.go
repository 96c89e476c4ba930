package disk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/durable"
)

// guard runs a function that uses bbolt and converts its panics to errors.
var guard = boltmeta.Guard

// suspectName is a marker file that makes the next Open check the whole index. It contains the reason for the check.
const suspectName = "suspect"

// replaceAdvice tells the operator what to do with a store that cannot be opened.
const replaceAdvice = "if other OSDs have replicas of its objects, replace this store: zeph osd replace OSD --yes, then mkfs a new one " +
	"(if PGs are waiting for this OSD, first run zeph osd lost OSD --yes)"

// checkFile verifies that the index is safe for bbolt to write to. For a large file it checks only the most critical
// structures; each checkpoint then checks the pages that it replaces, and marks the store as dead if one is corrupt.
func (x *indexDB) checkFile(name string) error {
	info, err := os.Stat(name)
	if err != nil {
		return err // fail here, because bbolt would silently create a missing file
	}
	noted := isSuspect(x.dir)
	repaired, err := boltmeta.Repair(name, noted || info.Size() <= x.cfg.checkWhole, asWritten)
	x.damaged.Add(uint64(len(repaired.Bits)))
	if repaired.Freelist {
		x.damaged.Add(1)
	}
	if isCorruptIndex(err) {
		return fmt.Errorf("%w; %s", err, replaceAdvice)
	}
	if err == nil && noted {
		err = os.Remove(filepath.Join(x.dir, suspectName))
	}
	return err
}

// isCorruptIndex reports whether an error was caused by a corrupt or unreadable page of the index.
func isCorruptIndex(err error) bool {
	var panicked *boltmeta.PanicError
	return errors.Is(err, boltmeta.ErrDamaged) || errors.As(err, &panicked)
}

// noteCorruption makes the next Open check the whole index if a batch or a checkpoint failed because of corruption.
func (e *env) noteCorruption(err error) error {
	if isCorruptIndex(err) && !isSuspect(e.dir) {
		return errors.Join(err, noteSuspect(e.dir, err))
	}
	return err
}

func noteSuspect(dir string, why error) error {
	return durable.WriteFile(filepath.Join(dir, suspectName), fmt.Appendln(nil, why), fileMode)
}

func isSuspect(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, suspectName))
	return err == nil
}

// asWritten reports whether a row is intact, by verifying the hash that covers its key and value; see boltmeta.Rows.
func asWritten(bucket, key, value []byte, get func(bucket, key []byte) []byte) bool {
	// data rows have no hash of their own, so compare their length with the length recorded in bucketSums
	if bytes.Equal(bucket, bucketData) {
		sums, err := unsealed(bucketSums, key, get(bucketSums, key))
		return err == nil && sumsLength(sums) == len(value)
	}
	_, _, err := unsealedAs(bucket, key, value)
	return err == nil
}
