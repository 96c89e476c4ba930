package hugepage

import (
	"bytes"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"
)

// OnRequest reports whether the kernel provides huge pages, but only for memory that asks for them. In its other modes,
// asking is either unnecessary or unwanted.
func OnRequest() bool { return onRequest() }

var onRequest = sync.OnceValue(func() bool {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	return bytes.Contains(mode, []byte("[madvise]"))
})

// collapse merges the pages of b, and those around it, into huge pages without changing their contents. Unlike
// MADV_HUGEPAGE, this leaves no mark on the heap, so memory that the runtime later releases stays released. It returns
// false if further attempts are pointless.
func collapse(b []byte) bool {
	const madvCollapse = 25 // since Linux 6.1
	// The kernel skips a huge page of which no part is resident.
	for i := 0; i < len(b); i += Size {
		b[i] = 0
	}
	b[len(b)-1] = 0
	start := uintptr(unsafe.Pointer(&b[0]))
	from, to := start&^(Size-1), (start+uintptr(len(b))+Size-1)&^(Size-1)
	_, _, errno := syscall.Syscall(syscall.SYS_MADVISE, from, to-from, madvCollapse)
	runtime.KeepAlive(b)
	return errno == 0 || errno == syscall.EAGAIN // EAGAIN means that a page is in use for I/O
}
