package app

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/render"
	"zeph/internal/net/monpoll"
	"zeph/internal/run/terminal"
)

// Shrinkable is a result that can omit its least important lines to fit on the screen.
type Shrinkable interface {
	// Shrink omits one more entry. It returns false if there is nothing left to omit.
	Shrink() bool
}

// Terminal control sequences. The terminal's input mode and cursor are left alone, so that it stays usable even if the
// process is suspended or killed.
const (
	enterScreen = "\x1b[?1049h" // switch to the alternate screen
	leaveScreen = "\x1b[?1049l"
	beginFrame  = "\x1b[H\x1b[?7l" // move to the top, and disable wrapping in case a line has wide characters
	clearLine   = "\x1b[K"
	clearBelow  = "\x1b[J"
	endFrame    = "\x1b[?7h"
)

// ShowFullScreen is like PrintFromCluster with --watch, but uses the terminal's alternate screen and restores the
// previous contents when interrupted. If the first fetch fails, it returns the error; later errors are displayed.
func (a *App) ShowFullScreen(cmd *cobra.Command, fetch func(context.Context, Commander) (render.Result, error)) error {
	every, err := watchInterval(cmd)
	if err != nil {
		return err
	}
	return a.WithCluster(cmd, func(first context.Context, c Commander) error {
		r, err := fetch(first, c)
		if err != nil {
			return err
		}
		io.WriteString(a.Stdout, enterScreen)
		defer io.WriteString(a.Stdout, leaveScreen)
		for ctx := cmd.Context(); ctx.Err() == nil; {
			rows, columns := terminalSize(a.Stdout)
			if _, err := io.WriteString(a.Stdout, frameOf(r, rows, columns)); err != nil {
				return err
			}
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(every):
			}
			limited, cancel := context.WithTimeout(ctx, min(a.Timeout, refreshTimeout))
			if r, err = fetch(monpoll.Watching(limited), c); err != nil {
				r = failedRefresh{err}
			}
			cancel()
		}
		return nil
	})
}

// refreshTimeout limits how long old data stays on the screen while the cluster does not reply.
const refreshTimeout = 3 * time.Second

// failedRefresh is shown in place of a result that could not be fetched.
type failedRefresh struct{ err error }

func (f failedRefresh) WriteText(w *bufio.Writer) {
	w.WriteString("no data; still trying\n" + strings.ReplaceAll(render.Plain(f.err.Error()), ": ", ":\n  ") + "\n")
}

// frameOf returns the output that replaces the screen's contents with a result, clipped to the screen's size. The last
// row is left for the cursor.
func frameOf(r render.Result, rows, columns int) string {
	lines := linesOf(r)
	for s, ok := r.(Shrinkable); ok && len(lines) >= rows; lines = linesOf(r) {
		// Each Shrink removes up to three lines (an entry, a heading and a blank line), so dividing by 3 avoids
		// omitting too many entries.
		for range max(1, (len(lines)-rows)/3) {
			ok = s.Shrink()
		}
	}
	var b strings.Builder
	b.WriteString(beginFrame)
	for _, line := range lines[:min(len(lines), rows-1)] {
		if runes := []rune(line); len(runes) > columns {
			line = string(runes[:columns-1]) + "…"
		}
		b.WriteString(clearLine + line + "\n")
	}
	return b.String() + clearBelow + endFrame
}

func linesOf(r render.Result) []string {
	var text strings.Builder
	_ = render.FormatTable.Write(&text, r) // writing to memory cannot fail
	return strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")
}

// The size that is assumed for a terminal that does not report one.
const defaultRows, defaultColumns = 24, 80

// terminalSize returns the size of the terminal that w writes to.
func terminalSize(w io.Writer) (rows, columns int) {
	rows, columns, _ = terminal.Size(w)
	return cmp.Or(rows, defaultRows), cmp.Or(columns, defaultColumns)
}
