package app

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/cli/render"
	"zeph/internal/run/terminal"
)

// Progress shows how far a long task is, on one line of the terminal. Without a terminal it only counts. Its methods
// are safe for concurrent use.
type Progress struct {
	Begun time.Time
	Done  atomic.Int64
	Total atomic.Int64 // negative if unknown

	unit string // what is counted, in the plural; "" for bytes

	mu    sync.Mutex
	label string
	out   *terminal.Line // nil without a terminal, and after End
}

const (
	progressEvery = 100 * time.Millisecond
	progressWidth = 100 // the longest line
)

// StartProgress starts a progress line for total units, or bytes if unit is "". The caller must call End.
func (a *App) StartProgress(label, unit string, total int64) *Progress {
	p := &Progress{Begun: time.Now(), unit: unit, label: label}
	p.Total.Store(total)
	if out := a.ProgressLine(); out.IsVisible() && total != 0 {
		p.out = out
		go func() {
			for p.draw(a.rawStderr()) {
				time.Sleep(progressEvery)
			}
		}()
	}
	return p
}

// Add advances the progress by n.
func (p *Progress) Add(n int) { p.Done.Add(int64(n)) }

// Label replaces the text at the start of the line.
func (p *Progress) Label(label string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.label = label
}

// Clear erases the line so that other text can be printed. It is then drawn again below that text. p may be nil.
func (p *Progress) Clear() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out != nil {
		p.out.Erase()
	}
}

// End removes the line for good.
func (p *Progress) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out != nil {
		p.out.Erase()
	}
	p.out = nil
}

// draw draws the line, and reports false if it has been removed.
func (p *Progress) draw(screen io.Writer) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out == nil {
		return false
	}
	_, columns := terminalSize(screen)
	p.out.Show(p.line(min(columns-1, progressWidth), time.Since(p.Begun)))
	return true
}

// line returns the label, a bar, the amount, the speed and the time left, in at most width runes. If the total is
// unknown, it has no bar, and shows the time elapsed instead.
func (p *Progress) line(width int, elapsed time.Duration) string {
	done, total := max(p.Done.Load(), 0), p.Total.Load()
	format, suffix := render.Count, p.unit
	if p.unit == "" {
		format, suffix = render.Size, render.Rate(uint64(done), elapsed)
	}
	figures := fmt.Sprintf("%s %s %v", format(uint64(done)), suffix, elapsed.Round(time.Second))
	if total > 0 {
		figures = fmt.Sprintf("%s / %s %s", format(uint64(done)), format(uint64(total)), suffix)
	}
	if 0 < done && done < total {
		left := time.Duration(float64(elapsed) * float64(total-done) / float64(done))
		figures += fmt.Sprintf(" %v left", left.Round(time.Second))
	}
	label := []rune(render.OneLine(p.label))
	room := width - len(figures) - len(" ")
	label = label[:max(0, min(len(label), room))]
	if room -= len(label) + len("[] "); total > 0 && room > 0 {
		full := int(float64(room) * float64(min(done, total)) / float64(total))
		figures = "[" + strings.Repeat("=", full) + strings.Repeat(" ", room-full) + "] " + figures
	}
	return string(label) + " " + figures
}

// ProgressLine returns a line on stderr, for progress that is a text and not a count.
func (a *App) ProgressLine() *terminal.Line { return terminal.NewLine(a.rawStderr()) }

// rawStderr returns stderr without the wrapper that escapes control characters.
func (a *App) rawStderr() io.Writer {
	if plain, ok := a.Stderr.(render.PlainWriter); ok {
		return plain.Writer
	}
	return a.Stderr
}
