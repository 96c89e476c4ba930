package messenger

import "slices"

// Turn batches consecutive messages from one goroutine, so that Write can send them with one system call per peer. The
// zero Turn is empty.
type Turn struct {
	writers []*writer
}

// add records that a session has something to write.
func (t *Turn) add(w *writer) {
	if !slices.Contains(t.writers, w) {
		t.writers = append(t.writers, w)
	}
}

// Write writes the collected messages, and empties the Turn. Writes that would block are left to the sessions' own
// goroutines.
func (t *Turn) Write() {
	for i, w := range t.writers {
		t.writers[i] = nil
		w.mu.Lock()
		w.unlockAndWrite(true)
	}
	t.writers = t.writers[:0]
}
