package objecter

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// answered handles the outcome of a call.
func (o *Objecter) answered(ev core.Answered) {
	if then := o.asks[ev.Token.N]; then != nil {
		delete(o.asks, ev.Token.N)
		then(ev)
		return
	}
	c := o.calls[ev.Token.N]
	if c == nil {
		panic(fmt.Sprintf("objecter: a reply to call %v, which is not in flight", ev.Token))
	}
	delete(o.calls, ev.Token.N)
	if c.op == nil {
		o.mapsAnswered(c, ev)
		return
	}
	if !c.op.kind.forMons() {
		o.learnEpochFrom(c.to, ev.Epoch)
	}
	if ev.Err == nil {
		o.heardFrom(c.to.Peer)
	}
	op := c.op
	o.noteVersion(op, ev.Body)
	o.noteSnap(ev.Body)
	if op.ended {
		return // the operation has already completed, and noteVersion has recorded the reply's PG version
	}
	op.calledPeers = slices.DeleteFunc(op.calledPeers, func(p core.Peer) bool { return p == c.to.Peer })
	op.repliedSend = c.sent
	o.settle(op, c, ev)
	if !op.ended && len(op.calledPeers) == 0 {
		o.release(op)
	}
}

// noteVersion records the PG version that a reply carries, if it is the newest version seen from that PG.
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

// noteSnap makes later operations wait for the osdmap of the newest snapshot that an OSD has reported, and carry that
// epoch. This ensures that a snapshot that contains a write also contains every write that this client had seen before
// it (protocol 25.7).
func (o *Objecter) noteSnap(body any) {
	switch body := body.(type) {
	case *wire.WriteReply:
		o.madeEpoch = max(o.madeEpoch, body.Snap)
	case *wire.ReadReply:
		o.madeEpoch = max(o.madeEpoch, body.Snap)
	case *wire.ListReply:
		o.madeEpoch = max(o.madeEpoch, body.Snap)
	}
}

// settle completes the operation or prepares its next attempt, depending on the reply.
func (o *Objecter) settle(op *op, c *call, ev core.Answered) {
	failed, rejected := errors.AsType[*wire.Error](ev.Err)
	switch {
	case op.kind == queryMon:
		o.finish(op, Done{Body: ev.Body, Bulk: ev.Bulk, Err: ev.Err})
		return
	case c.isFence:
		o.fenceAnswered(op, c, ev)
		return
	case ev.Err == nil:
		if failed = op.stepError(ev.Body); failed == nil {
			if op.openSends > 1 && op.mayBeUnlogged(ev.Body) { // it may also be logged, so this attempt stays open
				o.finishUnlogged(op, c, Done{Body: ev.Body, Took: ev.Took})
				return
			}
			if reply, ok := ev.Body.(*wire.CommandReply); ok && op.kind == monCommand {
				o.madeEpoch = max(o.madeEpoch, reply.Epoch)
				o.maps.preferMon(o, c.to.Entity)
			}
			if page, ok := ev.Body.(*wire.ListReply); ok && op.byPosition {
				ev.Body = continued(*page, op.body.(*wire.List).From, c.span)
			}
			o.finish(op, Done{Body: ev.Body, Bulk: ev.Bulk, Took: ev.Took})
			return
		}
	case op.shard != 0: // the caller falls back to the primary, which can decode the shard from others
		o.finish(op, Done{Err: ev.Err})
		return
	case op.isLaterPage() && paged.IsGone(ev.Err): // no retry can succeed, so the caller must start again
		o.finish(op, Done{Err: failed})
		return
	case !rejected:
		o.unanswered(op, c, ev.Err)
		return
	}
	op.lastError, op.lastErrorBy = failed, op.sentTo.Entity
	op.loggedOut = failed.Code == wire.LogInAgain
	outcome := failed.Code.Outcome()
	forgottenWrite := failed.Code == wire.Forgotten && op.kind == write
	if failed.Code == wire.Expired || forgottenWrite {
		outcome = wire.Retry // retry, because an earlier attempt may have succeeded despite this error
	}
	op.wasForgotten = op.wasForgotten || forgottenWrite
	switch {
	case failed.Code == wire.Expired && op.haveAllExpired(c, failed):
		op.openSends = 0
		if o.isStretched(op) { // it starts over, and the replies to its other attempts must not match the next one
			o.lastID++
			op.id = o.lastID
		}
	case outcome != wire.Ambiguous:
		op.openSends--
	}
	switch {
	case failed.Code == wire.WrongCluster && op.kind.forMons():
		o.askMaps() // the map requests find out whether this monitor is a stray or the cluster is gone
		o.retry(op, failed, ev)
	case outcome == wire.Definite && (c.n == op.lastCall || op.kind == read || op.kind == list):
		o.refused(op, c, ev.Body, failed)
	case forgottenWrite && !c.isResend: // there is no other attempt to wait for
		o.refusedUnknown(op, failed)
	case forgottenWrite && op.openSends > len(op.calledPeers):
		// An earlier attempt of this write will never get a reply. The client needs a reply to every attempt to tell
		// whether the write was executed, so the outcome is unknown (protocol 9.3).
		o.finish(op, Done{Err: fmt.Errorf("%w: %w", ErrUnknown, failed)})
	case failed.Code == wire.Expired && op.openSends == 0 && !o.isStretched(op):
		o.giveUp(op, ErrTimeout)
	case failed.Code == wire.Internal:
		o.refusedUnknown(op, failed)
	default:
		o.retry(op, failed, ev)
	}
}

// isLaterPage reports whether the operation fetches the rest of a command's reply.
func (op *op) isLaterPage() bool {
	cmd, ok := op.body.(*wire.Command)
	return ok && paged.IsLater(cmd)
}

