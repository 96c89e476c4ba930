package disk

import (
	"errors"
	"fmt"
	"math"
	"syscall"

	bbolterrors "go.etcd.io/bbolt/errors"
)

// bbolt memory-maps the index. To grow the mapping, bbolt waits for all read transactions to finish, but the store
// always has one open. The store therefore reserves ample address space up front and does not let the index outgrow it.
const (
	usualMap  = 64 << 30 // default size of the mmap, in bytes
	mapMargin = 64 << 20 // minimum headroom in the mmap, in bytes; bbolt grows its file by 16 MiB
	mapShare  = 8        // if address space is limited, the mmap uses at most 1/mapShare of it
)

// mapSize returns the mmap size for an index of the given size, under the process's address space limit. All values are
// in bytes.
func mapSize(index int64, limit uint64) int {
	ample := min(max(usualMap, 4*uint64(index)), limit/mapShare)
	return int(min(max(ample, 2*uint64(index)+mapMargin), math.MaxInt/2))
}

// addressLimit returns the address space limit (ulimit -v), in bytes.
func addressLimit() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil {
		return math.MaxUint64
	}
	return limit.Cur
}

// explainMap annotates mmap errors with their cause and a suggested fix.
func explainMap(err error) error {
	switch {
	case errors.Is(err, bbolterrors.ErrMaxSizeReached):
		return fmt.Errorf("%s has outgrown its memory map; nothing is lost: restart the OSD, which maps more: %w", dbName, err)
	case errors.Is(err, syscall.ENOMEM):
		return fmt.Errorf("%w: mapping %s needs about four times its size in address space: raise ulimit -v or systemd's LimitAS", err, dbName)
	}
	return err
}
