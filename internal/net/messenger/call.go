package messenger

import (
	"context"
	"time"

	"zeph/pkg/wire"
)

// handleAnswer completes the call that the message replies to. If that call has already completed, the reply is
// dropped.
func (s *Session) handleAnswer(m *Message) {
	s.mu.Lock()
	c, ok := s.calls.takeAnswered(m.Request, s.writer.now)
	s.unlockAndResume()
	switch {
	case !ok:
		s.in.lateAnswers.Add(1)
		m.Release()
	case m.Flags&wire.Failed != 0:
		err := m.Err()
		m.Release()
		c.done(nil, err)
	default:
		c.done(m, nil)
	}
}

// expireCalls fails the calls whose deadline has passed.
func (s *Session) expireCalls() {
	now := time.Now()
	s.mu.Lock()
	if s.state == ended {
		s.mu.Unlock()
		return
	}
	s.calls.expiring.Add(1)
	defer s.calls.expiring.Done()
	late := s.calls.takeExpired(now, s.in.item.Load() != 0)
	s.unlockAndResume()
	for _, c := range late {
		c.done(nil, context.DeadlineExceeded)
	}
}

// cancelCall removes an outstanding call. It returns false if the call has already completed.
func (s *Session) cancelCall(id uint64) bool {
	s.mu.Lock()
	_, ok := s.calls.take(id)
	s.unlockAndResume()
	return ok
}

// startCall sends a request: see Link.Go.
func (s *Session) startCall(m *Message, timeout time.Duration, done func(*Message, error)) {
	c := call{done: done, expect: m.Expect, spare: m.Spare, timeout: timeout, patience: m.Patience, elastic: m.Elastic}
	m.Flags &^= wire.Reply | wire.Failed
	if err := s.send(m, &c); err != nil {
		done(nil, err)
	}
}

// waiter receives the result of one Call.
type waiter struct {
	ch   chan struct{}
	m    *Message
	err  error
	done func(*Message, error) // stores m and err, and signals ch
}

func newWaiter() *waiter {
	w := &waiter{ch: make(chan struct{}, 1)}
	w.done = func(m *Message, err error) {
		w.m, w.err = m, err
		w.ch <- struct{}{}
	}
	return w
}

// callAndWait sends a request and waits for its reply: see Link.Call.
func (s *Session) callAndWait(ctx context.Context, m *Message) (*Message, error) {
	if err := ctx.Err(); err != nil {
		m.free()
		return nil, err
	}
	w := s.m.waiters.Get().(*waiter)
	defer s.m.waiters.Put(w)
	m.Flags &^= wire.Reply | wire.Failed
	c := call{done: w.done, expect: m.Expect, spare: m.Spare}
	if err := s.send(m, &c); err != nil {
		return nil, err
	}
	select {
	case <-w.ch:
	case <-ctx.Done():
		if s.cancelCall(c.id) {
			return nil, ctx.Err()
		}
		<-w.ch // too late to cancel: the call has completed, so wait for its done callback
	}
	answer, err := w.m, w.err
	w.m, w.err = nil, nil
	return answer, err
}

// isAwaited reports whether a call is still waiting for the reply to the request with this id.
func (s *Session) isAwaited(request uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, wanted := s.calls.reservationOf(request)
	return wanted
}
