package blockio

import (
	"errors"
	"os"
	"syscall"
	"unsafe"
)

// Datasync makes a file's content and size durable, but not its timestamps. Syncing the timestamps too would have to
// wait for unrelated writes to other files on the same file system.
func Datasync(f *os.File) error {
	for {
		switch _, e := diskCall(true, syscall.SYS_FDATASYNC, f.Fd(), 0, 0, 0, 0, 0); e {
		case 0:
			return nil
		case syscall.EINTR:
		default:
			return os.NewSyscallError("fdatasync", e)
		}
	}
}

func openDirect(name string, access int) (*os.File, error) {
	return os.OpenFile(name, access|syscall.O_DIRECT, 0)
}

// Values for posix_fadvise.
const (
	adviceRandom   = 1
	adviceNeeded   = 3
	adviceUnneeded = 4
)

// adviseRandom disables readahead. It also stops ext4 from caching the file in large folios, which are the default
// since Linux 6.16 and make small overwrites slow.
func adviseRandom(f *os.File)   { advise(f, 0, 0, adviceRandom) }
func adviseUnneeded(f *os.File) { advise(f, 0, 0, adviceUnneeded) }

func adviseNeeded(f *os.File, off, n int64) { advise(f, off, n, adviceNeeded) }

// advise passes a hint about a range to the kernel, which may ignore it. A length of 0 means the rest of the file.
func advise(f *os.File, off, n int64, advice uintptr) {
	_, _, _ = syscall.Syscall6(syscall.SYS_FADVISE64, f.Fd(), uintptr(off), uintptr(n), advice, 0, 0)
}

const nowait = 8 // RWF_NOWAIT of preadv2

// readCached reads from the page cache without blocking. It reports false if the data is not cached, or if the kernel
// cannot tell.
func readCached(f *os.File, b []byte, off int64) bool {
	if preadv2 == 0 || len(b) == 0 {
		return len(b) == 0
	}
	part := syscall.Iovec{Base: unsafe.SliceData(b)}
	part.SetLen(len(b))
	var n uintptr
	var e syscall.Errno
	// Small reads with RWF_NOWAIT return quickly, so use RawSyscall6 to skip the Go scheduler's hooks, which cost as
	// much as the read itself.
	if len(b) <= 128<<10 {
		n, _, e = syscall.RawSyscall6(preadv2, f.Fd(), uintptr(unsafe.Pointer(&part)), 1, uintptr(off), 0, nowait)
	} else {
		n, _, e = syscall.Syscall6(preadv2, f.Fd(), uintptr(unsafe.Pointer(&part)), 1, uintptr(off), 0, nowait)
	}
	return e == 0 && int(n) == len(b)
}

const durably = 2 // RWF_DSYNC of pwritev2

// writeDurable writes and syncs in one system call. It reports false if the caller must fall back to separate calls,
// because the system does not support this or the disk is full.
func writeDurable(f *os.File, b []byte, off int64, yield bool) (done bool, err error) {
	if preadv2 == 0 || len(b) == 0 {
		return false, nil
	}
	const pwritev2 = preadv2 + 1
	part := syscall.Iovec{Base: unsafe.SliceData(b)}
	part.SetLen(len(b))
	n, e := diskCall(yield, pwritev2, f.Fd(), uintptr(unsafe.Pointer(&part)), 1, uintptr(off), 0, durably)
	switch e {
	case 0:
		return int(n) == len(b), nil
	case syscall.EINTR, syscall.ENOSPC, syscall.EDQUOT, syscall.ENOSYS, syscall.EOPNOTSUPP, syscall.EINVAL:
		return false, nil
	}
	return false, os.NewSyscallError("pwritev2", e)
}

// Reserve preallocates disk space for a range of a file, growing the file if necessary. It returns
// errors.ErrUnsupported if the file system cannot preallocate.
func Reserve(f *os.File, off, n int64) error {
	for {
		err := syscall.Fallocate(int(f.Fd()), 0, off, n)
		switch {
		case errors.Is(err, syscall.EINTR):
		case errors.Is(err, syscall.EOPNOTSUPP), errors.Is(err, syscall.ENOSYS):
			return errors.ErrUnsupported
		default:
			return os.NewSyscallError("fallocate", err)
		}
	}
}

// Punch deallocates a range of a file, if the file system supports holes. The range then reads as zeros.
func Punch(f *os.File, off, n int64) error {
	const punchHole, keepSize = 2, 1
	return os.NewSyscallError("fallocate", syscall.Fallocate(int(f.Fd()), punchHole|keepSize, off, n))
}
