package objectcmd

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// hasChangeTimes reports whether the file system of a file is known to set its change time at every write, from this
// machine's clock.
func hasChangeTimes(f *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &st) == nil && unix.ByteSliceToString(st.Fstypename[:]) == "apfs"
}

func inodeAndChangeTime(info fs.FileInfo) (uint64, time.Time) {
	st := info.Sys().(*syscall.Stat_t)
	return st.Ino, time.Unix(st.Ctimespec.Unix())
}
