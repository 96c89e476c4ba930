package app

import (
	"fmt"
	"io"

	"zeph/internal/run/terminal"
)

// OnInterrupt declares that the command cleans up after an interrupt, and how it tells the user. doing completes
// "interrupted; ...", and second completes "A second Ctrl-C ...". If doing is empty, nothing is printed.
func (a *App) OnInterrupt(doing, second string) {
	a.cleanup.Store(&cleanup{doing, second})
	a.CleansUp.Store(true)
}

// cleanup holds the arguments of OnInterrupt.
type cleanup struct{ doing, second string }

// anyCleanup describes the commands that only set CleansUp, which are mostly transfers.
var anyCleanup = cleanup{"cleaning up",
	"may leave temporary files, and the chunks of unfinished uploads until zeph gc removes them"}

// DescribesCleanup reports whether the command has called OnInterrupt.
func (a *App) DescribesCleanup() bool { return a.cleanup.Load() != nil }

// AnnounceCleanup says what an interrupted command is doing, and what a second interrupt would leave behind.
func (a *App) AnnounceCleanup() {
	c := a.cleanup.Load()
	if c == nil {
		c = &anyCleanup
	}
	if c.doing == "" {
		return
	}
	if out := a.rawStderr(); terminal.Is(out) {
		io.WriteString(out, terminal.EraseLine) // the echo of Ctrl-C, and any progress line
	}
	fmt.Fprintf(a.Stderr, "zeph: interrupted; %s\n  A second Ctrl-C %s\n", c.doing, c.second)
}
