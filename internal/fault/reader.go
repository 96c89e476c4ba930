package fault

import (
	"bytes"
	"slices"
	"sync/atomic"
	"time"
)

// MaxAge is how long daemons cache the faults, and therefore the longest time until a change takes effect.
const MaxAge = 50 * time.Millisecond

// Reader is a daemon's cache of a Dir. It has no goroutine, and reloads the list when it is used.
type Reader struct {
	Dir    Dir
	Daemon string // such as osd.3

	cached atomic.Pointer[snapshot]
}

type snapshot struct {
	read   time.Time
	text   []byte
	listed []Fault // the content of text
	gated  []Fault // the ones that the gates make, as of read
}

// Gated returns the faults that the gates make, which the caller must not change. An unreadable list has none.
func (r *Reader) Gated() []Fault {
	last := r.cached.Load()
	if last != nil && time.Since(last.read) < MaxAge {
		return last.gated
	}
	s := &snapshot{read: time.Now()}
	s.text, _ = readFile(r.Dir.file())
	switch {
	case len(s.text) == 0:
	case last != nil && bytes.Equal(s.text, last.text):
		s.listed = last.listed
	default:
		s.listed, _ = parseFaults(s.text)
	}
	s.gated = Matching(s.listed, func(f *Fault) bool { return f.IsGated() && !f.hasExpired(s.read) })
	// A pause is listed only once the process is frozen, so a daemon that reads its own pause has been resumed.
	if i := slices.IndexFunc(s.listed, func(f Fault) bool { return f.Verb == Pause && f.Daemon() == r.Daemon }); i >= 0 {
		r.Dir.noteAwake(&s.listed[i], s.read)
	}
	r.cached.Store(s)
	return s.gated
}
