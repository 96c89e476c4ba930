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
	switch {
	case m.budget == nil: // a hint, which belongs to no session
		return nil
	case n <= freeCharge:
		m.budget.used.Add(int64(n))
		m.chargedTo, m.charged = m.budget, n
		return nil
	}
	// A small message with a large decoded body must not use up the part that is reserved for small messages.
	in := &m.session.in
	b := in.m.budget.partFor(in.class, in.peer.Entity.Kind(), m.counted+n)
	if m.tryCharge(b, n) {
		return nil
	}
	return in.awaitCharge(m, b, n)
}

func (m *Message) tryCharge(b *budget, n int) bool {
	if !b.take(n) {
		if !b.overdrawn.CompareAndSwap(false, true) {
			return false
		}
		b.used.Add(int64(n))
		m.overdraws = true
	}
	m.chargedTo, m.charged = b, n
	return true
}

// awaitCharge polls instead of joining the budget's line, whose first reader may be waiting for the memory that m
// holds.
func (in *receiver) awaitCharge(m *Message, b *budget, n int) error {
	in.uncork(false) // the messages before m must be processed, or they would never free their memory
	defer func() {
		in.writer.cork()
		in.delivered = true
	}()
	retry := time.NewTicker(chargeRetry)
	defer retry.Stop()
	for !m.tryCharge(b, n) {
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
	m.budget.release(m.counted)
	if b := m.chargedTo; b != nil {
		b.release(m.charged)
		if m.overdraws {
			b.overdrawn.Store(false)
		}
		m.chargedTo, m.charged, m.overdraws = nil, 0, false
	}
}
