package inproc

import (
	"io"
	"net"
	"sync/atomic"
	"syscall"
)

// pipe carries bytes from one goroutine to another, without locks.
//
// It starts with a small ring buffer. A writer that finds the ring full moves on to a larger one, up to maxRing, and
// the reader follows once it has drained the smaller ring. A connection that carries little data therefore needs little
// memory.
type pipe struct {
	writing *ring // the ring that the writer is using
	reading *ring // the ring that the reader is using; the writer's ring is the same or a later one

	readable, writable signal
	readerGone         atomic.Bool
	writerGone         atomic.Bool
}

// The sizes of the smallest and largest ring buffers in bytes, and the growth factor from one ring to the next.
const (
	minRing = 4 << 10
	maxRing = 256 << 10
	growth  = 8
)

func newPipe() *pipe {
	r := newRing(minRing)
	return &pipe{writing: r, reading: r, readable: newSignal(), writable: newSignal()}
}

// read blocks until data is available, and then reads up to len(b) bytes.
func (p *pipe) read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	for {
		// Load writerGone before reading the ring, so that bytes written just before the writer closed are not lost.
		ended := p.writerGone.Load()
		if p.readerGone.Load() {
			return 0, net.ErrClosed
		}
		if n := p.take(b); n > 0 {
			p.writable.wake()
			return n, nil
		}
		if ended {
			return 0, io.EOF
		}
		p.readable.wait(p.idle)
	}
}

// take reads from the oldest non-empty ring, discarding earlier rings that the writer has left.
func (p *pipe) take(b []byte) int {
	for {
		// Load next before reading the ring. If next was already set, the ring receives no more writes, so it is safe
		// to discard once it is empty.
		next := p.reading.next.Load()
		n := p.reading.take(b)
		if n > 0 || next == nil {
			return n
		}
		p.reading = next
	}
}

// idle reports whether a reader must wait.
func (p *pipe) idle() bool {
	return p.reading.empty() && p.reading.next.Load() == nil && !p.writerGone.Load() && !p.readerGone.Load()
}

// write writes as many bytes as fit, in order. If none fit and wait is set, it blocks.
func (p *pipe) write(bufs [][]byte, wait bool) (int, error) {
	for {
		switch {
		case p.writerGone.Load():
			return 0, net.ErrClosed
		case p.readerGone.Load():
			return 0, syscall.EPIPE
		}
		n, more := p.put(bufs)
		if n > 0 {
			p.readable.wake()
		}
		if n > 0 || !more || !wait {
			return n, nil
		}
		p.writable.wait(p.full)
	}
}

// put writes as many bytes as fit and returns the count. The more result is true if some bytes did not fit.
func (p *pipe) put(bufs [][]byte) (n int, more bool) {
	for _, b := range bufs {
		for len(b) > 0 {
			k := p.writing.put(b)
			if k == 0 && !p.grow() {
				return n, true
			}
			n += k
			b = b[k:]
		}
	}
	return n, false
}

// grow moves the writer to a larger ring. It returns false if the current one is the largest.
func (p *pipe) grow() bool {
	size := len(p.writing.buf)
	if size >= maxRing {
		return false
	}
	r := newRing(min(size*growth, maxRing))
	p.writing.next.Store(r)
	p.writing = r
	return true
}

// full reports whether a writer must wait.
func (p *pipe) full() bool {
	return p.writing.full() && !p.readerGone.Load() && !p.writerGone.Load()
}

func (p *pipe) closeReader() {
	p.readerGone.Store(true)
	p.wakeBoth()
}

func (p *pipe) closeWriter() {
	p.writerGone.Store(true)
	p.wakeBoth()
}

func (p *pipe) wakeBoth() {
	p.readable.wake()
	p.writable.wake()
}
