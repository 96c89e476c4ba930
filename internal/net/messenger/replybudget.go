package messenger

import (
	"sync/atomic"

	"zeph/pkg/wire"
)

// ReplyBudget limits the memory that a daemon's messages to clients hold until they are written, whatever their type or
// class. A daemon's messengers may share one. Sections count only as far as they are copied into memory.
//
// Beyond the limit, a client may have only a small backlog, so that clients that read keep getting small replies. A
// reply that does not fit is replaced with wire.Busy if it is Refusable. Other replies are sent until twice the limit
// is in use, and after that a client that would exceed its backlog is disconnected.
type ReplyBudget struct {
	limit int64
	held  atomic.Int64
	freed chan struct{}
}

// The bytes that one client may have queued, including a new reply.
const (
	// SmallBacklog applies once a ReplyBudget is full. It covers a slice of an encrypted file.
	SmallBacklog = wire.SliceSize + 64*kib
	// leastBacklog applies at twice the limit. It covers an attribute or omap value of any size.
	leastBacklog = 72 * kib
)

var errNoRoom = wire.Busy.Errorf("the daemon's memory for replies is full of data that clients have not read yet")

// NewReplyBudget returns a budget with a limit in bytes.
func NewReplyBudget(limit int64) *ReplyBudget {
	return &ReplyBudget{limit: limit, freed: make(chan struct{}, 1)}
}

// Limit returns the limit in bytes.
func (b *ReplyBudget) Limit() int64 { return b.limit }

// Held returns the number of bytes in use.
func (b *ReplyBudget) Held() int64 { return b.held.Load() }

// IsExhausted reports whether so much is in use that even replies that are not Refusable may not fit.
func (b *ReplyBudget) IsExhausted() bool { return b.Held() >= 2*b.limit }

// Freed returns a channel that is signaled whenever memory has been freed. It is for a single receiver.
func (b *ReplyBudget) Freed() <-chan struct{} { return b.freed }

func (b *ReplyBudget) add(n int64) {
	b.held.Add(n)
	if n < 0 {
		select {
		case b.freed <- struct{}{}:
		default:
		}
	}
}

// check returns errNoRoom or errOverflow if a client may not have this many bytes queued.
func (b *ReplyBudget) check(backlog int64, isRefusable bool) error {
	switch {
	case backlog <= leastBacklog, b.Held() < b.limit:
		return nil
	case isRefusable && (backlog > SmallBacklog || b.IsExhausted()):
		return errNoRoom
	case b.IsExhausted() && backlog > 2*leastBacklog: // the margin is for the wire.Busy replies
		return errOverflow
	}
	return nil
}

// Unsent returns the bytes that the session holds of Config.Replies. It is 0 unless the peer is a client.
func (s *Session) Unsent() int64 { return s.writer.held.Load() }

// replyBudget returns the budget for the session's messages, or nil if there is none.
func (s *sessionBase) replyBudget() *ReplyBudget {
	if s.dialled || s.peer.Entity.Kind() != wire.Client {
		return nil
	}
	return s.m.cfg.Replies
}

// countHeld updates the session's share of the ReplyBudget. mu is held.
func (w *writer) countHeld() {
	w.inFiles = min(w.inFiles, w.queued)
	if b := w.replyBudget(); b != nil {
		held := int64(w.queued - w.inFiles)
		b.add(held - w.held.Swap(held))
	}
}

// bytesInFiles returns how many of a message's bytes need no memory while they are queued.
func (o *outbox) bytesInFiles(w *outgoing) int {
	n := sectionBytes(w.sections)
	if o.channel != nil {
		return max(0, n-wire.SliceSize)
	}
	return n
}

// checkReplyBudget returns an error if a message to a client does not fit. mu is held.
func (o *outbox) checkReplyBudget(w *outgoing) error {
	b := o.replyBudget()
	if b == nil {
		return nil
	}
	err := b.check(o.writer.held.Load()+int64(w.size()-o.bytesInFiles(w)), w.isRefusable)
	if err == errOverflow {
		o.endLocked(err)
		return ErrQueueFull
	}
	return err
}
