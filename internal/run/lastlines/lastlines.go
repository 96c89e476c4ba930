// Package lastlines lets a daemon that panics write the log lines that it has queued.
//
// Go has no hook for a panic, so a goroutine has to defer OnPanic. Those that run a daemon's own logic do: the main
// goroutine, the event loop, the store's committer and the monitors' state machine. Any other panic, and a fatal error
// of the runtime, loses the lines that a stalled output has not taken yet.
package lastlines

import (
	"os"
	"sync/atomic"
)

// panicExitCode is the code with which the runtime exits after a panic.
const panicExitCode = 2

var flush atomic.Pointer[func() bool]

// SetFlush sets the function that writes the queued lines within a bounded time, and reports whether it has succeeded.
func SetFlush(f func() bool) { flush.Store(&f) }

// OnPanic must be deferred directly. During a panic, it flushes the log and lets the panic continue. If the output is
// still stalled, it exits instead, because the runtime would wait forever to print the stack, with the process frozen.
// It does nothing unless SetFlush was called.
func OnPanic() {
	f := flush.Load()
	if f == nil {
		return
	}
	p := recover()
	if p == nil {
		return
	}
	if !(*f)() {
		os.Exit(panicExitCode)
	}
	panic(p)
}
