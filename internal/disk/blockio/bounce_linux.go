package blockio

import (
	"bytes"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"
)

// hugePagesOnRequest reports whether transparent huge pages are in madvise mode. Only then is the bounce buffer a huge
// page while the Go heap is not.
var hugePagesOnRequest = sync.OnceValue(func() bool {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	return bytes.Contains(mode, []byte("[madvise]"))
})

// newBounce maps memory outside the Go heap, because the heap is usually already backed by small pages.
func newBounce() *bounce {
	const private = syscall.MAP_PRIVATE | syscall.MAP_ANON
	mapped, err := syscall.Mmap(-1, 0, 2*bounceBytes, syscall.PROT_READ|syscall.PROT_WRITE, private)
	if err != nil {
		return &bounce{Buffer(bounceBytes)}
	}
	skip := -uintptr(unsafe.Pointer(&mapped[0])) % bounceBytes // a huge page is aligned to its size
	b := &bounce{mapped[skip:][:bounceBytes]}
	_ = syscall.Madvise(b.memory, syscall.MADV_HUGEPAGE) // without a huge page, writes are merely slower
	runtime.AddCleanup(b, func(mapped []byte) { _ = syscall.Munmap(mapped) }, mapped)
	return b
}
