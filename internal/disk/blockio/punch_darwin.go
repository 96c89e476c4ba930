package blockio

import (
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Punch deallocates a range of a file, if the file system supports holes. The range then reads as zeros.
func Punch(f *os.File, off, n int64) error {
	hole := struct { // fpunchhole_t
		_, _   uint32
		off, n int64
	}{off: off, n: n}
	if _, _, e := syscall.Syscall(syscall.SYS_FCNTL, f.Fd(), unix.F_PUNCHHOLE, uintptr(unsafe.Pointer(&hole))); e != 0 {
		return os.NewSyscallError("fcntl", e)
	}
	return nil
}
