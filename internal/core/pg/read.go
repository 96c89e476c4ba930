package pg

import (
	"errors"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// startRead starts a read if the object can be locked and the lease is held. The lease check is reliable because the
// clock was read after the current batch of events was dequeued (8.1, 16.2). Without a lease, the read waits instead of
// failing.
func (qu *queue) startRead(o *object, op *operation) outcome {
	if o.writers > 0 || !qu.lease.isHeld() {
		return waiting
	}
	o.readers++
	k, steps, bulk, verifies := o.key, op.read.Steps, op.bulk, op.read.Verifies
	do := func(r store.Reader) any { return readSteps(r, k, steps, bulk, verifies) }
	minDirect := uint64(qu.settings.MinDirect)
	if op.read.Direct && mayBeDirect(steps, minDirect) {
		if holders := qu.backend.holders(k); holders != nil {
			do = func(r store.Reader) any { return readExceptShards(r, k, steps, bulk, holders, minDirect) }
		}
	}
	op.traced.waited(qu.now)
	qu.host.measure(op.traced)
	qu.backend.readObject(k, o.storeRead(op, do), func(res any) {
		a, ok := res.(*readResult)
		o.readers--
		qu.host.hasRead(op.traced)
		if ok && a.err == nil {
			a.err = qu.group.checkAgainstLog(k, a.reply.Version)
		}
		switch {
		case isSkipped(res):
			qu.endOp(op, nil, nil, qu.host.noRoomForReply())
		case ok && a.err == nil:
			qu.endRead(op, a)
		case !ok || qu.handleReadError(k, a.err):
			o.retry(op) // after the repair
		default:
			qu.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", k, a.err))
		}
		qu.run(o)
	})
	return started
}

// storeRead returns the read of the data for an operation's reply. It holds the object's lock.
func (o *object) storeRead(op *operation, do func(store.Reader) any) core.Read {
	read := core.Read{Do: do, Client: true}
	if len(op.requests) > 0 {
		read.For, read.MaySkip, read.IsPage = op.requests[0], true, readsPage(op.read.Steps)
		read.Locked, o.needsHurry = &op.key, true
	}
	return read
}

// hurryReads keeps the reads of an object from waiting for their clients, because a write is waiting for them (8.1).
func (qu *queue) hurryReads(o *object) {
	if o.readers > 0 && o.needsHurry {
		o.needsHurry = false
		qu.host.emit(core.Hurry{Locked: o.key})
	}
}

// fewValues is the number of attribute lists and omap values, of up to 64 KiB each, that still make a small reply.
const fewValues = 4

// readsPage reports whether a read may return many attributes or omap values; see core.Read.IsPage.
func readsPage(steps []wire.Step) bool {
	values := 0
	for i := range steps {
		switch op := steps[i].Op; {
		case op == wire.StepListOmap, op == wire.StepScanOmap:
			return true
		case op != wire.StepRead && op.Uses()&wire.GetsBulk != 0:
			values++
		}
	}
	return values > fewValues
}

func isSkipped(result any) bool {
	_, ok := result.(core.Skipped)
	return ok
}

// noRoomForReply returns the reply to a request whose read was skipped.
func (h *host) noRoomForReply() *wire.Error {
	return wire.Busy.Errorf("%v has too many replies that clients have not read yet", h.cfg.OSD)
}

// endRead replies to a read that has succeeded.
func (qu *queue) endRead(op *operation, a *readResult) {
	qu.counts.readOps++
	qu.counts.readBytes += uint64(len(a.bulk)) + a.located
	a.reply.Times = op.traced.result(qu.now)
	a.reply.Corrupt = qu.isUnreadable(op.key)
	op.sections = a.sections
	qu.endOp(op, &a.reply, a.bulk, nil)
}

// replyAsRead replies to a write that fails or changes nothing. The reply reveals the object's state without creating
// a log entry, so it needs the object's lock and the lease, just as a read does (8.2, H8). If the object changed while
// the write was waiting for the lock, the write may have to be executed after all.
func (qu *queue) replyAsRead(o *object, op *operation) outcome {
	if o.writers > 0 || !qu.lease.isHeld() {
		return waiting
	}
	if !o.known {
		qu.load(o)
		return waiting
	}
	_, changes, _, results := o.proj.plan(op.write.Steps, op.bulk)
	if results == nil && len(changes) > 0 {
		return mustWrite
	}
	reply := &wire.WriteReply{Version: o.proj.version, Results: results, Times: op.traced.result(qu.now)}
	qu.cfg.Unlogged.add(op.asker, reply)
	qu.endOp(op, reply, nil, nil)
	return finished
}

// handleReadError starts repairing a corrupt object from another replica, as if the object were missing (8.3). It
// reports whether the operation should wait for the repair, or for the end of the object's rollback (25.12).
func (qu *queue) handleReadError(k store.Key, err error) bool {
	if qu.restorer.resume(k, err) {
		return true
	}
	var corruption *store.CorruptError
	if !errors.As(err, &corruption) {
		qu.host.logWarn("pg cannot read an object", "object", k.String(), "err", err)
		return false
	}
	qu.counts.corrupt++
	qu.host.logWarn("pg found a corrupt object", "object", k.String(), "err", err)
	if corruption.Part == store.PartObject && !qu.recovery.isCorruptEverywhere(k) {
		qu.group.markUnsure(nil)
	}
	if qu.recovery.repairOwn(k) {
		return true
	}
	if corruption.Part != store.PartObject && qu.recovery.repairLater(k) {
		return true
	}
	if qu.iv.Size == 1 {
		part := corruption.Part
		qu.writer.scrub.noteUnreadable(k, lostFinding{deep: part != store.PartObject, onlyData: part == store.PartData})
	}
	return false
}
