package messenger

import (
	"time"

	"zeph/pkg/wire"
)

// maxInline is the largest number of outstanding calls for which the sending goroutine writes to the socket itself.
// With more calls, it is faster to leave the writing to the session's flusher goroutine, which combines several
// messages into one system call.
const maxInline = 2

// isQuiet reports whether the session has so few outstanding calls that the sender should do the write itself.
func (s *Session) isQuiet() bool {
	return s.pending.len() <= maxInline && s.in.unanswered.Load() <= maxInline
}

// unlockAndWrite releases mu, which must be held, then starts writing the ready batch and runs the pending callbacks.
// If inline is set, the calling goroutine writes as much as it can without blocking.
func (s *Session) unlockAndWrite(inline bool) {
	due := s.callbacks
	s.callbacks = nil
	b := s.startWriting(inline)
	s.mu.Unlock()
	if b != nil {
		s.write(b, false)
	}
	for _, f := range due {
		f()
	}
}

// unlockAndCall releases mu, which must be held, and runs the callbacks. Nothing is written.
func (s *Session) unlockAndCall() {
	due := s.callbacks
	s.callbacks = nil
	s.mu.Unlock()
	for _, f := range due {
		f()
	}
}

// startWriting decides which goroutine writes the ready batch. It returns the batch if the caller should write it. It
// returns nil if there is nothing to write, if another goroutine is already writing, or if the flusher goroutine takes
// over. The caller must hold mu.
func (s *Session) startWriting(inline bool) *batch {
	if s.writing || s.state != open || s.ready.empty() || s.corked && !s.ready.isWorthSending() {
		return nil
	}
	s.writing = true
	if (inline || s.corked) && s.ready.isSealed() {
		return s.takeReady()
	}
	s.token <- nil // never blocks: only the token's holder sends on this channel
	return nil
}

// takeReady returns the ready batch and replaces it with an empty one. The caller must hold mu and the write token.
func (s *Session) takeReady() *batch {
	b := s.ready
	s.ready, s.spare = s.spare, nil
	if s.ready == nil {
		s.ready = new(batch)
	}
	s.item++
	return b
}

// write writes a batch. If wait is set, it continues with everything that becomes ready in the meantime. The caller
// must hold the write token. The token is released when nothing is left to write, or passed to the flusher if a write
// would block.
func (s *Session) write(b *batch, wait bool) {
	for b != nil {
		b.sealNext()
		n, err := b.writeTo(s.conn, wait)
		b.advance(n)
		settled := b.deductWritten(n)
		if err != nil {
			s.end(err)
		}
		if err != nil || b.empty() {
			b.release(s.m.cfg.Poison)
		}
		b = s.afterWrite(b, n, settled, wait)
	}
}

// afterWrite updates the counters after a write of n bytes. The settled argument is the number of bytes to deduct from
// the session's queued total. It returns the next batch to write, or nil if the write token was released.
func (s *Session) afterWrite(b *batch, n, settled int, wait bool) *batch {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.written += uint64(n)
	switch {
	case s.state == ended && b.empty():
		return nil
	case s.state == ended: // the next write attempt will fail and release the batch
		return b
	}
	s.addQueued(-settled)
	switch {
	case !b.empty() && wait:
		return b
	case !b.empty():
		s.token <- b
		return nil
	}
	s.spare = b
	switch {
	case s.ready.empty():
		s.writing = false
		s.item++
		if s.drained != nil {
			close(s.drained)
			s.drained = nil
		}
		return nil
	case wait:
		return s.takeReady()
	}
	s.token <- nil // several goroutines are sending: let the flusher write for all of them
	return nil
}

// awaitDrained waits until another goroutine has written the ready batch. It gives up after Limits.Linger, in case the
// peer is not reading.
func (s *Session) awaitDrained() {
	s.mu.Lock()
	if s.state != open || !s.writing {
		s.mu.Unlock()
		return
	}
	if s.drained == nil {
		s.drained = make(chan struct{})
	}
	drained := s.drained
	s.mu.Unlock()
	timer := time.NewTimer(s.m.limits.Linger)
	defer timer.Stop()
	select {
	case <-drained:
	case <-s.ctx.Done():
	case <-timer.C:
	}
}

// runFlusher writes whatever other goroutines cannot write without blocking. It runs until the session closes.
func (s *Session) runFlusher() {
	for {
		select {
		case b := <-s.token:
			if b = s.acceptToken(b); b != nil {
				s.write(b, true)
			}
		case <-s.ctx.Done():
			select {
			case b := <-s.token:
				s.acceptToken(b)
			default:
			}
			return
		}
	}
}

// acceptToken runs when the flusher goroutine receives the write token. It returns the batch that was passed with the
// token, or the ready batch if none was passed. It returns nil if the session has closed.
func (s *Session) acceptToken(b *batch) *batch {
	s.mu.Lock()
	hasEnded := s.state == ended
	if b == nil && !hasEnded {
		b = s.takeReady()
	}
	s.mu.Unlock()
	if hasEnded && b != nil {
		b.release(s.m.cfg.Poison)
		return nil
	}
	return b
}

// cork defers writes until uncork is called. The reading goroutine calls it before handling received messages, so that
// their replies go out in a single write.
func (s *Session) cork() {
	s.mu.Lock()
	s.corked, s.in.receivedAt = true, time.Now()
	s.mu.Unlock()
}

func (s *Session) uncork(idle bool) {
	s.mu.Lock()
	s.corked, s.received = false, s.in.arrivals
	s.unlockAndWrite(true)
	if s.in.delivered && s.class == wire.Data && s.m.cfg.AfterBurst != nil {
		s.m.cfg.AfterBurst(idle)
	}
	s.in.delivered = false
}
