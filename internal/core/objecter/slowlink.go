package objecter

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// On a slow link, an operation waits behind the client's own data. The client then keeps less in flight (window.go),
// and restarts the timeouts that it has chosen itself. Nothing changes until the runtime reports a core.Backlog.

const (
	// Progress at an OSD may belong to other operations, so it extends one only so far, and only so many attempts.
	maxStretch        = 10 * time.Minute
	maxStretchedSends = 3
)

// stretch is the part of an operation that adapts to a slow link.
type stretch struct {
	isElastic  bool          // the operation has the default timeout; see Config.Elastic
	limit      time.Duration // the latest time to which the deadline may move
	admittedAt time.Duration // when the operation was last charged to the budget
	ahead      int           // bytes in flight at that time, including its own
	slowedAt   time.Duration // when its OSD last had a backlog; 0 if never
	osd        wire.Entity   // where the operation was last routed
	isInWindow bool          // the operation is charged to the window
}

// movesData reports whether operations of this kind can be large, or wait behind large ones.
func (k kind) movesData() bool { return k == write || k == read || k == list }

// isLarge reports whether an operation may be subject to the window.
func (op *op) isLarge() bool { return op.kind.movesData() && op.cost() >= smallOp }

// newStretch returns the stretch of an operation whose event has the given timeout.
func (o *Objecter) newStretch(op *op, timeout time.Duration) stretch {
	s := stretch{isElastic: o.cfg.Elastic && timeout == 0 && op.kind.movesData()}
	switch {
	case s.isElastic:
		s.limit = o.now.Mono + maxStretch
	case op.isReferred:
		s.limit = o.now.Mono + timeout/2 // leave time to ask the primary
	}
	return s
}

// backlogged extends the deadlines of the operations that may be waiting for a slow link.
func (o *Objecter) backlogged(ev core.Backlog) {
	if ev.Class != wire.Data {
		return
	}
	now := o.now.Mono
	o.paths.backlogAt = now
	for op := o.ops.first; op != nil; op = op.next {
		isAffected := len(op.calledPeers) > 0 && op.sentTo.Peer == ev.Peer && op.sends <= maxStretchedSends
		if isAffected {
			op.stretch.slowedAt = now
			o.noteSlow(op)
		}
		if op.queued && op.stretch.isElastic {
			op.stretch.limit = now + maxStretch
		}
		switch {
		case op.isReferred && (isAffected || op.queued):
			o.extend(op, now+o.cfg.Silence)
		case op.isReferred: // its connection may not have got its share of the link yet
			o.extend(op, op.stretch.admittedAt+core.BacklogLasts)
		case isAffected || op.queued:
			o.extend(op, now+o.cfg.Timeout)
		}
	}
}

// extend moves an operation's deadline toward the given time, as far as it may.
func (o *Objecter) extend(op *op, to time.Duration) {
	op.deadline = max(op.deadline, min(to, op.stretch.limit))
	o.wakes.set(op)
}

// timeLeft returns how long an attempt may be useful, if the deadline is extended.
func (o *Objecter) timeLeft(op *op) time.Duration {
	if op.stretch.isElastic && op.isReferred {
		return op.stretch.limit - o.now.Mono
	}
	return op.deadline - o.now.Mono
}

// isStretched reports whether a slow link has just extended the deadline beyond the one that the OSD was told.
func (o *Objecter) isStretched(op *op) bool {
	s := &op.stretch
	return s.isElastic && s.slowedAt != 0 && o.now.Mono-s.slowedAt < core.BacklogLasts
}
