//go:build !windows

package localfile

import (
	"io/fs"
	"os"
	"syscall"
)

// keepOwner copies the ownership of the old file to its replacement.
func keepOwner(file *os.File, old fs.FileInfo) {
	if was, ok := old.Sys().(*syscall.Stat_t); ok {
		file.Chown(-1, int(was.Gid)) // best effort: not every user may change owners
		file.Chown(int(was.Uid), -1)
	}
}
