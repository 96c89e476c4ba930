package objecter

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// answered handles the end of a call.
func (o *Objecter) answered(ev core.Answered) {
	if then := o.asks[ev.Token.N]; then != nil {
		delete(o.asks, ev.Token.N)
		then(ev)
		return
	}
	c := o.calls[ev.Token.N]
	if c == nil {
		panic(fmt.Sprintf("objecter: an answer to call %v, which is not under way", ev.Token))
	}
	delete(o.calls, ev.Token.N)
	if c.op == nil {
		o.mapsAnswered(c, ev)
		return
	}
	if !c.op.kind.forMons() {
		o.learnEpochFrom(c.to, ev.Epoch)
	}
	op := c.op
	o.noteVersion(op, ev.Body)
	if op.ended {
		return // the caller got Done before this answer, of which only the version is still useful
	}
	op.calledPeers = slices.DeleteFunc(op.calledPeers, func(p core.Peer) bool { return p == c.to.Peer })
	o.settle(op, c, ev)
	if !op.ended && len(op.calledPeers) == 0 {
		o.release(op)
	}
}

// noteVersion notes the PG's version in an answer, if it is the newest so far.
func (o *Objecter) noteVersion(op *op, body any) {
	var v wire.PGVersion
	switch body := body.(type) {
	case *wire.WriteReply:
		v = body.Version
	case *wire.ReadReply:
		v = body.Version
	default:
		return
	}
	if v.Compare(o.newestVersions[op.pg]) > 0 {
		o.newestVersions[op.pg] = v
	}
}

// settle ends the operation, or prepares its next send, as the answer requires.
func (o *Objecter) settle(op *op, c *call, ev core.Answered) {
	var failed *wire.Error
	switch {
	case ev.Err == nil:
		if failed = op.stepError(ev.Body); failed == nil {
			if reply, ok := ev.Body.(*wire.CommandReply); ok && op.kind == monCommand {
				o.madeEpoch = max(o.madeEpoch, reply.Epoch)
				o.maps.preferMon(o, c.to.Entity)
			}
			o.finish(op, Done{Body: ev.Body, Bulk: ev.Bulk, Took: ev.Took})
			return
		}
	case errors.As(ev.Err, &failed):
	default:
		o.unanswered(op, ev.Err)
		return
	}
	op.lastError, op.lastErrorBy = failed, op.sentTo.Entity
	op.loggedOut = failed.Code == wire.LogInAgain
	outcome := failed.Code.Outcome()
	if failed.Code == wire.Expired || failed.Code == wire.Forgotten && op.kind == write {
		outcome = wire.Retry // this only holds for this send, not for earlier ones
	}
	if outcome != wire.Ambiguous {
		op.openSends--
	}
	if failed.Code == wire.Expired && op.kind == write && c.n == op.lastCall && op.onlyPeer == c.to.Peer {
		op.openSends = 0 // "expired" also ends all earlier sends that the OSD has received: none was executed
	}
	switch {
	case outcome == wire.Definite && (c.n == op.lastCall || op.kind == read || op.kind == list):
		o.refused(op, ev.Body, failed)
	case failed.Code == wire.Forgotten && op.kind == write && op.openSends > len(op.calledPeers):
		// An earlier send will never get a reply. Otherwise the replies tell whether one was executed (protocol 9.3).
		o.finish(op, Done{Err: fmt.Errorf("%w: %w", ErrUnknown, failed)})
	case failed.Code == wire.Expired && op.openSends == 0:
		o.giveUp(op, ErrTimeout)
	case failed.Code == wire.Internal:
		o.refusedUnknown(op, failed)
	default:
		o.retry(op, failed, ev)
	}
}

// stepError returns the error of the step that failed, or nil if none did.
func (op *op) stepError(body any) *wire.Error {
	var results []wire.Result
	switch body := body.(type) {
	case *wire.WriteReply:
		results = body.Results
	case *wire.ReadReply:
		results = body.Results
	}
	for i, r := range results {
		if r.Code != 0 {
			return r.Code.Errorf("%s", op.stepText(i)+op.limitText(i, r.Code))
		}
	}
	return nil
}

