package hugepage

import (
	"bytes"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"
)

// OnRequest reports whether transparent huge pages are in madvise mode, in which a process must request them.
// Requesting them is unnecessary in "always" mode, and contrary to the administrator's choice in "never" mode.
func OnRequest() bool { return onRequest() }

var onRequest = sync.OnceValue(func() bool {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	return bytes.Contains(mode, []byte("[madvise]"))
})

// collapse merges the pages of b, and those around it, into huge pages without changing their contents. Unlike
// MADV_HUGEPAGE, this sets no persistent flag on the mapping, so memory that the runtime later releases stays released.
// It returns false if further attempts are pointless.
func collapse(b []byte) bool {
	const madvCollapse = 25 // since Linux 6.1
	// Touch each huge-page range first, because the kernel skips ranges that have no resident pages.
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
