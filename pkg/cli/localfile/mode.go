package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
)

// On some file systems, such as a share on which root owns every file, users can write files but cannot set their modes.

// othersRead holds the permission bits that let users other than the owner read a file.
const othersRead fs.FileMode = 0o044

// keepMode gives the temporary file the old file's mode. If the file system does not allow that, it is enough that the
// file gains no readers.
func (o *Output) keepMode() error {
	err := o.Chmod(o.old.Mode().Perm())
	o.hasFixedMode = IsNotAllowed(err)
	if err != nil && !o.hasFixedMode {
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

// HasFixedMode reports whether the file system did not allow the new file to be given the old file's mode.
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
