package blockio

import (
	"runtime"
	"syscall"
	"unsafe"
)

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
