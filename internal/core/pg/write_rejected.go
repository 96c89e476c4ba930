package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Operations do not wait for an object that recovery has set aside (10.12), because they would use up the OSD's queue.
// They fail, except for a removal, which needs no copy of the object.

// failRejected fails an operation that needs such an object, which is its own or one of its clones.
func (qu *queue) failRejected(op *operation, k store.Key) outcome {
	code := wire.Damaged
	if _, executed := qu.own.resultOf(op.asker); op.write != nil && (executed || op.write.Resend) {
		code = wire.Forgotten
	}
	return qu.failOp(op, qu.rejectionOf(k, code))
}

func (qu *queue) rejectionOf(k store.Key, code wire.Code) *wire.Error {
	return code.Errorf("object %v: %s; see zeph health detail", k, qu.recovery.whyRejected(k))
}

// isRejectedHere reports whether an object has been set aside, and the primary is missing it.
func (qu *queue) isRejectedHere(k store.Key) bool {
	return qu.own.missing.has(k) && qu.recovery.whyRejected(k) != ""
}

// isRejectedAnywhere reports whether an object has been set aside, and the primary or a member is missing it.
func (qu *queue) isRejectedAnywhere(k store.Key) bool {
	return qu.recovery.whyRejected(k) != "" && (qu.own.missing.has(k) || qu.group.isMissingOnMember(k))
}

// awaitRecovery makes an operation wait until more members have its object, unless that object has been set aside.
func (qu *queue) awaitRecovery(op *operation) outcome {
	if qu.recovery.whyRejected(op.key) != "" {
		return qu.failRejected(op, op.key)
	}
	qu.recovery.demand(op.key)
	return waiting
}

// startRejected starts an operation on an object that the primary itself has rejected, and therefore cannot read.
func (qu *queue) startRejected(o *object, op *operation) outcome {
	if op.write == nil || !isBareRemoval(op.write.Steps) || op.asRead {
		return qu.failRejected(op, o.key)
	}
	o.proj, o.known = projected{exists: true, version: qu.own.missing.need[o.key].Need}, true
	out := qu.writer.startWrite(o, op)
	o.known = out == started
	return out
}

// isBareRemoval reports whether steps remove an object whatever its state. The removal of a corrupt object (8.6) does
// not qualify: clients send it after any read that fails as Damaged, but a rejected object has intact replicas.
func isBareRemoval(steps []wire.Step) bool { return len(steps) == 1 && deletes(steps) }

// removesRejected reports whether a write removes an object that has been set aside.
func (ws *writer) removesRejected(op *operation) bool {
	return deletes(op.write.Steps) && ws.recovery.whyRejected(op.key) != ""
}

// dropRejected is the step of startWrite that stops the recovery of a rejected object which the write removes. The
// write must then be ordered right away.
func (ws *writer) dropRejected(w *write) outcome {
	if !ws.queue.isRejectedAnywhere(w.key) {
		return undecided
	}
	if _, clones := ws.cloneFor(w.obj); clones { // the clone would be rejected too
		return ws.queue.failRejected(w.op, w.key)
	}
	if !ws.recovery.abandon(w.key) {
		return waiting
	}
	return undecided
}

// A member applies writes in order, so one that it rejects as malformed would block the PG. The primary therefore
// resends the write without its steps. The member then logs it and records its object as missing, and recovery pushes
// the object (7.14).

// rejectedWrite is the oldest write that a member has rejected and not yet acknowledged.
type rejectedWrite struct {
	version wire.PGVersion
	key     store.Key
	why     string
}

// holdsBack reports whether the write with version v must not be sent before the rejected one is acknowledged. Until
// then, the member might apply it to the outdated object. r may be nil.
func (r *rejectedWrite) holdsBack(v wire.PGVersion) bool { return r != nil && v.Compare(r.version) > 0 }

// noteRejected records that a member has rejected a write.
func (ws *writer) noteRejected(q *peer, w *write, why error) {
	v := w.sub.Version
	isCovered := q.rejectedWrite != nil && v.Compare(q.rejectedWrite.version) >= 0
	if v.Compare(q.acked) <= 0 || isCovered {
		return
	}
	q.rejectedWrite = &rejectedWrite{v, w.key, why.Error()}
	ws.host.logWarn("pg replica rejects a write", "copy", q.id, "object", w.key.String(), "error", why.Error())
}

// maySkipSteps reports whether a member has rejected a write whose object can be recovered from the other members.
func (ws *writer) maySkipSteps(q *peer, w *write) bool {
	if q.rejectedWrite == nil || q.rejectedWrite.version != w.sub.Version || !w.durableHere {
		return false
	}
	sources := ws.group.membersWhere(func(other *peer) bool {
		return !other.target && other.acked.Compare(w.sub.Version) >= 0 && !slices.Contains(w.missingOn, other.id)
	})
	return 1+len(sources) >= int(ws.pool.K)
}

// skipSteps returns the steps that make a member only log a write, and notes that it will be missing the object.
func (ws *writer) skipSteps(q *peer, w *write) []wire.Step {
	if deletes(w.sub.Steps) {
		return []wire.Step{{Op: wire.StepRemove}}
	}
	if !slices.Contains(w.logOnlyAt, q.id) && !slices.Contains(w.missingOn, q.id) {
		w.missingOn = append(w.missingOn, q.id)
		q.missing.raise(w.key, w.sub.Version)
	}
	return nil
}

// passRejected sends the writes that were held back, once a member has acknowledged the one that it had rejected.
func (ws *writer) passRejected(q *peer) {
	if r := q.rejectedWrite; r != nil && r.version.Compare(q.acked) <= 0 {
		q.rejectedWrite = nil
		ws.sendWrites(q)
	}
}
