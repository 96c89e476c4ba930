package messenger

import "time"

const (
	// freeCharge is the largest charge, in bytes, that never waits. The session's next message waits instead.
	freeCharge = 4 * kib
	// chargeRetry is how often a reader that waits to charge a message looks for memory again.
	chargeRetry = 2 * time.Millisecond
)

// Charge counts n more bytes against the memory budget until the message is released, for memory that the handler is
// about to allocate, such as the decoded body. It waits until they are free, and fails if the session closes first.
// Only the Handler may call it, on the goroutine that received the message, and at most once.
//
// The readers that wait here already hold their messages, which may fill the budget. So that they cannot deadlock, one
// message at a time may overdraw each part of the budget.
func (m *Message) Charge(n int) error {
	b := m.budget
	switch {
	case b == nil: // a hint, which belongs to no session
		return nil
	case n <= freeCharge:
		b.used.Add(int64(n))
	case !m.tryCharge(n):
		if err := m.session.in.awaitCharge(m, n); err != nil {
			return err
		}
	}
	m.charged = n
	return nil
}

func (m *Message) tryCharge(n int) bool {
	b := m.budget
	if b.take(n) {
		return true
	}
	if m.overdraws = b.overdrawn.CompareAndSwap(false, true); m.overdraws {
		b.used.Add(int64(n))
	}
	return m.overdraws
}

// awaitCharge polls instead of joining the budget's line, whose first reader may be waiting for the memory that m
// holds.
func (in *receiver) awaitCharge(m *Message, n int) error {
	in.uncork(false) // the messages before m must be processed, or they would never free their memory
	defer func() {
		in.writer.cork()
		in.delivered = true
	}()
	retry := time.NewTicker(chargeRetry)
	defer retry.Stop()
	for !m.tryCharge(n) {
		in.sendFull()
		select {
		case <-retry.C:
		case <-in.ctx.Done():
			return in.endedError()
		}
	}
	return nil
}

// refund returns a message's memory to the budget.
func (m *Message) refund() {
	m.budget.release(m.counted + m.charged)
	if m.overdraws {
		m.budget.overdrawn.Store(false)
	}
	m.charged, m.overdraws = 0, false
}
