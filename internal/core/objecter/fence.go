package objecter

import (
	"errors"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// An OSD does not log a write that fails or changes nothing, so it may still execute a later attempt. Such a result is
// therefore final only if it belongs to the newest attempt. All attempts have the same id, however, so once a call has
// timed out, its reply looks like the reply to the next one (protocol 9.7).
//
// The client resolves that doubt with a fence, which is a write without steps under another id. It passes through the
// object's queue behind all earlier attempts, so its reply follows theirs. The reply to the next attempt is then
// unmistakable (protocol 9.8):
//
//	attempt 1 ──▶ timeout ──▶ attempt 2 ──▶ "exists", but to which? ──▶ fence ──▶ attempt 3 ──▶ result

// lateReplies tracks the replies to a write that may arrive after their calls have timed out.
type lateReplies struct {
	overdue   []core.Peer // OSDs that may still reply to such a call
	fenceAt   core.Peer   // the OSD that gets a fence before the next attempt; zero if none does
	fenceID   uint64      // request id of that fence, which its resends keep
	wasFenced bool        // a fence has passed, so the next attempts must not time out again
}

func (l *lateReplies) isOverdue(osd core.Peer) bool { return slices.Contains(l.overdue, osd) }

// noteUnanswered records how a call ended without a reply.
func (l *lateReplies) noteUnanswered(osd core.Peer, err error) {
	switch {
	case errors.Is(err, core.ErrReset): // no reply outlives its session
		l.forget(osd)
	case !core.NotSent(err) && !l.isOverdue(osd):
		l.overdue = append(l.overdue, osd)
	}
}

// forget records that no more late replies can come from an OSD.
func (l *lateReplies) forget(osd core.Peer) {
	l.overdue = slices.DeleteFunc(l.overdue, func(p core.Peer) bool { return p == osd })
	if l.fenceAt == osd {
		l.fenceAt = core.Peer{}
	}
}

// mayBeUnlogged reports whether a successful reply may be for a write that has changed nothing.
func (op *op) mayBeUnlogged(body any) bool {
	reply, ok := body.(*wire.WriteReply)
	return ok && reply.Modified == 0 && !wire.AlwaysChanges(op.steps)
}

// finishUnlogged completes a write whose result the OSD has not logged, unless a later attempt can still be executed.
// In that case, it arranges for a result that is final.
func (o *Objecter) finishUnlogged(op *op, c *call, d Done) {
	isNewestCall := c.n == op.lastCall
	isNewestAttempt := isNewestCall && !op.late.isOverdue(c.to.Peer)
	if isNewestAttempt {
		o.finish(op, d)
		return
	}
	if isNewestCall {
		o.lastID++
		op.late.fenceAt, op.late.fenceID = c.to.Peer, o.lastID
	}
	o.sendNow(op)
}

// sendFence sends a fence in place of a write's next attempt.
func (o *Objecter) sendFence(op *op, r route) {
	op.interval = r.interval
	op.calledPeers = append(op.calledPeers, r.to.Peer)
	class, typ, body := op.message(o, false)
	body.(*wire.Write).Steps = nil
	timeout := min(o.answerTimeout(op), op.deadline-o.now.Mono)
	n := o.call(core.Send{To: r.to, Class: class, Type: typ, Body: body}, op, op.late.fenceID, 0, timeout)
	o.calls[n].isFence = true
}

// fenceAnswered handles the outcome of a fence.
func (o *Objecter) fenceAnswered(op *op, c *call, ev core.Answered) {
	failed, rejected := errors.AsType[*wire.Error](ev.Err)
	switch {
	case ev.Err == nil:
		op.late.forget(c.to.Peer)
		op.late.wasFenced = true
		o.sendNow(op)
	case !rejected:
		op.late.noteUnanswered(c.to.Peer, ev.Err)
		o.retryUnanswered(op, ev.Err)
	case failed.Code.Outcome() == wire.Definite && failed.Code != wire.Expired:
		o.refusedUnknown(op, failed)
	default:
		o.retry(op, failed, ev)
	}
}

// haveAllExpired reports whether a reply "expired" covers every attempt of a write that is still open (protocol 13.2).
// It covers those that the OSD had received, which a late reply has to prove by their number.
func (op *op) haveAllExpired(c *call, expired *wire.Error) bool {
	if op.kind != write || c.n != op.lastCall || op.onlyPeer != c.to.Peer {
		return false
	}
	return !op.late.isOverdue(c.to.Peer) || int(expired.Attempts) >= op.openSends
}
