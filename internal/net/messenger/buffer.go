package messenger

import (
	"math/bits"
	"sync"
)

// slab is a reusable buffer. Large payloads do not use slabs; see package buffers.
type slab struct {
	b     []byte
	order int // index of its pool in slabs
}

const (
	minOrder = 10 // 1 KiB
	maxOrder = 26 // 64 MiB
)

// slabs holds one pool per size class; slabs[n] holds slabs of 1<<n bytes.
var slabs [maxOrder + 1]sync.Pool

// getSlab returns a slab of at least n bytes.
func getSlab(n int) *slab {
	order := max(minOrder, bits.Len(uint(max(n, 1)-1)))
	if s, ok := slabs[order].Get().(*slab); ok {
		return s
	}
	return &slab{b: make([]byte, 1<<order), order: order}
}

// put returns the slab to its pool. The caller must not use the slab afterwards.
func (s *slab) put(poison bool) {
	if poison {
		overwrite(s.b)
	}
	slabs[s.order].Put(s)
}

// overwrite fills a buffer with a poison value, so that tests detect use after release.
func overwrite(b []byte) {
	for i := range b {
		b[i] = 0xDB
	}
}
