package messenger

import (
	"context"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// calls holds a session's outstanding requests, guarded by the session's mu. A call completes only once, because only
// the goroutine that removes it from the pending table may complete it.
type calls struct {
	pending  callTable
	lastID   uint64
	timer    *time.Timer
	timerAt  time.Time      // when the timer fires; zero if it is not set
	calledAt time.Time      // when the last call with a deadline started
	rare     bool           // the last two calls with a deadline started more than rareAfter apart
	expiring sync.WaitGroup // counts running invocations of the expire method

	roundTrip time.Duration // moving average of the calls' round-trip time
}

// call is one outstanding request.
type call struct {
	done     func(*Message, error)
	timeout  time.Duration
	patience time.Duration // see Message.Patience
	deadline time.Time     // zero means no deadline
	// Progress reports from the peer can extend the deadline up to this time. If it is zero, the deadline is fixed.
	latestDeadline time.Time
	startedAt      time.Time // zero if this call's round trip is not measured
	cost           int       // credit reserved for the reply, in bytes
	// sent is set once the request has been encoded for sending. From then on, cost counts against the flow control
	// credit.
	sent   bool
	expect int // maximum size of the reply's bulk payload, in bytes
	id     uint64
}

// ownIDBit is set in request ids that the messenger generates, and clear in ids that callers supply.
const ownIDBit = 1 << 63

// The round-trip time is sampled for only one in every timedEvery calls, because reading the clock twice per call would
// be too expensive.
const timedEvery = 16

// register records an outstanding call, and assigns the request an id if it has none. The caller must hold s.mu.
func (s *Session) register(w *outgoing, c *call, at time.Time) error {
	id := w.header.Request
	if id == 0 {
		s.lastID++
		id = s.lastID | ownIDBit
	} else if id&ownIDBit != 0 || s.pending.get(id) != nil {
		return ErrRequestID
	}
	w.header.Request, c.id = id, id
	if s.lastID%timedEvery == 0 {
		c.startedAt = at
	}
	if c.timeout > 0 {
		c.deadline = at.Add(c.timeout)
		s.rare, s.calledAt = at.Sub(s.calledAt) > rareAfter, at
		if c.patience > 0 {
			c.latestDeadline = at.Add(c.patience)
		}
	}
	s.pending.put(c)
	if !c.deadline.IsZero() && (s.timerAt.IsZero() || c.deadline.Before(s.timerAt)) {
		s.setTimer(c.deadline)
	}
	return nil
}

// setTimer schedules expire to run at the given time. The caller must hold s.mu.
func (s *Session) setTimer(at time.Time) {
	s.timerAt = at
	if s.timer == nil {
		s.timer = time.AfterFunc(time.Until(at), s.expire)
	} else {
		s.timer.Reset(time.Until(at))
	}
}

// rareAfter is the gap between calls beyond which a session counts as rarely used.
const rareAfter = 250 * time.Millisecond

// stopTimer stops the deadline timer of a rarely used session once no calls remain, so that it does not needlessly wake
// an idle process. A busy session leaves the timer running, because stopping it after each call would cost more than
// letting it fire occasionally. The caller must hold s.mu.
func (s *Session) stopTimer() {
	if s.rare && !s.timerAt.IsZero() && s.pending.len() == 0 {
		s.timer.Stop()
		s.timerAt = time.Time{}
	}
}

// expire fails the calls whose deadline has passed, and sets the timer for the next deadline. All calls share one
// timer, so in the common case, where the reply arrives well before the deadline, a call needs no timer operation.
func (s *Session) expire() {
	now := time.Now()
	var late []func(*Message, error)
	s.mu.Lock()
	if s.state == ended {
		s.mu.Unlock()
		return
	}
	s.expiring.Add(1)
	defer s.expiring.Done()
	s.timerAt = time.Time{}
	var next time.Time
	// Check for a partly received message. It may be a reply itself, or it may be delaying replies queued behind it.
	arriving := s.in.item.Load() != 0
	for _, id := range s.pending.ids() {
		c := s.pending.get(id)
		if arriving && !c.deadline.After(now) {
			c.extendDeadline(now)
		}
		switch {
		case c.deadline.IsZero():
		case !c.deadline.After(now):
			ended, _ := s.takeCall(id)
			late = append(late, ended.done)
		case next.IsZero() || c.deadline.Before(next):
			next = c.deadline
		}
	}
	if !next.IsZero() {
		s.setTimer(next)
	}
	s.sendPaused()
	s.unlockAndWrite(false)
	for _, done := range late {
		done(nil, context.DeadlineExceeded)
	}
}

// takeCall removes and returns an outstanding call, which the caller must then complete. s.mu must be held.
func (s *Session) takeCall(id uint64) (call, bool) {
	c, ok := s.pending.take(id)
	if ok && c.sent {
		s.expected -= c.cost
	}
	return c, ok
}

// takeAllCalls removes and returns all outstanding calls. The caller must hold s.mu.
func (s *Session) takeAllCalls() []call {
	var all []call
	for _, id := range s.pending.ids() {
		c, _ := s.takeCall(id)
		all = append(all, c)
	}
	if s.timer != nil {
		s.timer.Stop()
	}
	return all
}

// handleAnswer completes the call that the message replies to. If that call has already completed, the reply is
// dropped.
func (s *Session) handleAnswer(m *Message) {
	s.mu.Lock()
	c, ok := s.takeCall(m.Request)
	if ok && !c.startedAt.IsZero() {
		s.addRoundTrip(s.now().Sub(c.startedAt))
	}
	s.stopTimer()
	if !s.paused.empty() {
		s.sendPaused()
	}
	s.unlockAndWrite(false)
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

// addRoundTrip adds a measured round trip to the moving average. As in TCP, the new sample has a weight of one eighth.
// The caller must hold s.mu.
func (s *Session) addRoundTrip(d time.Duration) {
	if s.roundTrip == 0 {
		s.roundTrip = d
	}
	s.roundTrip += (d - s.roundTrip) / 8
}

// cancelCall removes an outstanding call. It returns false if the call has already completed.
func (s *Session) cancelCall(id uint64) bool {
	s.mu.Lock()
	_, ok := s.takeCall(id)
	s.sendPaused()
	s.unlockAndWrite(false)
	return ok
}

// startCall sends a request: see Link.Go.
func (s *Session) startCall(m *Message, timeout time.Duration, done func(*Message, error)) {
	c := call{done: done, expect: m.Expect, timeout: timeout, patience: m.Patience}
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
	c := call{done: w.done, expect: m.Expect}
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
