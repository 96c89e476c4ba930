package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/wire"
)

// waiting holds messages from peers with a newer osdmap until the local osdmap has caught up (protocol 3.3). Later
// messages on the same session wait behind them.
type waiting struct {
	*env
	list     []held         // waiting messages, in arrival order
	bytes    int            // approximate memory used by the waiting messages
	sessions map[uint64]int // number of waiting messages per session
}

// held is a waiting message.
type held struct {
	core.Received
	since time.Duration // arrival time
	// Its client has since sent an older epoch. Either this one came from stale monitors and may never be reached, or
	// the client's threads overtook each other. In both cases the client should retry with the map that it has now.
	isOrphaned bool
}

const (
	maxWaiting      = 64 << 20         // maximum total bytes of waiting messages
	maxWaitingCount = 20_000           // maximum number of waiting messages
	maxHeld         = 30 * time.Second // maximum wait for messages that have no timeout of their own
)

// mustWait reports whether a message has to wait for a newer osdmap, or for an earlier message of its session.
func (w *waiting) mustWait(m *core.Received) bool {
	if part := largePartIn(m); part != nil && part.Interval <= w.epoch() {
		return false
	}
	return m.Epoch > w.epoch() || w.sessions[m.Session] > 0
}

// largePartIn returns the head of a message that carries much data for recovery, and nil for any other message. Such a
// message needs only the osdmap in which its interval started, and works in any order (protocol 2.2). A few backfills
// would fill the queue in less time than a disk takes to store an osdmap, and the rest of their data would be lost.
func largePartIn(m *core.Received) *wire.PGHead {
	if len(m.Bulk) < sched.Large {
		return nil
	}
	switch b := m.Body.(type) {
	case *wire.PGPush:
		return b.Head()
	case *wire.PGBundle:
		return b.Head()
	}
	return nil
}

// hold queues a message until the osdmap is new enough. If the queue is full it rejects the message, and the sender
// retries.
func (w *waiting) hold(m core.Received) {
	if m.From.Entity.Kind() == wire.Client && m.Epoch != 0 && m.Epoch <= w.epoch() {
		for i := range w.list {
			if h := &w.list[i]; h.Session == m.Session && h.Epoch > w.epoch() {
				h.isOrphaned = true
			}
		}
	}
	w.holdSince(held{Received: m, since: w.now.Mono})
}

func (w *waiting) holdSince(m held) {
	size := len(m.Bulk) + max(m.BodySize, 512)
	share := 1
	// Clients may fill only half of the queue. Otherwise a client could crowd out messages from OSDs by claiming to
	// have a future epoch.
	if m.From.Entity.Kind() == wire.Client {
		share = 2
	}
	if w.bytes+size > maxWaiting/share || len(w.list) >= maxWaitingCount/share {
		w.rejectBusy(m)
		return
	}
	w.list = append(w.list, m)
	w.bytes += size
	if w.sessions == nil {
		w.sessions = map[uint64]int{}
	}
	w.sessions[m.Session]++
}

// rejectBusy tells the sender of a message to retry it.
func (w *waiting) rejectBusy(m held) {
	w.fail(m.Request, wire.Busy.Errorf("osd.%d is waiting for osdmap %d", int32(w.cfg.ID), m.Epoch))
}

// takeAll removes and returns all messages.
func (w *waiting) takeAll() []held {
	list := w.list
	w.list, w.bytes, w.sessions = nil, 0, nil
	return list
}

// release calls deliver for the messages that no longer have to wait, in order.
func (w *waiting) release(deliver func(core.Received)) {
	for _, m := range w.takeAll() {
		if w.mustWait(&m.Received) {
			w.holdSince(m)
		} else {
			deliver(m.Received)
		}
	}
}

// dropSession drops the waiting messages of a closed session.
func (w *waiting) dropSession(session uint64) {
	if w.sessions[session] == 0 {
		return
	}
	for _, m := range w.takeAll() {
		if m.Session == session {
			w.drop(m.Request)
		} else {
			w.holdSince(m)
		}
	}
}

// expire fails operations that have waited longer than their timeout. They fail with wire.Expired, which tells the
// client that they never started. A resent write fails with wire.Interrupted (outcome unknown) instead, because its
// first attempt may have been executed elsewhere. The exception is a resend whose first attempt also expires in this
// queue: both then fail with wire.Expired. Orphaned operations fail with wire.Busy, so that the client retries them.
// expire passes the messages that only waited behind the failed ones to deliver.
func (w *waiting) expire(deliver func(core.Received)) {
	if !slices.ContainsFunc(w.list, func(m held) bool { return m.isOrphaned || w.expired(m) }) {
		return
	}
	list := w.takeAll()
	first := map[wire.Asker]bool{} // operations whose first attempt has expired here
	attempts := map[wire.Asker]uint32{}
	for _, m := range list {
		attempts[m.asker()]++
		if w.expired(m) && !m.isResend() {
			first[m.asker()] = true
		}
	}
	for _, m := range list {
		isDue := w.expired(m) || first[m.asker()]
		switch {
		case !isDue && m.isOrphaned:
			w.rejectBusy(m)
		case !isDue:
			w.holdSince(m)
		case m.From.Entity.Kind() != wire.Client:
			w.drop(m.Request)
		case first[m.asker()]:
			err := wire.Expired.Errorf("osd.%d is still waiting for osdmap %d", int32(w.cfg.ID), m.Epoch)
			err.Attempts = attempts[m.asker()]
			w.fail(m.Request, err)
		default:
			w.fail(m.Request, wire.Interrupted.Errorf("osd.%d is still waiting for osdmap %d", int32(w.cfg.ID), m.Epoch))
		}
	}
	w.release(deliver)
}

// asker returns the identity of the message's operation, which is the same for every attempt.
func (m *held) asker() wire.Asker { return wire.Asker{GID: m.From.GID, Request: m.ID} }

// isResend reports whether the message is a write that was sent before.
func (m *held) isResend() bool {
	w, ok := m.Body.(*wire.Write)
	return ok && w.Resend
}

// expired reports whether a message has waited longer than its timeout.
func (w *waiting) expired(m held) bool {
	patience := wire.Millis(maxHeld / time.Millisecond)
	switch b := m.Body.(type) {
	case *wire.Write:
		patience = cmp.Or(b.Timeout, patience)
	case *wire.Read:
		patience = cmp.Or(b.Timeout, patience)
	}
	return w.now.Mono-m.since > patience.Duration()
}

// dropAll drops all waiting messages. They were sent to an incarnation that was marked down or is stopping.
func (w *waiting) dropAll() {
	for _, m := range w.takeAll() {
		w.drop(m.Request)
	}
}
