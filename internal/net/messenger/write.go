package messenger

import (
	"sync/atomic"
	"time"
)

// writer is the part of a session that writes encoded frames to the connection. Frames accumulate in the ready batch,
// and the goroutine that holds the write token writes the whole batch together.
type writer struct {
	*sessionBase

	ready     *batch
	spare     *batch
	queued    int          // total bytes of messages that are paused, ready or being written
	uncounted int          // change in queued that has not yet been applied to Messenger.queued
	inFiles   int          // lower bound on the queued bytes that need no memory: see bytesInFiles
	held      atomic.Int64 // the other queued bytes, if they count against Config.Replies
	callbacks []func()     // functions to call after mu is released: see afterUnlock

	writing      bool          // a goroutine has the write token
	drained      chan struct{} // closed when nothing is left to write; nil if no goroutine is waiting for that
	token        chan *batch   // passes the write token to the flusher, possibly with a partly written batch
	item         uint64        // sequence number of the batch being written
	written      uint64        // bytes written so far
	encoded      uint64        // bytes of all frames so far, written or not
	acknowledged uint64        // the highest result of delivered

	corked   bool      // defer writing: the reading goroutine will flush after handling its current input
	corkedAt time.Time // when that input arrived

	timed timedBatch
	speed atomic.Uint32 // the speed at which the peer takes large batches
}

func newWriter(base *sessionBase) writer {
	return writer{sessionBase: base, ready: new(batch), spare: new(batch), token: make(chan *batch, 1)}
}

// afterUnlock schedules f to run once unlockAndWrite or unlockAndCall has released mu. The caller must hold mu.
func (w *writer) afterUnlock(f func()) { w.callbacks = append(w.callbacks, f) }

// isWorthSending reports whether the ready batch should be written without waiting for more. The caller must hold mu.
func (w *writer) isWorthSending() bool { return w.ready.isWorthSending() }

// unlockAndWrite releases mu, which must be held, then starts writing the ready batch and runs the pending callbacks.
// If inline is set, the calling goroutine writes as much as it can without blocking.
func (w *writer) unlockAndWrite(inline bool) {
	due := w.callbacks
	w.callbacks = nil
	b := w.startWriting(inline)
	w.mu.Unlock()
	if b != nil {
		w.write(b, false)
	}
	for _, f := range due {
		f()
	}
}

// unlockAndCall releases mu, which must be held, and runs the callbacks. Nothing is written.
func (w *writer) unlockAndCall() {
	due := w.callbacks
	w.callbacks = nil
	w.mu.Unlock()
	for _, f := range due {
		f()
	}
}

// startWriting decides which goroutine writes the ready batch. It returns the batch if the caller should write it. It
// returns nil if there is nothing to write, if another goroutine is already writing, or if the flusher goroutine takes
// over. The caller must hold mu.
func (w *writer) startWriting(inline bool) *batch {
	if w.writing || w.state != open || w.ready.empty() || (w.corked && !w.ready.isWorthSending()) {
		return nil
	}
	w.writing = true
	if (inline || w.corked) && w.ready.isSealed() {
		return w.takeReady()
	}
	w.token <- nil // never blocks: only the token's holder sends on this channel
	return nil
}

// takeReady returns the ready batch and replaces it with an empty one. The caller must hold mu and the write token.
func (w *writer) takeReady() *batch {
	b := w.ready
	w.ready, w.spare = w.spare, nil
	if w.ready == nil {
		w.ready = new(batch)
	}
	w.startTiming(b.bytes)
	w.item++
	return b
}

// write writes a batch. If wait is set, it continues with everything that becomes ready in the meantime. The caller
// must hold the write token. The token is released when nothing is left to write, or passed to the flusher if a write
// would block.
func (w *writer) write(b *batch, wait bool) {
	for b != nil {
		b.sealNext()
		n, err := b.writeTo(w.conn, wait)
		b.advance(n)
		settled := b.deductWritten(n)
		if err != nil {
			w.end(err)
		}
		if err != nil || b.empty() {
			b.release(w.m.cfg.Poison)
		}
		next, hasEnded := w.afterWrite(b, n, settled, wait)
		if hasEnded && !b.empty() {
			b.release(w.m.cfg.Poison)
		}
		b = next
	}
}

