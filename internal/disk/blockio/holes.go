package blockio

import (
	"errors"
	"runtime"
	"syscall"
)

// Punch deallocates a range of the file, which then reads as zeros. It fails if the file system does not support holes.
func (f *File) Punch(off, n int64) error {
	f.recordZeros(off, n)
	return Punch(f.random, off, n)
}

// Fill preallocates a range that holds no data, such as a hole. It does nothing if the file system cannot preallocate.
func (f *File) Fill(off, n int64) error {
	if err := Preallocate(f.random, off, n); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

// Shorten truncates the file to a smaller size.
func (f *File) Shorten(size int64) error {
	before, err := f.Size()
	if err != nil {
		return err
	}
	f.recordZeros(size, before-size)
	return f.random.Truncate(size)
}

// recordZeros tells the recorder that a range now reads as zeros.
func (f *File) recordZeros(off, n int64) {
	if f.recorder != nil {
		f.recorder.Wrote(f.name, off, make([]byte, n))
	}
}

// NextHole returns the first range at or after from that holds no data. Most file systems also report preallocated
// space that was never written as a hole. The range is empty if there is no hole, or if the system cannot tell.
func (f *File) NextHole(from int64) (start, end int64) {
	seekData, seekHole := 3, 4
	if runtime.GOOS == "darwin" {
		seekData, seekHole = 4, 3
	}
	start, err := f.long.Seek(from, seekHole)
	if err != nil {
		return from, from
	}
	if end, err = f.long.Seek(start, seekData); errors.Is(err, syscall.ENXIO) { // no data follows
		end, err = f.Size()
	}
	if err != nil {
		return from, from
	}
	return start, end
}
