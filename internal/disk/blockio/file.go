package blockio

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Align is the alignment in bytes that direct I/O requires of memory, offsets and lengths.
const Align = 4 << 10

// File is an open file. It is safe for concurrent use.
//
// A failed sync poisons the file: every later write and sync fails, too. This is necessary because Linux reports a
// writeback error only once per file descriptor and then marks the pages clean, so the next sync would succeed even
// though the data is not on disk.
type File struct {
	name   string
	random *os.File // buffered, without readahead
	long   *os.File // buffered, with readahead
	// opened for direct I/O; the same handle as the field random if the file system does not support direct I/O
	direct     *os.File
	recorder   Recorder
	*syncState // embedded as a pointer so that the File type remains comparable
}

// syncState serializes a file's syncs and remembers whether one has failed.
type syncState struct {
	datasync func(*os.File) error  // Datasync, or a substitute in tests
	syncing  sync.Mutex            // held during a sync, because only one of two concurrent syncs would see an error
	poison   atomic.Pointer[error] // returned by all calls after a failed sync
}

// Recorder observes changes to files, in order. Its methods may be called concurrently.
type Recorder interface {
	Wrote(name string, off int64, data []byte)
	Resized(name string, size int64)
	Synced(name string)
}

// Open opens a file, creating it if necessary with no access for other users. recorder may be nil.
func Open(name string, recorder Recorder) (*File, error) {
	return open(name, os.O_RDWR, os.O_CREATE, recorder)
}

// OpenReadOnly opens an existing file. Every method that would modify it returns an error.
func OpenReadOnly(name string) (*File, error) { return open(name, os.O_RDONLY, 0, nil) }

// open opens a file with an access mode. create is os.O_CREATE, or 0.
func open(name string, access, create int, recorder Recorder) (*File, error) {
	f := &File{name: name, recorder: recorder, syncState: &syncState{datasync: Datasync}}
	var err error
	if f.random, err = os.OpenFile(name, access|create, 0o640); err != nil {
		return nil, err
	}
	if f.long, err = os.Open(name); err != nil {
		return nil, errors.Join(err, f.random.Close())
	}
	if f.direct, err = openDirect(name, access); err != nil {
		f.direct = f.random
	}
	adviseRandom(f.random)
	return f, nil
}

// Close closes the file without a sync.
func (f *File) Close() error {
	err := errors.Join(f.random.Close(), f.long.Close())
	if f.direct != f.random {
		err = errors.Join(err, f.direct.Close())
	}
	return err
}

// Name returns the name that the file was opened with.
func (f *File) Name() string { return f.name }

// Size returns the length of the file in bytes.
func (f *File) Size() (int64, error) {
	info, err := f.random.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// ReadAt reads through the page cache.
func (f *File) ReadAt(b []byte, off int64) (int, error) { return f.random.ReadAt(b, off) }

// ReadLong reads through the page cache, with readahead.
func (f *File) ReadLong(b []byte, off int64) (int, error) { return f.long.ReadAt(b, off) }

// Prefetch starts reading a range into the page cache, without waiting for it. It is only a hint.
func (f *File) Prefetch(off, n int64) { adviseNeeded(f.random, off, n) }

// WriteBack sends the modified pages of a range to the disk, and waits for them. It makes nothing durable, but leaves
// less for the next Sync to do. That Sync also reports any error, because the two use different descriptors.
func (f *File) WriteBack(off, n int64) { writeBack(f.long, off, n) }

// ReadCached reads only from the page cache. It reports false if it would have to wait for the disk.
func (f *File) ReadCached(b []byte, off int64) bool { return readCached(f.random, b, off) }

// ReadCached reads f only from the page cache. It reports false if it would have to wait for the disk.
func ReadCached(f *os.File, b []byte, off int64) bool { return readCached(f, b, off) }

// ReadDirect reads from the disk, bypassing the page cache. Offset and length must be aligned.
func (f *File) ReadDirect(b []byte, off int64) (int, error) {
	if isAligned(b) {
		return f.direct.ReadAt(b, off)
	}
	copied := Buffer(len(b))
	n, err := f.direct.ReadAt(copied, off)
	copy(b, copied[:n])
	return n, err
}

// WriteAt writes through the page cache.
func (f *File) WriteAt(b []byte, off int64) (int, error) {
	if err := f.poisoned(); err != nil {
		return 0, err
	}
	if f.recorder != nil {
		f.recorder.Wrote(f.name, off, b)
	}
	return f.random.WriteAt(b, off)
}

// WriteDirect writes to the disk, bypassing the page cache. Offset and length must be aligned.
func (f *File) WriteDirect(b []byte, off int64) error { return f.WriteGathered([][]byte{b}, off) }

// WriteGathered is like WriteDirect, but writes the concatenation of several parts, combining them to reduce the number
// of I/O requests.
func (f *File) WriteGathered(parts [][]byte, off int64) error {
	if err := f.poisoned(); err != nil {
		return err
	}
	if f.recorder != nil {
		f.recorder.Wrote(f.name, off, slices.Concat(parts...))
	}
	write := func(b []byte) error {
		_, err := f.direct.WriteAt(b, off)
		off += int64(len(b))
		return err
	}
	if len(parts) == 0 {
		return nil
	}
	if only := parts[0]; len(parts) == 1 && isAligned(only) && !gainsFromBounce(len(only)) {
		return write(only)
	}
	bounce := takeBounce()
	defer returnBounce(bounce)
	filled := 0
	for _, part := range parts {
		for len(part) > 0 {
			if filled == bounceBytes {
				if err := write(bounce.memory); err != nil {
					return err
				}
				filled = 0
			}
			n := copy(bounce.memory[filled:], part)
			part, filled = part[n:], filled+n
		}
	}
	return write(bounce.memory[:filled])
}

// WriteDurable is WriteDirect followed by Sync, in a single system call if possible. Offset and length must be aligned.
// If the disk is full, the error is syscall.ENOSPC and the file remains usable.
func (f *File) WriteDurable(b []byte, off int64) error {
	if isAligned(b) && len(b) <= bounceBytes {
		if done, err := f.writeInOneCall(b, off); done || err != nil {
			return err
		}
	}
	if err := f.WriteDirect(b, off); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		// The error is not wrapped, so that callers never mistake a failed sync for a full disk.
		return fmt.Errorf("%v", err)
	}
	return nil
}

