package connlimit

import (
	"container/list"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"time"
)

// minIdle is how long a connection may be idle before it can be closed for another. A new connection needs that time to
// send its request.
const minIdle = 250 * time.Millisecond

// acceptPause is the delay after a failed Accept. The usual cause is running out of file descriptors.
const acceptPause = 50 * time.Millisecond

// bytesPerFullBuffer is the part of the memory limit that allows one busy connection to have buffers of any size.
const bytesPerFullBuffer = 8 << 20

// HTTP returns a listener that lets a server have at most n connections. At the limit, it closes the connection that has
// been idle for longest, and if all are busy, new ones wait. If memory is limited, connections that join a crowd get
// small socket buffers. The server must call connState as http.Server calls its ConnState.
func HTTP(l net.Listener, n int, log *slog.Logger) (limited net.Listener, connState func(net.Conn, http.ConnState)) {
	h := &httpListener{
		Listener: l, limit: n, crowd: debug.SetMemoryLimit(-1) / bytesPerFullBuffer, log: log,
		open: make(map[net.Conn]*list.Element), changed: make(chan struct{}, 1),
	}
	return h, h.note
}

type httpListener struct {
	net.Listener
	limit   int
	crowd   int64 // the number of busy connections that make a crowd
	log     *slog.Logger
	changed chan struct{} // signaled when a connection or the listener is closed

	warnedAt time.Time // when Accept last logged an error

	mu     sync.Mutex
	open   map[net.Conn]*list.Element // each connection's entry in idle; nil while it serves a request
	idle   list.List                  // of idleConn, the oldest first
	kept   int                        // the connections in idle that have served a request; the others are about to
	closed bool
}

type idleConn struct {
	net.Conn
	since  time.Time
	isKept bool
}

func (h *httpListener) note(c net.Conn, state http.ConnState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.open[c]; e != nil {
		h.removeIdle(e)
	}
	switch state {
	case http.StateNew:
		h.open[c] = h.idle.PushBack(idleConn{c, time.Now(), false})
	case http.StateIdle:
		h.open[c] = h.idle.PushBack(idleConn{c, time.Now(), true})
		h.kept++
	case http.StateActive:
		h.open[c] = nil
	default:
		delete(h.open, c)
		h.signal()
	}
}

func (h *httpListener) removeIdle(e *list.Element) net.Conn {
	c := h.idle.Remove(e).(idleConn)
	if c.isKept {
		h.kept--
	}
	return c.Conn
}

func (h *httpListener) signal() {
	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// Accept returns the next connection once there is room for it. It fails only if the listener is closed.
func (h *httpListener) Accept() (net.Conn, error) {
	c, err := h.acceptAny()
	if err != nil {
		return nil, err
	}
	for !h.makeRoom() {
		select {
		case <-h.changed:
		case <-time.After(minIdle / 4):
		}
	}
	limitBuffers(c, h.isCrowded())
	return c, nil
}

// acceptAny returns the next connection. It retries after errors, at which an HTTP server would stop.
func (h *httpListener) acceptAny() (net.Conn, error) {
	for {
		c, err := h.Listener.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return c, err
		}
		if time.Since(h.warnedAt) >= time.Minute {
			h.warnedAt = time.Now()
			h.log.Warn("cannot accept a connection; retrying", "err", err)
		}
		h.mu.Lock()
		h.closeIdle()
		isClosed := h.closed
		h.mu.Unlock()
		if isClosed {
			return nil, net.ErrClosed
		}
		time.Sleep(acceptPause)
	}
}

func (h *httpListener) isCrowded() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return int64(len(h.open)-h.kept) >= h.crowd
}

// makeRoom reports whether there is room for a connection. If not, it starts closing an idle one.
func (h *httpListener) makeRoom() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.open) < h.limit || h.closed {
		return true
	}
	h.closeIdle()
	return false
}

// closeIdle starts closing the connection that has been idle for longest, if there is one. h.mu must be held.
func (h *httpListener) closeIdle() {
	if e := h.idle.Front(); e != nil && time.Since(e.Value.(idleConn).since) >= minIdle {
		c := h.removeIdle(e)
		h.open[c] = nil
		go c.Close() // closing a TLS connection can block
	}
}

func (h *httpListener) Close() error {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	h.signal()
	return h.Listener.Close()
}
