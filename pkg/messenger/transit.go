package messenger

// Gauge is implemented by a Conn that can report how many written bytes the remote host has not yet acknowledged.
type Gauge interface {
	// Unacknowledged returns the number of written bytes that the peer's machine has not acknowledged yet. The lost
	// result is true if the kernel has retransmitted some of them and still received no acknowledgement.
	Unacknowledged() (bytes int, lost bool)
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
	t := Transit{Open: true, Moved: s.in.moved.Load() + s.writer.written}
	if g, ok := s.conn.(Gauge); ok {
		n, lost := g.Unacknowledged()
		t.Moved -= min(uint64(n), t.Moved)
		t.Lost = lost
	}
	return t
}