// afterWrite updates the counters after a write of n bytes. The settled argument is the number of bytes to deduct from
// the session's queued total. It returns the next batch to write, or nil if the write token was released or the
// session has closed.
func (w *writer) afterWrite(b *batch, n, settled int, wait bool) (next *batch, hasEnded bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written += uint64(n)
	if w.state == ended {
		return nil, true
	}
	w.inFiles -= min(w.inFiles, settled)
	w.addQueued(-settled)
	w.noteSpeed(b.empty())
	switch {
	case !b.empty() && wait:
		return b, false
	case !b.empty():
		w.token <- b
		return nil, false
	}
	w.spare = b
	switch {
	case w.ready.empty():
		w.writing = false
		w.item++
		if w.drained != nil {
			close(w.drained)
			w.drained = nil
		}
		return nil, false
	case wait:
		return w.takeReady(), false
	}
	w.token <- nil // several goroutines are sending: let the flusher write for all of them
	return nil, false
}

// awaitDrained waits until another goroutine has written the ready batch. It gives up after Limits.Linger, in case the
// peer is not reading.
func (w *writer) awaitDrained() {
	w.mu.Lock()
	if w.state != open || !w.writing {
		w.mu.Unlock()
		return
	}
	if w.drained == nil {
		w.drained = make(chan struct{})
	}
	drained := w.drained
	w.mu.Unlock()
	timer := time.NewTimer(w.m.limits.Linger)
	defer timer.Stop()
	select {
	case <-drained:
	case <-w.ctx.Done():
	case <-timer.C:
	}
}

// runFlusher writes whatever other goroutines cannot write without blocking. It runs until the session closes.
func (w *writer) runFlusher() {
	for {
		select {
		case b := <-w.token:
			if b = w.acceptToken(b); b != nil {
				w.write(b, true)
			}
		case <-w.ctx.Done():
			select {
			case b := <-w.token:
				w.acceptToken(b)
			default:
			}
			return
		}
	}
}

// acceptToken runs when the flusher goroutine receives the write token. It returns the batch that was passed with the
// token, or the ready batch if none was passed. It returns nil if the session has closed.
func (w *writer) acceptToken(b *batch) *batch {
	w.mu.Lock()
	hasEnded := w.state == ended
	if b == nil && !hasEnded {
		b = w.takeReady()
	}
	w.mu.Unlock()
	if hasEnded && b != nil {
		b.release(w.m.cfg.Poison)
		return nil
	}
	return b
}

// addQueued adjusts the session's queued byte count by n, which may be negative. To keep this cheap, the per-class
// total is updated only in coarse steps and when the queue empties. mu is held.
func (w *writer) addQueued(n int) {
	w.queued += n
	w.countHeld()
	w.uncounted += n
	if w.uncounted >= countStep || w.uncounted <= -countStep || w.queued == 0 {
		w.m.queued[w.class].Add(int64(w.uncounted))
		w.uncounted = 0
	}
}

const countStep = 16 * kib

// now returns the current time. While the reading goroutine is handling a burst of messages, it returns the burst's
// arrival time instead, because reading the clock for each message would account for a tenth of the per-message cost.
// mu is held.
func (w *writer) now() time.Time {
	if w.corked {
		return w.corkedAt
	}
	return time.Now()
}

// maxUrgent is the maximum total size in bytes of the urgent frames (see queueUrgent) in a batch. Exceeding it means
// that the peer has stopped reading while still triggering such frames, for example by sending PINGs.
const maxUrgent = 64 * kib

// queueUrgent adds a frame that the messenger itself sends, such as a Credit or a PONG. The frame is sent ahead of
// messages that are waiting for credit. mu is held.
func (w *writer) queueUrgent(frame []byte) {
	w.ready.urgent += len(frame)
	w.encoded += uint64(len(frame))
	if w.ready.urgent > maxUrgent {
		w.endLocked(errStalled)
	}
	w.ready.commit(append(w.ready.reserve(len(frame)), frame...))
}

// queuedBytes returns the number of bytes waiting to be written.
func (w *writer) queuedBytes() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.queued
}

// cork defers writes until unlockAndUncork is called. The reading goroutine calls it before handling received messages,
// so that their replies go out in a single write.
func (w *writer) cork() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.corked, w.corkedAt = true, time.Now()
}

// unlockAndUncork releases mu, which must be held, and writes what cork has deferred.
func (w *writer) unlockAndUncork() {
	w.corked = false
	w.unlockAndWrite(true)
}

// progress returns the progress of the batch that is being written, if any. The caller must hold mu.
func (w *writer) progress() progress {
	if !w.writing {
		return progress{}
	}
	return progress{w.item, w.delivered()}
}

// drop drops the ready batch, and returns the function that releases its memory. The caller must hold mu.
func (w *writer) drop() (free func()) {
	b := w.ready
	w.ready = new(batch)
	w.addQueued(-w.queued)
	return func() { b.release(w.m.cfg.Poison) }
}
