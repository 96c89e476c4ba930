// Package buffers pools the buffers of payloads for reuse. Newly allocated memory has to be zeroed first, which
// takes about as long as receiving the data from a socket or from the page cache.
//
// A buffer has one owner at a time. Get transfers ownership to the caller, and Put returns it to the pool. Forgetting
// Put is harmless, because the garbage collector frees the buffer.
package buffers

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// Shortest is the minimum length in bytes of a large buffer, which is page-aligned.
const Shortest = 32 << 10

const (
	pageSize = 4096     // alignment, so that data can be written to a disk without another copy (O_DIRECT)
	kept     = 24 << 20 // maximum number of bytes in the pool
)

// Poison is for tests. It makes Put overwrite the buffer, so that a use after release is detected.
var Poison atomic.Bool

var shared pool

// Get returns a buffer of n bytes with undefined contents. It is page-aligned if n is at least Shortest.
func Get(n int) []byte {
	if n < Shortest {
		return getSmall(n)
	}
	if b := shared.take(n); b != nil {
		return b[:n]
	}
	return newMemory(n)
}

// Put releases a buffer that Get returned. b may have been resliced to any length within its capacity, but must start
// at the same address as the original buffer. Put ignores buffers of a size or alignment that it does not pool.
func Put(b []byte) {
	b = b[:cap(b)]
	large := len(b) >= Shortest && pageOffset(b) == 0
	if !large && !isSmall(len(b)) {
		return
	}
	if Poison.Load() {
		for i := range b {
			b[i] = 0xDB
		}
	}
	if large {
		shared.keep(b)
	} else {
		putSmall(b)
	}
}

// pool holds released buffers until they are reused.
type pool struct {
	mu sync.Mutex
	// Released buffers, oldest first. The newest is reused first, because it may still be in the CPU caches.
	free [][]byte
	size int // sum of the lengths in free, in bytes
}

// take removes and returns a buffer of n bytes or slightly more. It returns nil if the pool has none of that size.
func (p *pool) take(n int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := len(p.free) - 1; i >= 0; i-- {
		if b := p.free[i]; len(b) >= n && len(b) <= n+n/4+pageSize {
			copy(p.free[i:], p.free[i+1:])
			p.drop(len(p.free) - 1)
			p.size -= len(b)
			return b
		}
	}
	return nil
}

// keep adds a buffer to the pool, evicting the oldest ones if the pool is over its limit.
func (p *pool) keep(b []byte) {
	if len(b) > kept {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	n := 0
	for p.size += len(b); p.size > kept; n++ {
		p.size -= len(p.free[n])
	}
	rest := copy(p.free, p.free[n:])
	p.drop(rest)
	p.free = append(p.free, b)
}

// drop truncates the free list to n buffers.
func (p *pool) drop(n int) {
	clear(p.free[n:])
	p.free = p.free[:n]
}

// newMemory allocates a page-aligned buffer of n bytes. Go's allocator aligns large allocations in practice, but does
// not guarantee it.
func newMemory(n int) []byte {
	size := (n + pageSize - 1) &^ (pageSize - 1)
	b := make([]byte, size)
	if off := pageOffset(b); off != 0 {
		b = make([]byte, size+pageSize)
		b = b[(pageSize-pageOffset(b))%pageSize:][:size:size]
	}
	return b[:n]
}

// pageOffset returns how many bytes past a page boundary b starts.
func pageOffset(b []byte) int { return int(uintptr(unsafe.Pointer(unsafe.SliceData(b))) % pageSize) }
