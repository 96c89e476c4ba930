package client

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"runtime"
)

// Writer streams data into an object. It implements io.WriteCloser. Readers see none of the data until Close succeeds.
type Writer struct {
	pipe   *io.PipeWriter // feeds the Put
	cancel context.CancelCauseFunc
	result *putResult
}

// putResult is the result of a Writer's Put. It is separate from the Writer so that the goroutine that runs the Put
// does not keep an abandoned Writer reachable.
type putResult struct {
	done chan struct{} // closed once info and err are set
	info Info
	err  error
}

// errAborted is the cancellation cause when a Writer is aborted.
var errAborted = errors.New("the writer was aborted")

// Create returns a Writer that creates or replaces an object atomically when it is closed. It is the streaming form of
// Put, with the same options and errors, and it keeps at most Config.Parallel + 1 chunks in memory. If a condition in
// opt is not met, Write or Close returns the error.
//
// If the Writer fails or is aborted, or if ctx is done before Close, the object is unchanged and the chunks that were
// already stored are removed. Defer Abort, not Close, because a deferred Close would also commit incomplete data. A
// Writer that is neither closed nor aborted is aborted when it is garbage collected.
func (p Pool) Create(ctx context.Context, name string, opt PutOptions) (*Writer, error) {
	if err := errors.Join(checkName(name), opt.check(), ctx.Err()); err != nil {
		return nil, p.wrap("create", name, err)
	}
	// Copy Xattrs and IfVersion, because the caller may modify them while the Put is running.
	opt.Xattrs = maps.Clone(opt.Xattrs)
	if opt.IfVersion != nil {
		opt.IfVersion = new(*opt.IfVersion)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	in, out := io.Pipe()
	result := &putResult{done: make(chan struct{})}
	go func() {
		defer cancel(nil)
		result.info, result.err = p.Put(ctx, name, in, opt)
		in.Close()
		close(result.done)
	}()
	w := &Writer{pipe: out, cancel: cancel, result: result}
	runtime.AddCleanup(w, cancel, errAborted)
	return w, nil
}

// Write appends data to the object being written. It blocks while the Writer's buffers are full, and does not retain
// the slice. After Close it returns fs.ErrClosed.
func (w *Writer) Write(data []byte) (int, error) {
	n, err := w.pipe.Write(data)
	if err == nil {
		runtime.KeepAlive(w)
		return n, nil
	}
	if err := w.wait(); err != nil {
		return n, err
	}
	return n, fs.ErrClosed
}

// Close commits the object, and returns once it is durable. Further calls return the same result.
func (w *Writer) Close() error {
	w.pipe.Close()
	return w.wait()
}

// Abort discards the data and leaves the object unchanged. It does nothing after Close, so it can be deferred. It may
// be called concurrently to interrupt a Write.
func (w *Writer) Abort() {
	w.cancel(errAborted)
	w.wait()
}

// Info describes the stored object. It returns the zero Info until Close has succeeded.
func (w *Writer) Info() Info {
	select {
	case <-w.result.done:
		return w.result.info
	default:
		return Info{}
	}
}

// wait waits for the Put and returns its error.
func (w *Writer) wait() error {
	defer runtime.KeepAlive(w) // otherwise w could be garbage collected, which aborts the Put
	<-w.result.done
	return w.result.err
}
