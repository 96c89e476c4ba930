package messenger

import "slices"

// Turn batches consecutive messages from one goroutine, so that Write can send them with one system call per peer. The
// zero Turn is empty.
type Turn struct {
	sessions []*Session
}

// add records that a session has something to write.
func (t *Turn) add(s *Session) {
	if !slices.Contains(t.sessions, s) {
		t.sessions = append(t.sessions, s)
	}
}

// Write writes the collected messages, and empties the Turn. Writes that would block are left to the sessions' own
// goroutines.
func (t *Turn) Write() {
	for i, s := range t.sessions {
		t.sessions[i] = nil
		s.mu.Lock()
		s.unlockAndWrite(true)
	}
	t.sessions = t.sessions[:0]
}
