package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// waiting holds messages from peers with a newer osdmap, until the osdmap here is as new (protocol 3.3). Later messages of the same
// session wait, too.
type waiting struct {
	list     []held         // in order of arrival
	bytes    int            // size of these messages in memory, roughly
	sessions map[uint64]int // number of these messages by session
}

// held is a waiting message.
type held struct {
	core.Received
	since time.Duration // when it arrived
}

const (
	maxWaiting      = 64 << 20         // bytes
	maxWaitingCount = 20_000           // messages
	maxHeld         = 30 * time.Second // for messages without a timeout of their own
)

// mustWait reports whether a message has to wait for a newer osdmap, or for an earlier message of its session.
func (c *Core) mustWait(m *core.Received) bool {
	return m.Epoch > c.epoch() || c.waiting.sessions[m.Session] > 0
}

// hold keeps a message until the osdmap is new enough. If too many messages wait already, it refuses this one, and the sender repeats it.
func (c *Core) hold(m core.Received) { c.holdSince(held{m, c.now.Mono}) }

func (c *Core) holdSince(m held) {
	w := &c.waiting
	size := len(m.Bulk) + 512
	share := 1
	if m.From.Entity.Kind() == wire.Client { // a client can claim any epoch: its messages must not keep those of OSDs out
		share = 2
	}
	if w.bytes+size > maxWaiting/share || len(w.list) >= maxWaitingCount/share {
		c.fail(m.Request, wire.Busy.Errorf("osd.%d is waiting for osdmap %d", int32(c.cfg.ID), m.Epoch))
		return
	}
	w.list = append(w.list, m)
	w.bytes += size
	if w.sessions == nil {
		w.sessions = map[uint64]int{}
	}
	w.sessions[m.Session]++
}

// admit delivers the messages that do not have to wait any more.
func (c *Core) admit() {
	w := &c.waiting
	if len(w.list) == 0 {
		return
	}
	list := w.list
	*w = waiting{}
	for _, m := range list {
		if c.mustWait(&m.Received) {
			c.holdSince(m)
		} else if err := c.checkSender(&m.Received); err != nil { // its ticket may have been withdrawn meanwhile
			c.refuse(&m.Received, err)
		} else {
			c.deliver(m.Received)
		}
	}
}

// unhold drops the waiting messages of a session that has ended.
func (c *Core) unhold(session uint64) {
	w := &c.waiting
	if w.sessions[session] == 0 {
		return
	}
	list := w.list
	*w = waiting{}
	for _, m := range list {
		if m.Session == session {
			c.drop(m.Request)
		} else {
			c.holdSince(m)
		}
	}
}

// expire ends operations that have waited longer than their timeout. They have not begun, and the error wire.Expired says so. But the first send of a
// resent write may have been carried out elsewhere, unless it waits here, too. In that case both end together. Otherwise the resent write gets the
// error wire.Interrupted, which leaves that open.
func (c *Core) expire() {
	if !slices.ContainsFunc(c.waiting.list, c.expired) {
		return
	}
	list := c.waiting.list
	c.waiting = waiting{}
	first := map[wire.Asker]bool{} // operations whose first send has waited too long
	for _, m := range list {
		if c.expired(m) && !m.isResend() {
			first[m.asker()] = true
		}
	}
	for _, m := range list {
		switch {
		case !c.expired(m) && !first[m.asker()]:
			c.holdSince(m)
		case m.From.Entity.Kind() != wire.Client:
			c.drop(m.Request)
		case first[m.asker()]:
			c.fail(m.Request, wire.Expired.Errorf("osd.%d is still waiting for osdmap %d", int32(c.cfg.ID), m.Epoch))
		default:
			c.fail(m.Request, wire.Interrupted.Errorf("osd.%d is still waiting for osdmap %d", int32(c.cfg.ID), m.Epoch))
		}
	}
}

// asker identifies the operation. All sends of it have the same asker.
func (m *held) asker() wire.Asker { return wire.Asker{GID: m.From.GID, Request: m.ID} }

// isResend reports whether the message is a write that was sent before.
func (m *held) isResend() bool {
	w, ok := m.Body.(*wire.Write)
	return ok && w.Resend
}

// expired reports whether a message has waited longer than its timeout.
func (c *Core) expired(m held) bool {
	patience := wire.Millis(maxHeld / time.Millisecond)
	switch b := m.Body.(type) {
	case *wire.Write:
		patience = cmp.Or(b.Timeout, patience)
	case *wire.Read:
		patience = cmp.Or(b.Timeout, patience)
	}
	return c.now.Mono-m.since > patience.Duration()
}

// unholdAll drops all waiting messages. They were sent to a run that was marked down, or that stops.
func (c *Core) unholdAll() {
	list := c.waiting.list
	c.waiting = waiting{}
	for _, m := range list {
		c.drop(m.Request)
	}
}
