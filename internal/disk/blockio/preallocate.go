package blockio

import (
	"errors"
	"os"

	"zeph/internal/disk/diskspace"
)

// Preallocate is like Reserve, but falls back to writing zeros on file systems that cannot preallocate, such as ext3.
// The range must therefore not contain data. Preallocate returns errors.ErrUnsupported if writing zeros would not
// reserve space either.
func Preallocate(f *os.File, off, n int64) error {
	if err := Reserve(f, off, n); !errors.Is(err, errors.ErrUnsupported) || diskspace.CopyOnWrite(f.Name()) != "" {
		return err
	}
	zeros := make([]byte, min(n, bounceBytes))
	for end := off + n; off < end; off += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(end-off, int64(len(zeros)))], off); err != nil {
			return err
		}
	}
	return nil
}

// extend grows a file, leaving a hole if the file system cannot preallocate.
func extend(f *os.File, from, to int64) error {
	if to <= from {
		return nil
	}
	if err := Preallocate(f, from, to-from); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return f.Truncate(to)
}
