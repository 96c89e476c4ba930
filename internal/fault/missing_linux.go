package fault

import (
	"syscall"
	"unsafe"
)

// atFDCWD is AT_FDCWD, which package syscall does not export.
const atFDCWD = -100

// isMissing reports whether a file is known not to exist. It bypasses the scheduler, because an ordinary system call
// wakes the runtime's monitor thread, which costs an idle daemon more than the call does. The kernel replies from its
// cache of names, so the call does not block.
func isMissing(file string) bool {
	name, err := syscall.BytePtrFromString(file)
	if err != nil {
		return false
	}
	cwd := atFDCWD
	_, _, errno := syscall.RawSyscall(syscall.SYS_FACCESSAT, uintptr(cwd), uintptr(unsafe.Pointer(name)), 0)
	return errno == syscall.ENOENT
}
