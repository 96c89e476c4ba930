package diskspace

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

const fiemapRequest = 0xc020660b // FS_IOC_FIEMAP

// fiemap is the kernel's struct fiemap, followed by room for its extents.
type fiemap struct {
	start, length       uint64
	_, mapped, count, _ uint32
	extents             [512]struct {
		logical, _, length uint64
		_                  [32]byte
	}
}

// Holes calls found for each range of a file's first size bytes that has no disk space, in ascending order. Unlike
// SEEK_HOLE, it omits preallocated ranges. It fails on file systems that do not list extents, such as tmpfs.
func Holes(name string, size int64, found func(start, end int64)) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	m := new(fiemap)
	for at := int64(0); at < size; {
		m.start, m.length, m.count = uint64(at), uint64(size-at), uint32(len(m.extents))
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), fiemapRequest, uintptr(unsafe.Pointer(m))); errno != 0 {
			return os.NewSyscallError("fiemap", errno)
		}
		for _, e := range m.extents[:m.mapped] {
			if start := int64(e.logical); start > at {
				found(at, start)
			}
			at = max(at, int64(e.logical+e.length))
		}
		if at == int64(m.start) { // no extent follows
			found(at, size)
			break
		}
	}
	return nil
}
