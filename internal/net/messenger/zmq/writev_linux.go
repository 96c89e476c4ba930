package zmq

import (
	"syscall"
	"unsafe"
)

// Limits for a single writev call. The kernel rejects more than maxBuffers buffers, and raising maxBytes did not
// improve throughput.
const (
	maxBuffers = 1024
	maxBytes   = 1 << 20
)

// batch is the array of buffers for writev(2). It is reused across calls.
type batch struct{ iov []syscall.Iovec }

// write makes one system call, with as many buffers as the limits permit. The first buffer must not be empty.
func (b *batch) write(fd int, bufs [][]byte) (int, error) {
	size := b.fill(bufs)
	var n uintptr
	var errno syscall.Errno
	if size <= maxRaw {
		n, _, errno = syscall.RawSyscall(syscall.SYS_WRITEV, uintptr(fd), uintptr(unsafe.Pointer(&b.iov[0])), uintptr(len(b.iov)))
	} else {
		n, _, errno = syscall.Syscall(syscall.SYS_WRITEV, uintptr(fd), uintptr(unsafe.Pointer(&b.iov[0])), uintptr(len(b.iov)))
	}
	clear(b.iov) // do not keep references to the caller's buffers
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// fill populates the array, and returns the total size of its buffers.
func (b *batch) fill(bufs [][]byte) (size int) {
	b.iov = b.iov[:0]
	left := maxBytes
	for _, p := range bufs {
		if left == 0 || len(b.iov) == maxBuffers {
			break
		}
		if len(p) == 0 {
			continue
		}
		n := min(len(p), left)
		left -= n
		v := syscall.Iovec{Base: &p[0]}
		v.SetLen(n)
		b.iov = append(b.iov, v)
	}
	return maxBytes - left
}
