package buffers

import (
	"sync"
	"unsafe"
)

// Payloads of one to seven pages are also pooled, because they would otherwise account for most of the garbage that a
// small read or write generates. The capacity of their buffers is a whole number of pages plus smallSlack, which is how
// Put recognizes them.

// smallSlack is the room in bytes for the attributes that accompany a payload of whole pages.
const smallSlack = 512

// small holds one pool for each buffer size in pages. The pools store a pointer to the buffer's first byte, because
// storing a slice would allocate.
var small [Shortest / pageSize]sync.Pool

func getSmall(n int) []byte {
	pages := (n - smallSlack + pageSize - 1) / pageSize
	if n < pageSize || pages >= len(small) {
		return make([]byte, n)
	}
	size := pages*pageSize + smallSlack
	if first, ok := small[pages].Get().(*byte); ok {
		return unsafe.Slice(first, size)[:n]
	}
	return make([]byte, n, size)
}

// isSmall reports whether a buffer with this capacity belongs to one of the pools of small buffers.
func isSmall(size int) bool { return size > pageSize && size < Shortest && size%pageSize == smallSlack }

func putSmall(b []byte) { small[len(b)/pageSize].Put(unsafe.SliceData(b)) }
