//go:build !windows

package lineproc

import "syscall"

// readNow reads from a descriptor in nonblocking mode.
func readNow(fd uintptr, into []byte) (int, error) {
	for {
		if n, err := syscall.Read(int(fd), into); err != syscall.EINTR {
			return n, err
		}
	}
}
