package durable

import (
	"cmp"
	"fmt"
	"syscall"
)

// FreeSpace returns the bytes available to this process on the file system that holds path.
func FreeSpace(path string) (uint64, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(path, &fs); err != nil {
		return 0, fmt.Errorf("%s: free space: %w", path, err)
	}
	return free(&fs), nil
}

// free returns the free bytes of a file system. Bavail counts fragments, whose size is Frsize, or Bsize if Frsize is 0.
// If Frsize is set, Bsize is only the preferred transfer size, and may be larger.
func free(fs *syscall.Statfs_t) uint64 { return fs.Bavail * uint64(cmp.Or(fs.Frsize, fs.Bsize)) }