// continued converts a page of a PG listing into a page of a pool listing. If the page is the last one in its PG's hash
// range, the cursor is advanced to the start of the next PG (protocol 13.5). The OSD's cursor takes precedence,
// because a map from stale monitors may be missing a split although its epoch is higher.
func continued(page wire.ListReply, from wire.Cursor, span store.Span) *wire.ListReply {
	switch _, end := span.Bounds(); {
	case page.More:
	case page.Next != wire.Cursor{}:
		page.More = true
		if (store.Key{Hash: page.Next.Hash}).Compare(store.Key{Hash: from.Hash}) <= 0 { // the request went to an earlier PG
			page.Next = from
		}
	case end.Pool == span.PG.Pool:
		page.More, page.Next = true, wire.Cursor{Hash: end.Hash}
	}
	return &page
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

// limitText returns an error suffix that names the limit a step exceeded, or "" if the error has another cause.
func (op *op) limitText(i int, code wire.Code) string {
	if code != wire.TooLarge || i >= len(op.steps) {
		return ""
	}
	if limit := limitOf(op.steps[i].Op); limit != "" {
		return ": " + limit
	}
	return ""
}

// stepText names a step by its number and operation.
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

// refused handles a rejection that would be definite for a single attempt. If another attempt may have been executed,
// the operation fails with ErrUnknown, unless the rejection rules that out.
func (o *Objecter) refused(op *op, c *call, body any, failed *wire.Error) {
	d := Done{Body: body, Err: failed}
	switch {
	case !op.mayTakeEffect(), failed.Final:
		o.finish(op, d)
	case op.kind == write && failed.Code == wire.NoPool: // whatever it did is gone with the pool
		o.finish(op, d)
	case op.kind == write && isFailedCondition(failed.Code): // the OSD has first checked for a duplicate
		o.finishUnlogged(op, c, d)
	default:
		o.refusedUnknown(op, failed)
	}
}

func isFailedCondition(code wire.Code) bool {
	return code == wire.NotFound || code == wire.Exists || code == wire.Mismatch
}

// refusedUnknown completes a rejected operation whose earlier attempt may have been executed.
func (o *Objecter) refusedUnknown(op *op, failed *wire.Error) {
	switch {
	case !op.kind.changes():
		o.finish(op, Done{Err: failed})
	case isFailedCondition(failed.Code): // not wrapped, because callers take these codes to mean that nothing changed
		o.finish(op, Done{Err: fmt.Errorf("%w: %v", ErrUnknown, failed)})
	default:
		o.finish(op, Done{Err: fmt.Errorf("%w: %w", ErrUnknown, failed)})
	}
}

// retry handles retryable errors.
func (o *Objecter) retry(op *op, failed *wire.Error, ev core.Answered) {
	switch {
	case op.kind.forMons():
		if op.openSends == 0 {
			o.lastID++
			// Use a new request id, because the monitors would treat the old id as a duplicate and repeat their reply.
			op.id = o.lastID
		}
		if failed.Code == wire.Busy && o.maps.doubt != "" { // the other monitors would say the same, or are lost
			o.emit(Waiting{Token: op.token, Why: failed.Text})
		} else {
			o.chooseMon(op)
		}
		o.pause(op)
	case ev.Epoch > o.epoch():
		op.needEpoch = max(op.needEpoch, ev.Epoch)
		o.sendNow(op)
	default:
		o.pause(op)
	}
}

// unanswered handles calls that ended without a reply.
func (o *Objecter) unanswered(op *op, c *call, err error) {
	op.late.noteUnanswered(c.to.Peer, err)
	if core.NotSent(err) {
		op.openSends--
	} else {
		op.loggedOut = false // the request was sent, so the client must have obtained a new ticket
	}
	if errors.Is(err, core.ErrTooLarge) {
		if op.kind == write {
			err = fmt.Errorf("%w: %w", wire.TooLarge.Errorf("a request is limited to 16 MiB of data and names"), err)
		}
		if op.mayTakeEffect() {
			err = fmt.Errorf("%w: %w", ErrUnknown, err)
		}
		o.finish(op, Done{Err: err})
		return
	}
	o.retryUnanswered(op, err)
}

// retryUnanswered prepares the next attempt after a call that ended without a reply.
func (o *Objecter) retryUnanswered(op *op, err error) {
	if op.kind.forMons() {
		o.chooseMon(op)
	}
	if errors.Is(err, core.ErrTimeout) {
		o.sendNow(op) // no backoff: the timeout has already delayed the retry
		return
	}
	if !op.kind.forMons() {
		o.askMapsAfterFailure()
	}
	o.pause(op)
}

// chooseMon picks another monitor for a command. If the leader has changed since the last attempt, it picks the new
// leader. Otherwise it picks the next monitor in the list, because the monitor that was tried last may no longer be the
// leader.
func (o *Objecter) chooseMon(op *op) {
	if op.sentTo.Entity.String() == o.maps.leader && o.now.Mono-o.maps.hintedAt > oldHint {
		o.maps.leader = "" // forget the stale hint, so that later commands do not also try this monitor first
	}
	if o.maps.leader != op.leaderThen && o.maps.leader != "" {
		op.mon, op.leaderThen = o.maps.commandMon(o), o.maps.leader
		return
	}
	op.mon = (op.mon + 1) % len(o.cfg.Mons)
}

// oldHint is the age beyond which a leader hint is considered stale, because the monitor that it names may have failed
// since. Monitors repeat their hints every second.
const oldHint = 1500 * time.Millisecond
