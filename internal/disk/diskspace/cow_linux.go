package diskspace

import (
	"os"

	"golang.org/x/sys/unix"
)

// Values that package unix does not define.
const (
	zfsMagic = 0x2fc12fc1 // ZFS_SUPER_MAGIC
	noCOW    = 0x00800000 // FS_NOCOW_FL
)

// CopyOnWrite returns the file system's name if overwriting a file at path requires free space, or "" if it does not.
func CopyOnWrite(path string) string {
	var st unix.Statfs_t
	if unix.Statfs(path, &st) != nil {
		return ""
	}
	if uint32(st.Type) == unix.BTRFS_SUPER_MAGIC && !isNoCOW(path) {
		return "btrfs"
	}
	return map[uint32]string{zfsMagic: "ZFS", unix.BCACHEFS_SUPER_MAGIC: "bcachefs"}[uint32(st.Type)]
}

// isNoCOW reports whether a file has the attribute that chattr +C sets.
func isNoCOW(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	flags, err := unix.IoctlGetUint32(int(f.Fd()), unix.FS_IOC_GETFLAGS)
	return err == nil && flags&noCOW != 0
}
