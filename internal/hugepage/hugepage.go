// Package hugepage backs large buffers on the Go heap with huge pages, on Linux systems that provide those only on
// request. Copying and hashing such a buffer causes fewer TLB misses, and a direct write of it reaches the disk as a
// few segments instead of one for every 4 KiB.
package hugepage

import "sync/atomic"

// Size is the size of a huge page in bytes.
const Size = 2 << 20

// minBuffer is the size in bytes of the smallest buffer that is worth a huge page.
const minBuffer = Size / 4

var enabled atomic.Bool

// Enable activates [Back] for this process. Each buffer may then keep up to two huge pages' worth of free heap
// resident, which the Go runtime does not count toward its memory limit.
func Enable() { enabled.Store(OnRequest()) }

// Backs reports whether [Back] would try to move a buffer of n bytes to huge pages.
func Backs(n int) bool { return n >= minBuffer && enabled.Load() }

// Back moves a newly allocated buffer, which must still be all zeros, to huge pages. The first non-transient failure
// disables all further attempts, because the kernel may spend a long time compacting memory in each one.
func Back(b []byte) {
	if Backs(len(b)) && !collapse(b) {
		enabled.Store(false)
	}
}
