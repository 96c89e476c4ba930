package realtime

import (
	"maps"
	"slices"
	"sync"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// mailbox holds the events that are waiting for the loop, and keeps received messages until the core has processed
// them. It is safe for concurrent use, and its methods do not block.
type mailbox struct {
	wake chan struct{} // wakes the loop's goroutine; its capacity is 1

	mu   sync.Mutex
	in   core.Inbox
	held map[core.Request]*messenger.Message // received messages that the core has not processed yet
	last core.Request                        // number of the newest message
	mark core.Request                        // value of the field "last" at the previous call to takeStanding

	claimed bool // a goroutine holds the loop, and checks for new events when it releases the loop
	wanted  bool // the loop's own goroutine woke up while a borrower held the loop
}

// oneWay is the bit that is set in the core.Request number of a one-way message. Such numbers are internal to the
// mailbox and are never passed to the core.
const oneWay core.Request = 1 << 63

// newMailbox returns a mailbox whose loop is claimed, so that nobody borrows the loop before it has started.
func newMailbox() *mailbox {
	return &mailbox{wake: make(chan struct{}, 1), held: make(map[core.Request]*messenger.Message), claimed: true}
}

// put queues an event, and makes sure that it will be handled.
func (b *mailbox) put(ev core.Event) {
	b.add(ev)
	b.wakeIfIdle()
}

// add queues an event. The caller must later call wakeIfIdle or try to claim the loop.
func (b *mailbox) add(ev core.Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.in.Put(ev)
}

// receive queues r like add, and holds on to the underlying message m until it is released or replied to.
func (b *mailbox) receive(r core.Received, m *messenger.Message) {
	b.mu.Lock()
	b.last++
	asks := m.Request != 0
	r.Request = b.last
	if !asks {
		r.Request |= oneWay
	}
	b.held[r.Request] = m
	b.in.Put(r)
	b.mu.Unlock()
}

// claim gives the caller exclusive use of the loop, or returns false if another goroutine holds it. own is true if the
// caller is the loop's own goroutine; if its claim fails, it is woken again when the loop is released.
func (b *mailbox) claim(own bool) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.claimed {
		b.wanted = b.wanted || own
		return false
	}
	b.claimed = true
	return true
}

// release ends a claim. It wakes the loop's own goroutine if wake is set, or if there is work for it.
func (b *mailbox) release(wake bool) {
	b.mu.Lock()
	wake = wake || b.wanted || b.in.Len() > 0
	b.claimed, b.wanted = false, false
	b.mu.Unlock()
	if wake {
		b.wakeLoop()
	}
}

// wakeIfIdle wakes the loop's own goroutine if events are waiting and no goroutine holds the loop.
func (b *mailbox) wakeIfIdle() {
	b.mu.Lock()
	wake := !b.claimed && b.in.Len() > 0
	b.mu.Unlock()
	if wake {
		b.wakeLoop()
	}
}

func (b *mailbox) wakeLoop() {
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// take appends the next batch of events to dst.
func (b *mailbox) take(dst []core.Event) []core.Event {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.in.Take(dst)
}

// takeMessage removes and returns the message that a request arrived in. It returns nil if there is
// none.
func (b *mailbox) takeMessage(r core.Request) *messenger.Message {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.held[r]
	delete(b.held, r)
	return m
}

// sessionOf returns the session that a request arrived on, or nil if the request has been completed.
func (b *mailbox) sessionOf(r core.Request) *messenger.Session {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := b.held[r]; m != nil {
		return m.Session()
	}
	return nil
}

// stats returns the number of queued events and the number of requests that the core has not completed.
func (b *mailbox) stats() (waiting, requests int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for r := range b.held {
		if r&oneWay == 0 {
			requests++
		}
	}
	return b.in.Len(), requests
}

// open returns the requests that the core has not completed, in arrival order.
func (b *mailbox) open() []Request {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []Request
	for _, r := range slices.Sorted(maps.Keys(b.held)) {
		if r&oneWay == 0 {
			m := b.held[r]
			all = append(all, Request{From: core.Peer{Entity: m.Entity, GID: m.GID}, Type: m.Type, ID: m.Request})
		}
	}
	return all
}

// takeStanding returns, by session, the data and bulk requests that were already outstanding at the previous call.
func (b *mailbox) takeStanding() map[*messenger.Session][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(map[*messenger.Session][]uint64)
	for r, m := range b.held {
		// One-way messages are skipped too: their numbers have the top bit set, so they always exceed b.mark.
		if s := m.Session(); r <= b.mark && s != nil && (s.Class() == wire.Data || s.Class() == wire.Bulk) {
			all[s] = append(all[s], m.Request)
		}
	}
	b.mark = b.last
	return all
}

// empty releases all messages that the mailbox still holds.
func (b *mailbox) empty() {
	b.mu.Lock()
	held := b.held
	b.held = make(map[core.Request]*messenger.Message)
	b.mu.Unlock()
	for _, m := range held {
		m.Release()
	}
}
