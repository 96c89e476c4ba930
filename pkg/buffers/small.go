package buffers

import (
	"sync"
	"unsafe"
)

// Payloads of one to seven pages are pooled too, because allocating them accounts for most of the garbage of a small
// read or write. Their capacity is a whole number of pages plus smallSlack, which is how Put recognizes them.

// smallSlack is the room in bytes for the attributes that accompany a payload of whole pages.
const smallSlack = 512

// small holds one pool for each number of pages. A pool stores pointers to first bytes, which need no allocation.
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
