package osddaemon

import (
	"fmt"
	"io"
	"time"

	"zeph/internal/run/terminal"
)

// progress shows a status line that updates in place on a terminal. For any other output it shows nothing.
type progress struct {
	w     io.Writer // nil if the output is not a terminal
	shown time.Time
}

func newProgress(w io.Writer) *progress {
	if terminal.Is(w) {
		return &progress{w: w}
	}
	return &progress{}
}

// show updates the line, at most ten times a second.
func (p *progress) show(format string, args ...any) {
	if p.w != nil && time.Since(p.shown) > 100*time.Millisecond {
		p.shown = time.Now()
		fmt.Fprintf(p.w, "\r\x1b[K"+format, args...)
	}
}

// end erases the line.
func (p *progress) end() {
	if p.w != nil && !p.shown.IsZero() {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
