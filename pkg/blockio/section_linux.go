//go:build amd64 || arm64

package blockio

import (
	"os"
	"syscall"
	"unsafe"
)

const cachestat = 451 // system call number, since Linux 6.5

// isCached reports whether every page of a range is in the page cache.
func isCached(f *os.File, off, n int64) bool {
	span := [2]int64{off, n}
	var stat [5]int64 // struct cachestat, whose first field counts the cached pages
	_, _, e := syscall.RawSyscall6(cachestat, f.Fd(), uintptr(unsafe.Pointer(&span)), uintptr(unsafe.Pointer(&stat)), 0, 0, 0)
	page := int64(os.Getpagesize())
	return e == 0 && stat[0] == (off+n-1)/page-off/page+1
}
