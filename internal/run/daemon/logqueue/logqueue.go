// Package logqueue keeps a stalled log, such as a paused terminal or an unread pipe, from stopping a daemon.
//
// While the output keeps up, a write returns when its line has been written, so even a panic or SIGKILL loses nothing.
// Once a line takes too long, writes only add to a bounded queue, until the output has caught up.
package logqueue

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	patience = 50 * time.Millisecond // how long a write waits for the output
	capacity = 1 << 20               // bytes that may be queued
)

// Writer is an io.Writer that does not wait for a stalled output. Each write is kept or dropped as a whole.
type Writer struct {
	out      io.Writer
	patience time.Duration

	mu        sync.Mutex
	queue     []entry // the first is being written
	bytes     int
	isStalled bool
	drained   chan struct{} // closed when the queue has become empty
	notice    func(out io.Writer, dropped int)
}

// entry is a line, and the number of lines that were dropped after it.
type entry struct {
	line    []byte
	dropped int
}

// New returns a Writer that writes to out.
func New(out io.Writer) *Writer {
	return &Writer{out: out, patience: patience, notice: func(out io.Writer, dropped int) {
		fmt.Fprintf(out, "log lines that were dropped while the output was stalled: %d\n", dropped)
	}}
}

// SetNotice sets the function that reports dropped lines, in their place in the output.
func (w *Writer) SetNotice(notice func(out io.Writer, dropped int)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notice = notice
}

// Write never fails, because a log's errors have nowhere to go.
func (w *Writer) Write(line []byte) (int, error) {
	if drained := w.add(line); drained != nil && !isClosedWithin(drained, w.patience) {
		w.mu.Lock()
		w.isStalled = len(w.queue) > 0
		w.mu.Unlock()
	}
	return len(line), nil
}

// add queues or drops a line. It returns what the caller should wait for, or nil.
func (w *Writer) add(line []byte) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isStalled && w.bytes+len(line) > capacity {
		w.queue[len(w.queue)-1].dropped++
		return nil
	}
	if len(w.queue) == 0 {
		w.drained = make(chan struct{})
		go w.drain(w.drained)
	}
	w.queue, w.bytes = append(w.queue, entry{line: bytes.Clone(line)}), w.bytes+len(line)
	if w.isStalled {
		return nil
	}
	return w.drained
}

// drain writes until the queue is empty.
func (w *Writer) drain(drained chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queue) > 0 {
		first, notice := w.queue[0], w.notice
		w.mu.Unlock()
		if first.line != nil {
			_, _ = w.out.Write(first.line)
		} else if first.dropped > 0 {
			notice(w.out, first.dropped)
		}
		w.mu.Lock()
		// The entry stays until it is empty, because more lines may have been dropped meanwhile.
		head := &w.queue[0]
		if first.line != nil {
			w.bytes, head.line = w.bytes-len(first.line), nil
		} else {
			head.dropped -= first.dropped
		}
		if head.dropped == 0 {
			w.queue = w.queue[1:]
		}
	}
	w.queue, w.isStalled = nil, false
	close(drained)
}

// Flush waits until all lines have been written, or until the limit has passed. It reports whether they have.
func (w *Writer) Flush(limit time.Duration) bool {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	return drained == nil || isClosedWithin(drained, limit)
}

func isClosedWithin(c <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-c:
		return true
	case <-timer.C:
		return false
	}
}
