package objectcmd

import "golang.org/x/sys/unix"

// refreshAttributes makes the kernel ask the file system for a path's attributes. If that fails, the cached ones remain.
func refreshAttributes(path string) {
	const flags = unix.AT_SYMLINK_NOFOLLOW | unix.AT_NO_AUTOMOUNT | unix.AT_STATX_FORCE_SYNC
	_ = unix.Statx(unix.AT_FDCWD, path, flags, unix.STATX_BASIC_STATS, new(unix.Statx_t))
}
