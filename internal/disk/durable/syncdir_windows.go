package durable

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// notFlushable are the errors that mean that a directory cannot be flushed, and not that flushing it has failed.
var notFlushable = []error{
	fs.ErrPermission, // as for the root of a drive
	errors.ErrUnsupported,
	syscall.Errno(1),  // ERROR_INVALID_FUNCTION, from network shares
	syscall.Errno(32), // ERROR_SHARING_VIOLATION
	syscall.Errno(87), // ERROR_INVALID_PARAMETER
}

// syncDir opens the directory for writing, because Windows flushes no other handle.
func syncDir(dir string, sync func(*os.File) error) error {
	d, err := os.OpenFile(dir, os.O_WRONLY|syscall.FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err == nil {
		err = errors.Join(sync(d), d.Close())
	}
	if slices.ContainsFunc(notFlushable, func(e error) bool { return errors.Is(err, e) }) {
		return nil
	}
	return err
}
