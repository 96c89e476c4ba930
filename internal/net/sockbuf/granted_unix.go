//go:build unix

package sockbuf

import (
	"runtime"
	"syscall"
)

// granted returns how much of a size the kernel grants. It tries the size on a socket, because a container may be
// unable to read the limit.
func (o Option) granted(size int) int {
	syscall.ForkLock.RLock() // keeps child processes from inheriting the socket
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return size
	}
	defer syscall.Close(fd)
	name := syscall.SO_SNDBUF
	if o == Receive {
		name = syscall.SO_RCVBUF
	}
	// The BSDs reject a size that is too large, instead of capping it.
	for syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, name, size) != nil && size > minSize {
		size /= 2
	}
	got, err := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, name)
	if err != nil {
		return size
	}
	if runtime.GOOS == "linux" {
		got /= 2 // the other half is for the kernel's bookkeeping
	}
	return min(size, got)
}
