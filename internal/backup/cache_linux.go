package backup

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropCache evicts a synced file from the page cache, so that verifying it reads the disk.
func dropCache(f *os.File) { unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }
