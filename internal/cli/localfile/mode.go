package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"

	"zeph/internal/disk/private"
)

// On some file systems, such as a share on which root owns every file, users can write files but cannot set their modes.

// othersRead holds the permission bits that let users other than the owner read a file.
const othersRead fs.FileMode = 0o044

// OwnerOnly is the mode of a file that contains secrets.
const OwnerOnly fs.FileMode = 0o600

// enforceLimit narrows the mode of a new temporary file, in case the file system has ignored the one it was created
// with.
func (o *Output) enforceLimit() {
	forbidden := othersRead &^ o.limit
	if forbidden == 0 || runtime.GOOS == "windows" {
		return
	}
	private.Restrict(o.File, o.limit)
	now, err := o.Stat()
	o.hasFixedMode = err == nil && now.Mode()&forbidden != 0
}

// Restrict lowers the limit of a file that has already been created. An empty temporary file is exchanged for a new
// one, because another user may have opened it.
func (o *Output) Restrict(limit fs.FileMode) {
	if now, err := o.Stat(); err == nil && now.Size() == 0 && o.Replaces() {
		if fresh, err := CreateWithin(o.path, o.limit&limit); err == nil {
			o.Discard()
			*o = *fresh
			return
		}
	}
	o.limit &= limit
	private.Restrict(o.File, limit)
}

// keepMode gives the temporary file the old file's mode, within the limit. If the file system does not allow that, it
// is enough that the file gains no readers.
func (o *Output) keepMode() error {
	err := o.Chmod(o.old.Mode().Perm() & o.limit)
	if IsNotAllowed(err) {
		o.hasFixedMode = true
	} else if err != nil {
		return err
	}
	return o.checkReaders()
}

// checkReaders returns an error if the temporary file's mode lets more users read it than the old file's mode.
func (o *Output) checkReaders() error {
	now, err := o.Stat()
	if err != nil {
		return err
	}
	had, has := o.old.Mode().Perm(), now.Mode().Perm()
	if gained := has &^ had; gained&othersRead != 0 {
		return fmt.Errorf("it was kept, because more users could read its replacement: "+
			"this file system gives that the mode %04o instead of %04o", has, had)
	}
	return nil
}

// HasFixedMode reports whether the file system did not allow the new file to be given the old file's mode, or to be
// as private as its limit requires.
func (o *Output) HasFixedMode() bool { return o.hasFixedMode }

// IsNotAllowed reports whether a change to a file's mode or time was denied or is unsupported, as opposed to an I/O error.
func IsNotAllowed(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported)
}

// IsPrivate reports whether a file's mode shows that only its owner can read it. On Windows, the mode never shows that.
func IsPrivate(path string) bool {
	info, err := os.Stat(path)
	return err == nil && runtime.GOOS != "windows" && info.Mode()&othersRead == 0
}
