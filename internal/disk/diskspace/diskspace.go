// Package diskspace provides what daemons need to keep working on a disk that another process has filled.
//
// On most file systems, allocated space can be overwritten on a full disk, so daemons preallocate what they need. A
// copy-on-write file system needs free space for every write. On such a file system, a Ballast reserves space that a
// daemon can release.
package diskspace

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
)

// IsFull reports whether an error means that the disk is full or that a quota is exceeded.
func IsFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// Caused is like IsFull, but also recognizes errors that only include their cause as text, such as errors from bbolt
// and from failed syncs. A true result does not imply that the failed operation can be retried.
func Caused(err error) bool {
	return err != nil && (strings.Contains(err.Error(), syscall.ENOSPC.Error()) ||
		strings.Contains(err.Error(), syscall.EDQUOT.Error()))
}

// IsRejectedCommit reports whether a bbolt commit failed because the disk was full, in which case it was rolled back
// and can be retried. It is false for a failed sync, after which the contents of the disk are unknown.
func IsRejectedCommit(err error) bool {
	var op *fs.PathError
	if errors.As(err, &op) {
		return op.Op == "write" && IsFull(op.Err)
	}
	return Caused(err) && strings.HasPrefix(err.Error(), "file resize error")
}

// Overwrite replaces the content of a file in place, which needs no free space if the content fits into the file's
// blocks. It is not atomic, so it is only a fallback for a full disk.
func Overwrite(path string, data []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, mode)
	if err != nil {
		return err
	}
	if _, err = f.Write(data); err == nil {
		err = errors.Join(f.Truncate(int64(len(data))), f.Sync())
	}
	return errors.Join(err, f.Close())
}
