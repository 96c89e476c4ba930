package blockio

import (
	"runtime"
	"syscall"
	"testing"
	"unsafe"
)

// TestYieldingCall blocks in a system call until another goroutine has run a garbage collection, which must not wait
// for the call.
func TestYieldingCall(t *testing.T) {
	var pipe [2]int
	if err := syscall.Pipe(pipe[:]); err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(pipe[0])
	go func() {
		defer syscall.Close(pipe[1])
		runtime.GC()
		_, _ = syscall.Write(pipe[1], []byte("x"))
	}()
	b := Buffer(1 << 20) // large enough to be on the heap, where it cannot move
	n, e := uintptr(0), syscall.EINTR
	for e == syscall.EINTR {
		n, e = yieldingCall(syscall.SYS_READ, uintptr(pipe[0]), uintptr(unsafe.Pointer(&b[0])), 1, 0, 0, 0)
	}
	if n != 1 || e != 0 || b[0] != 'x' {
		t.Errorf("read %d bytes, %q: %v", n, b[0], e)
	}
}