// limitText returns the end of an error text: the limit that a step exceeded; empty if the error has another reason.
func (op *op) limitText(i int, code wire.Code) string {
	if code != wire.TooLarge || i >= len(op.steps) {
		return ""
	}
	if limit := limitOf(op.steps[i].Op); limit != "" {
		return ": " + limit
	}
	return ""
}

// stepText returns a text that names a step by its number and operation.
func (op *op) stepText(i int) string {
	if i >= len(op.steps) {
		return fmt.Sprintf("step %d", i)
	}
	s := op.steps[i]
	if s.Op.Uses()&wire.UsesName != 0 {
		return fmt.Sprintf("step %d, %v '%s'", i, s.Op, s.Name)
	}
	return fmt.Sprintf("step %d, %v", i, s.Op)
}

// refused ends an operation that was refused. An earlier send that has no answer yet may still have been carried out. That is
// impossible after some errors: the OSD looks for a result of the write before it returns them, or the pool has been removed.
func (o *Objecter) refused(op *op, body any, failed *wire.Error) {
	if op.openSends > 0 && op.kind.changes() {
		switch failed.Code {
		case wire.NotFound, wire.Exists, wire.Mismatch, wire.NoPool:
		default:
			o.refusedUnknown(op, failed)
			return
		}
	}
	o.finish(op, Done{Body: body, Err: failed})
}

// refusedUnknown ends an operation that was refused, but may have been carried out by an earlier send.
func (o *Objecter) refusedUnknown(op *op, failed *wire.Error) {
	if op.kind.changes() {
		o.finish(op, Done{Err: fmt.Errorf("%w: %w", ErrUnknown, failed)})
		return
	}
	o.finish(op, Done{Err: failed})
}

// retry handles answers that ask to try again.
func (o *Objecter) retry(op *op, failed *wire.Error, ev core.Answered) {
	switch {
	case op.kind.forMons():
		if op.openSends == 0 {
			o.lastID++
			op.id = o.lastID // a monitor repeats its answer to an id, so the next send needs another one
		}
		o.chooseMon(op)
		o.pause(op)
	case ev.Epoch > o.epoch():
		op.needEpoch = max(op.needEpoch, ev.Epoch)
		o.sendNow(op)
	default:
		o.pause(op)
	}
}

// unanswered handles calls that ended without an answer.
func (o *Objecter) unanswered(op *op, err error) {
	if core.NotSent(err) {
		op.openSends--
	} else {
		op.loggedOut = false // a new ticket came
	}
	if errors.Is(err, core.ErrTooLarge) {
		o.finish(op, Done{Err: err})
		return
	}
	if op.kind.forMons() {
		o.chooseMon(op)
	}
	if errors.Is(err, core.ErrTimeout) {
		o.sendNow(op) // waiting for the answer was enough delay
		return
	}
	if !op.kind.forMons() {
		o.askMapsAfterFailure()
	}
	o.pause(op)
}

// chooseMon chooses another monitor for a command. If another monitor has become the leader since the last send, it chooses
// that one. Otherwise it takes the next in the list, because the last one may no longer lead.
func (o *Objecter) chooseMon(op *op) {
	if op.sentTo.Entity.String() == o.maps.leader && o.now.Mono-o.maps.hintedAt > oldHint {
		o.maps.leader = "" // so that further commands do not wait for it, either
	}
	if o.maps.leader != op.leaderThen && o.maps.leader != "" {
		op.mon, op.leaderThen = o.maps.commandMon(o), o.maps.leader
		return
	}
	op.mon = (op.mon + 1) % len(o.cfg.Mons)
}

// oldHint is the age from which on a hint may be older than the failure of the monitor that it names. Monitors repeat their
// hints every second.
const oldHint = 1500 * time.Millisecond
