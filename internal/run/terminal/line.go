package terminal

import (
	"fmt"
	"io"
	"time"
)

// EraseLine moves the cursor to the start of its line, and erases that line.
const EraseLine = "\r\x1b[K"

// Line is a progress line, which is replaced in place on a terminal. On any other output it shows nothing. It is not
// safe for concurrent use.
type Line struct {
	w     io.Writer // nil if the output is not a terminal
	shown time.Time // when the current text was written; zero if there is none
}

// NewLine returns a line on w, which must be the stream itself and not a wrapper around it.
func NewLine(w io.Writer) *Line {
	if !Is(w) {
		return new(Line)
	}
	return &Line{w: w}
}

// IsVisible reports whether the line is on a terminal.
func (l *Line) IsVisible() bool { return l.w != nil }

// Show replaces the line with a text without control characters. An empty text erases it.
func (l *Line) Show(text string) {
	switch {
	case l.w == nil:
	case text != "":
		l.shown = time.Now()
		// Wrapping is off meanwhile, because a text that is too long would leave its first part behind.
		fmt.Fprintf(l.w, "\x1b[?7l\r%s\x1b[K\x1b[?7h", text)
	case !l.shown.IsZero():
		l.shown = time.Time{}
		fmt.Fprint(l.w, EraseLine)
	}
}

// Update is like Show, for a caller that reports each small step. It replaces the line at most ten times a second.
func (l *Line) Update(format string, args ...any) {
	if l.w != nil && time.Since(l.shown) > 100*time.Millisecond {
		l.Show(fmt.Sprintf(format, args...))
	}
}

// Erase removes the line, so that other text can be printed.
func (l *Line) Erase() { l.Show("") }
