package world

import (
	"maps"
	"slices"
	"sync"

	"zeph/pkg/core"
	"zeph/pkg/messenger"
	"zeph/pkg/wire"
)

// mailbox holds the events that are waiting for the loop, and keeps received messages until the core has processed
// them. It is safe for concurrent use, and its methods do not block.
type mailbox struct {
	wake chan struct{} // signaled when an event is added; its capacity is 1

	mu   sync.Mutex
	in   core.Inbox
	held map[core.Request]*messenger.Message // received messages that the core has not processed yet
	last core.Request                        // number of the newest message
	mark core.Request                        // value of the field "last" at the previous call to takeStanding
}

// oneWay is the bit that is set in the core.Request number of a one-way message. Such numbers are internal to the
// mailbox and are never passed to the core.
const oneWay core.Request = 1 << 63

func newMailbox() *mailbox {
	return &mailbox{wake: make(chan struct{}, 1), held: make(map[core.Request]*messenger.Message)}
}

// put queues an event.
func (b *mailbox) put(ev core.Event) {
	b.mu.Lock()
	b.in.Put(ev)
	b.mu.Unlock()
	b.wakeLoop()
}

// receive queues r for the core, and holds on to the underlying message m until it is released or replied to.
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
	b.wakeLoop()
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
		if m := b.held[r]; r&oneWay == 0 {
			all = append(all, Request{From: core.Peer{Entity: m.Entity, GID: m.GID}, Type: m.Type, ID: m.Request})
		}
	}
	return all
}

// takeStanding returns, by session, the data-class requests that have been outstanding since before the previous call.
func (b *mailbox) takeStanding() map[*messenger.Session][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(map[*messenger.Session][]uint64)
	for r, m := range b.held {
		// One-way messages are skipped too: their numbers have the top bit set, so they always exceed b.mark.
		if s := m.Session(); r <= b.mark && s != nil && s.Class() == wire.Data {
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
