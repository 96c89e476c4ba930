package connlimit

import (
	"container/list"
	"net"
	"net/http"
	"sync"
	"time"
)

// minIdle is how long a connection may be idle before it can be closed for another. A new connection needs that time to
// send its request.
const minIdle = 250 * time.Millisecond

// HTTP returns a listener that lets a server have at most n connections. At the limit, it closes the connection that has
// been idle for longest, and if all are busy, new ones wait. The server must call connState as http.Server calls
// its ConnState.
func HTTP(l net.Listener, n int) (limited net.Listener, connState func(net.Conn, http.ConnState)) {
	h := &httpListener{Listener: l, limit: n, open: make(map[net.Conn]*list.Element), changed: make(chan struct{}, 1)}
	return h, h.note
}

type httpListener struct {
	net.Listener
	limit   int
	changed chan struct{} // signaled when a connection or the listener is closed

	mu     sync.Mutex
	open   map[net.Conn]*list.Element // each connection's entry in idle; nil while it serves a request
	idle   list.List                  // of idleConn, the oldest first
	closed bool
}

type idleConn struct {
	net.Conn
	since time.Time
}

func (h *httpListener) note(c net.Conn, state http.ConnState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.open[c]; e != nil {
		h.idle.Remove(e)
	}
	switch state {
	case http.StateNew, http.StateIdle:
		h.open[c] = h.idle.PushBack(idleConn{c, time.Now()})
	case http.StateActive:
		h.open[c] = nil
	default:
		delete(h.open, c)
		h.signal()
	}
}

func (h *httpListener) signal() {
	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// Accept returns the next connection once there is room for it.
func (h *httpListener) Accept() (net.Conn, error) {
	c, err := h.Listener.Accept()
	for err == nil && !h.makeRoom() {
		select {
		case <-h.changed:
		case <-time.After(minIdle / 4):
		}
	}
	return c, err
}

// makeRoom reports whether there is room for a connection. If not, it starts closing an idle one.
func (h *httpListener) makeRoom() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.open) < h.limit || h.closed {
		return true
	}
	if e := h.idle.Front(); e != nil && time.Since(e.Value.(idleConn).since) >= minIdle {
		c := h.idle.Remove(e).(idleConn).Conn
		h.open[c] = nil
		go c.Close() // closing a TLS connection can block
	}
	return false
}

func (h *httpListener) Close() error {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	h.signal()
	return h.Listener.Close()
}
