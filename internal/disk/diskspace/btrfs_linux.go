package diskspace

import (
	"os"

	"golang.org/x/sys/unix"
)

const btrfsStartSync = 0x80089418 // BTRFS_IOC_START_SYNC

// IsBtrfs reports whether a path is on btrfs.
func IsBtrfs(path string) bool {
	var st unix.Statfs_t
	return unix.Statfs(path, &st) == nil && uint32(st.Type) == unix.BTRFS_SUPER_MAGIC
}

// OverwriteInPlace does what chattr +C does. It has no effect unless the path is on btrfs, and is an empty file or
// a directory, whose new files then inherit the mode.
func OverwriteInPlace(path string) {
	if !IsBtrfs(path) {
		return
	}
	withDescriptor(path, func(fd int) {
		const compress = 0x4 // FS_COMPR_FL, which a file may inherit, and which rules out the other flag
		if flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS); err == nil {
			_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags&^compress))
			_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags&^compress|noCOW))
		}
	})
}

// StartCommit asks btrfs to commit its transaction in the background. Until then, which may take 30 seconds, it does
// not report released space as free.
func StartCommit(path string) {
	withDescriptor(path, func(fd int) { _ = unix.IoctlSetInt(fd, btrfsStartSync, 0) })
}

// withDescriptor calls do with the open file, unless it cannot be opened.
func withDescriptor(path string, do func(fd int)) {
	if f, err := os.Open(path); err == nil {
		defer f.Close()
		do(int(f.Fd()))
	}
}
