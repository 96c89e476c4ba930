//go:build amd64 || arm64

package blockio

import (
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// isCached reports whether every page of a range is in the page cache. Before Linux 6.5, it always reports false.
func isCached(f *os.File, off, n int64) bool {
	var stat unix.Cachestat_t
	err := unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{Off: uint64(off), Len: uint64(n)}, &stat, 0)
	page := int64(os.Getpagesize())
	return err == nil && int64(stat.Cache) == (off+n-1)/page-off/page+1
}

// sink returns the null device, or nil if it cannot be opened.
var sink = sync.OnceValue(func() *os.File {
	f, _ := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	return f
})

// load waits until a range has been read into the page cache, by sending it to the null device. POSIX_FADV_WILLNEED
// would not wait, and takes three times the CPU time because it allocates single pages. load stops at the first error,
// which an ordinary read will report.
func load(f *os.File, off, n int64) {
	for end := off + n; off < end && sink() != nil; {
		sent, err := unix.Sendfile(int(sink().Fd()), int(f.Fd()), &off, int(end-off))
		if sent <= 0 && err != unix.EINTR {
			return
		}
	}
}
