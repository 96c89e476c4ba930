package blockio

import (
	"errors"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Datasync makes a file's content and size durable, but not its timestamps. Syncing the timestamps too would have to
// wait for unrelated writes to other files on the same file system.
func Datasync(f *os.File) error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}

func openDirect(name string, access int) (*os.File, error) {
	return os.OpenFile(name, access|unix.O_DIRECT, 0)
}

// adviseRandom disables readahead. It also stops ext4 from caching the file in large folios, which are the default
// since Linux 6.16 and make small overwrites slow.
func adviseRandom(f *os.File)   { advise(f, 0, 0, unix.FADV_RANDOM) }
func adviseUnneeded(f *os.File) { advise(f, 0, 0, unix.FADV_DONTNEED) }

func adviseNeeded(f *os.File, off, n int64) { advise(f, off, n, unix.FADV_WILLNEED) }

// advise passes a hint about a range to the kernel, which may ignore it. A length of 0 means the rest of the file.
func advise(f *os.File, off, n int64, advice int) { _ = unix.Fadvise(int(f.Fd()), off, n, advice) }

func writeBack(f *os.File, off, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), off, n, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
}

// maxRawRead is the size in bytes of the largest read that skips the Go scheduler's hooks. For a small read from the
// page cache, they cost as much as the read itself.
const maxRawRead = 128 << 10

// readCached reads from the page cache without blocking. It reports false if the data is not cached, or if the kernel
// cannot tell.
func readCached(f *os.File, b []byte, off int64) bool {
	if len(b) == 0 {
		return true
	}
	if len(b) > maxRawRead || unix.SizeofLong < 8 { // 32-bit systems pass the offset in two halves
		n, err := unix.Preadv2(int(f.Fd()), [][]byte{b}, off, unix.RWF_NOWAIT)
		return err == nil && n == len(b)
	}
	part := unix.Iovec{Base: unsafe.SliceData(b)}
	part.SetLen(len(b))
	n, _, e := unix.RawSyscall6(unix.SYS_PREADV2, f.Fd(), uintptr(unsafe.Pointer(&part)), 1, uintptr(off), 0, unix.RWF_NOWAIT)
	return e == 0 && int(n) == len(b)
}

// writeDurable writes and syncs in one system call. It reports false if the caller must fall back to separate calls,
// because the system does not support this or the disk is full.
func writeDurable(f *os.File, b []byte, off int64) (done bool, err error) {
	if len(b) == 0 {
		return false, nil
	}
	n, err := unix.Pwritev2(int(f.Fd()), [][]byte{b}, off, unix.RWF_DSYNC)
	switch err {
	case nil:
		return n == len(b), nil
	case unix.EINTR, unix.ENOSPC, unix.EDQUOT, unix.ENOSYS, unix.EOPNOTSUPP, unix.EINVAL:
		return false, nil
	}
	return false, os.NewSyscallError("pwritev2", err)
}

// Reserve preallocates disk space for a range of a file, growing the file if necessary. It returns
// errors.ErrUnsupported if the file system cannot preallocate.
func Reserve(f *os.File, off, n int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, off, n)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.ENOSYS):
			return errors.ErrUnsupported
		default:
			return os.NewSyscallError("fallocate", err)
		}
	}
}

// Punch deallocates a range of a file, if the file system supports holes. The range then reads as zeros.
func Punch(f *os.File, off, n int64) error {
	const mode = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	return os.NewSyscallError("fallocate", unix.Fallocate(int(f.Fd()), mode, off, n))
}
