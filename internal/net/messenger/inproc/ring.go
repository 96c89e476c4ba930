package inproc

import "sync/atomic"

// ring is a single-producer, single-consumer ring buffer. The written and taken fields count the total bytes written
// and read. Each goroutine advances its counter only after it has copied the bytes, so the other goroutine never sees a
// partial copy.
type ring struct {
	buf     []byte // its length is a power of two
	written atomic.Uint64
	_       [48]byte // padding that keeps written and taken in different cache lines
	taken   atomic.Uint64
	// next is the ring that the writer moved on to. Once it is set, nothing more is written to this one.
	next atomic.Pointer[ring]
}

func newRing(size int) *ring { return &ring{buf: make([]byte, size)} }

// put writes as many bytes as fit and returns the count.
func (r *ring) put(b []byte) int {
	at := r.written.Load()
	space := len(r.buf) - int(at-r.taken.Load())
	b = b[:min(space, len(b))]
	n := copy(r.buf[r.offset(at):], b)
	copy(r.buf, b[n:])
	r.written.Store(at + uint64(len(b)))
	return len(b)
}

// take reads up to len(b) bytes and returns the count.
func (r *ring) take(b []byte) int {
	at := r.taken.Load()
	b = b[:min(int(r.written.Load()-at), len(b))]
	n := copy(b, r.buf[r.offset(at):])
	copy(b[n:], r.buf)
	r.taken.Store(at + uint64(len(b)))
	return len(b)
}

func (r *ring) offset(count uint64) int { return int(count) & (len(r.buf) - 1) }

func (r *ring) empty() bool { return r.taken.Load() == r.written.Load() }

func (r *ring) full() bool { return int(r.written.Load()-r.taken.Load()) == len(r.buf) }