// SetBusy has no effect. It remains for programs that call it.
func (f *File) SetBusy(busy bool) {}

// writeInOneCall writes and syncs aligned memory. It reports false if the caller must fall back to separate calls.
func (f *File) writeInOneCall(b []byte, off int64) (done bool, err error) {
	if f.recorder != nil {
		f.recorder.Wrote(f.name, off, b)
	}
	if gainsFromBounce(len(b)) {
		bounce := takeBounce()
		defer returnBounce(bounce)
		b = bounce.memory[:copy(bounce.memory, b)]
	}
	err = f.sync(func() (err error) {
		done, err = writeDurable(f.direct, b, off)
		return err
	})
	if done && f.recorder != nil {
		f.recorder.Synced(f.name)
	}
	return done, err
}

// Sync makes all earlier writes and the file's size durable, but not its timestamps.
func (f *File) Sync() error {
	if err := f.sync(func() error { return f.datasync(f.random) }); err != nil {
		return err
	}
	if f.recorder != nil {
		f.recorder.Synced(f.name)
	}
	return nil
}

// sync runs call, which must sync the file, and poisons the file if call fails.
func (f *File) sync(call func() error) error {
	f.syncing.Lock()
	defer f.syncing.Unlock()
	if err := f.poisoned(); err != nil {
		return err
	}
	err := call()
	if err != nil {
		// The error is not wrapped, so that callers never mistake it for a full disk.
		poison := fmt.Errorf("%s: an earlier sync failed: %v", f.name, err)
		f.poison.Store(&poison)
	}
	return err
}

func (f *File) poisoned() error {
	if err := f.poison.Load(); err != nil {
		return *err
	}
	return nil
}

// Extend grows the file, preallocating the space if the file system supports it. The new part reads as zeros. After an
// error the file keeps its old size.
func (f *File) Extend(size int64) error {
	before, err := f.Size()
	if err != nil {
		return err
	}
	if f.recorder != nil {
		f.recorder.Resized(f.name, size)
	}
	if err := extend(f.random, before, size); err != nil {
		if f.recorder != nil {
			f.recorder.Resized(f.name, before)
		}
		return errors.Join(err, f.random.Truncate(before)) // release any partial allocation
	}
	return nil
}

// DropCache evicts the file's content from the page cache. This is needed after a failed sync, when the cache may hold
// data that never reached the disk.
func DropCache(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	adviseUnneeded(f)
	return f.Close()
}

// Buffer returns n bytes of aligned memory.
func Buffer(n int) []byte {
	b := make([]byte, n+Align)
	skip := (Align - addressOf(b)%Align) % Align
	return b[skip : skip+n : skip+n]
}

func isAligned(b []byte) bool { return len(b) == 0 || addressOf(b)%Align == 0 }

func addressOf(b []byte) int { return int(uintptr(unsafe.Pointer(unsafe.SliceData(b))) % Align) }

var _ io.ReaderAt = (*File)(nil)
