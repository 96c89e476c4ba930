//go:build !linux && !windows

package durable

import (
	"fmt"
	"syscall"
)

// FreeSpace returns the bytes available to this process on the file system that holds path.
func FreeSpace(path string) (uint64, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(path, &fs); err != nil {
		return 0, fmt.Errorf("%s: free space: %w", path, err)
	}
	return uint64(max(0, fs.Bavail)) * uint64(fs.Bsize), nil
}
