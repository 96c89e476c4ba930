package blockio

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"
)

// A goroutine keeps its processor (the scheduler's P) during an ordinary system call, until the runtime's monitor
// thread reclaims it, which can take milliseconds. If the process has only one processor, nothing else runs meanwhile,
// so an OSD could not receive the next writes while it syncs. The two functions below release the processor immediately
// and reacquire it afterwards. The runtime keeps them accessible through linkname; see go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

var hasOneProcessor = sync.OnceValue(func() bool { return runtime.GOMAXPROCS(0) == 1 })

// diskCall makes a system call that waits for the disk. If yield is set, other goroutines can run during the call.
//
//go:uintptrescapes
func diskCall(yield bool, trap, a1, a2, a3, a4, a5, a6 uintptr) (n uintptr, e syscall.Errno) {
	if yield && hasOneProcessor() {
		return yieldingCall(trap, a1, a2, a3, a4, a5, a6)
	}
	n, _, e = syscall.Syscall6(trap, a1, a2, a3, a4, a5, a6)
	return n, e
}

// yieldingCall makes a system call with the goroutine's processor (P) released. Until it reacquires the processor, it
// must not grow the stack or call the race detector.
//
//go:nosplit
//go:norace
func yieldingCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (n uintptr, e syscall.Errno) {
	entersyscallblock()
	n, _, e = syscall.RawSyscall6(trap, a1, a2, a3, a4, a5, a6)
	exitsyscall()
	return n, e
}

// writeYielding is f.WriteAt, but lets other goroutines run during the call.
func writeYielding(f *os.File, b []byte, off int64) error {
	for len(b) > 0 && unsafe.Sizeof(uintptr(0)) == 8 { // 32-bit systems pass the offset differently
		n, e := diskCall(true, syscall.SYS_PWRITE64,
			f.Fd(), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), uintptr(off), 0, 0)
		if e == syscall.EINTR || e == 0 && n == 0 {
			break
		} else if e != 0 {
			return &os.PathError{Op: "write", Path: f.Name(), Err: e}
		}
		b, off = b[n:], off+int64(n)
	}
	_, err := f.WriteAt(b, off)
	return err
}
