package objectcmd

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const zfsMagic = 0x2fc12fc1

// hasChangeTimes reports whether the file system of a file is known to set its change time at every write, from this
// machine's clock. FAT has no such time, FUSE and network file systems may make it up, and tmpfs misses writes to mapped
// pages. An overlay does not show which file system holds its files, so that may be a tmpfs.
func hasChangeTimes(f *os.File) bool {
	var st unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &st) != nil {
		return false
	}
	switch uint32(st.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, zfsMagic:
		return true
	}
	return false
}

func inodeAndChangeTime(info fs.FileInfo) (uint64, time.Time) {
	st := info.Sys().(*syscall.Stat_t)
	return st.Ino, time.Unix(st.Ctim.Unix())
}
