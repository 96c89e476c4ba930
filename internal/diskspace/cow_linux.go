package diskspace

import (
	"os"
	"syscall"
	"unsafe"
)

// Values of Statfs_t.Type.
const (
	btrfsMagic    = 0x9123683e
	zfsMagic      = 0x2fc12fc1
	bcachefsMagic = 0xca451a4e
)

// CopyOnWrite returns the file system's name if overwriting a file at path requires free space, or "" if it does not.
func CopyOnWrite(path string) string {
	var st syscall.Statfs_t
	if syscall.Statfs(path, &st) != nil {
		return ""
	}
	if uint32(st.Type) == btrfsMagic && !isNoCOW(path) {
		return "btrfs"
	}
	return map[uint32]string{zfsMagic: "ZFS", bcachefsMagic: "bcachefs"}[uint32(st.Type)]
}

// isNoCOW reports whether a file has the attribute that chattr +C sets.
func isNoCOW(path string) bool {
	const (
		getFlags = 0x80006601 | unsafe.Sizeof(uintptr(0))<<16 // FS_IOC_GETFLAGS
		noCOW    = 0x00800000                                 // FS_NOCOW_FL
	)
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var flags [2]uint32 // the ioctl is declared with a long, but the kernel stores an int
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), getFlags, uintptr(unsafe.Pointer(&flags)))
	return errno == 0 && flags[0]&noCOW != 0
}
