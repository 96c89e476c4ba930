//go:build amd64 || arm64

package blockio

import (
	"os"

	"golang.org/x/sys/unix"
)

// isCached reports whether every page of a range is in the page cache. Before Linux 6.5, it always reports false.
func isCached(f *os.File, off, n int64) bool {
	var stat unix.Cachestat_t
	err := unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{Off: uint64(off), Len: uint64(n)}, &stat, 0)
	page := int64(os.Getpagesize())
	return err == nil && int64(stat.Cache) == (off+n-1)/page-off/page+1
}
