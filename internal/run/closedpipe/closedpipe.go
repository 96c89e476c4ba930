// Package closedpipe interrupts a command when the reader of its output exits, as head or a pager does.
//
// By default, Go kills a process that writes to a closed stdout or stderr, which skips all cleanup. Catching SIGPIPE
// prevents that, but the signal cannot serve as the interrupt, because a write to any closed socket raises it too. So
// this package looks at the results of the writes.
package closedpipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"sync/atomic"
	"syscall"
)

// exitCode is what a shell reports for a process that SIGPIPE has killed. Scripts that use pipefail expect it.
const exitCode = 128 + int(syscall.SIGPIPE)

// Run calls a binary's main function with the standard streams, and returns the exit code. It cancels the function's
// context as soon as a write finds that one of the streams has no reader.
func Run(ctx context.Context, main func(ctx context.Context, stdout, stderr io.Writer) int) int {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var closed, ignored atomic.Bool
	onClosed := func() {
		if !ignored.Load() {
			closed.Store(true)
			cancel(errClosed)
		}
	}
	ctx = context.WithValue(ctx, ignoredKey{}, &ignored)
	code := main(ctx, watch(os.Stdout, onClosed), watch(os.Stderr, onClosed))
	if closed.Load() {
		return exitCode
	}
	return code
}

type ignoredKey struct{}

// Ignore keeps the command running if its output loses its reader from now on. Its writes then just fail.
func Ignore(ctx context.Context) {
	if ignored, ok := ctx.Value(ignoredKey{}).(*atomic.Bool); ok {
		ignored.Store(true)
	}
}

// errClosed is the cause of the cancellation. It is a context.Canceled, so that it is handled like Ctrl-C.
var errClosed = fmt.Errorf("the output was closed: %w", context.Canceled)

// Caused reports whether err only results from the closed pipe, in which case it should not be printed.
func Caused(ctx context.Context, err error) bool {
	isConsequence := errors.Is(err, context.Canceled) || errors.Is(err, syscall.EPIPE)
	return isConsequence && errors.Is(context.Cause(ctx), errClosed)
}

// watch wraps f only if it can lose its reader, so that callers still recognize terminals and regular files.
func watch(f *os.File, onClosed func()) io.Writer {
	if info, err := f.Stat(); err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return f
	}
	return &pipe{f, onClosed}
}

type pipe struct {
	file     *os.File
	onClosed func()
}

func (p *pipe) Write(b []byte) (int, error) {
	n, err := p.file.Write(b)
	if isClosedOnWindows(err) {
		err = &os.PathError{Op: "write", Path: p.file.Name(), Err: syscall.EPIPE}
	}
	if errors.Is(err, syscall.EPIPE) {
		p.onClosed()
	}
	return n, err
}

// isClosedOnWindows reports whether err is one of the errors that Windows has in place of EPIPE.
func isClosedOnWindows(err error) bool {
	const brokenPipe, noData, notConnected = 109, 232, 233
	code, _ := errors.AsType[syscall.Errno](err)
	return runtime.GOOS == "windows" && (code == brokenPipe || code == noData || code == notConnected)
}
