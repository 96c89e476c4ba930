package messenger

// Gauge is implemented by a Conn that can report how many written bytes the remote host has not yet acknowledged.
type Gauge interface {
	// Unacknowledged returns the number of written bytes that the peer's machine has not acknowledged yet. The lost
	// result is true if the kernel has retransmitted some of them and still received no acknowledgement.
	Unacknowledged() (bytes int, lost bool)
}

// Meter is implemented by a Conn whose Read and Writev can block until a whole message has been transferred.
type Meter interface {
	// Transferred returns the bytes that the socket has read and written since the handshake. Any goroutine may call it.
	Transferred() (read, written uint64)
}

// Transit describes a session's transfer progress in both directions.
type Transit struct {
	Open  bool
	Moved uint64 // bytes received from the peer, plus sent bytes that the remote host has acknowledged
	Lost  bool   // sent bytes remain unacknowledged despite retransmissions
}

// Transit returns the session's transfer progress. On a connection that is not a Gauge, every written byte counts as
// acknowledged.
func (s *Session) Transit() Transit {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state != open {
		return Transit{}
	}
	t := Transit{Open: true, Moved: s.received() + s.writer.delivered()}
	if g, ok := s.conn.(Gauge); ok {
		_, t.Lost = g.Unacknowledged()
	}
	return t
}

// received returns the number of bytes that have been read from the connection.
func (s *Session) received() uint64 {
	if m, ok := s.conn.(Meter); ok {
		read, _ := m.Transferred()
		return read
	}
	return s.in.moved.Load()
}

// delivered returns the number of bytes that the remote host has acknowledged. Written bytes would be a poor measure,
// because a slow link takes seconds to make room in a socket's buffer. The caller must hold mu.
func (w *writer) delivered() uint64 {
	n := w.written
	if m, ok := w.conn.(Meter); ok {
		_, n = m.Transferred()
	}
	if g, ok := w.conn.(Gauge); ok && n > w.acknowledged {
		unacknowledged, _ := g.Unacknowledged()
		n -= min(uint64(unacknowledged), n)
	}
	w.acknowledged = max(w.acknowledged, n) // a write in progress is unacknowledged before it counts as written
	return w.acknowledged
}
