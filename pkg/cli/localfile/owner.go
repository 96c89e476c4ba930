//go:build !windows

package localfile

import (
	"io/fs"
	"os"
	"syscall"
)

// keepOwner gives a file the owner of the file that it replaces.
func keepOwner(file *os.File, old fs.FileInfo) {
	if was, ok := old.Sys().(*syscall.Stat_t); ok {
		file.Chown(-1, int(was.Gid)) // ignore errors: not every user may do that
		file.Chown(int(was.Uid), -1)
	}
}
