//go:build unix

package objectcmd

import (
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// inodeOf returns the device that holds a file, and the number of its hard links.
func inodeOf(info fs.FileInfo) (device, links uint64) {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Dev), uint64(st.Nlink)
	}
	return 0, 1
}

// changeTime returns when a file or its metadata was last changed. Unlike the modification time, it cannot be set back.
func changeTime(f *os.File) time.Time {
	var st unix.Stat_t
	if unix.Fstat(int(f.Fd()), &st) != nil {
		return time.Time{}
	}
	return time.Unix(st.Ctim.Unix())
}

// umask returns the process's umask. Reading it changes it for a moment, so call this before creating files.
var umask = sync.OnceValue(func() fs.FileMode {
	mask := syscall.Umask(0o077)
	syscall.Umask(mask)
	return fs.FileMode(mask)
})
