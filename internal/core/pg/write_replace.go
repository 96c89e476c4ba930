package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// replacer serves the operations on an object that is corrupt everywhere (8.10). Once the object is lost for certain,
// a write that does not depend on its data succeeds. So does a read of what the primary still has intact.
type replacer struct{ *writer }

// start starts the operation at the head of such an object's queue.
func (rp replacer) start(o *object, op *operation) outcome {
	qu, salvager := rp.queue, rp.recovery.salvager()
	if _, executed := rp.own.resultOf(op.asker); executed && op.write != nil {
		if rp.own.missing.has(o.key) || rp.group.isMissingOnMember(o.key) || rp.recovery.isUnfound(o.key) {
			return qu.failOp(op, wire.Forgotten.Errorf("object %v: all replicas are corrupt", o.key))
		}
		return rp.checkResend(&write{op: op})
	}
	if op.write != nil && !mayIgnoreData(op.write.Steps) {
		return rp.reject(op, ", so it must be emptied or removed before a partial write or a large put")
	}
	switch isLost, unasked := salvager.proveLost(o.key); {
	case len(unasked) > 0:
		return rp.reject(op, ", but "+namesOf(unasked)+" may have it intact: start these OSDs, or mark them lost")
	case salvager.needsOperator(o.key):
		return rp.reject(op, ", but an OSD has another version; to use it: zeph pg unfound revert "+rp.cfg.PG.String())
	case !isLost:
		op.remains = nil // another replica may have more
		salvager.search(o.key)
		return waiting
	}
	// A write that is waiting for the object to be pushed ends only with the object's removal.
	isStuck := slices.ContainsFunc(rp.inFlight, func(w *write) bool {
		return w.key == o.key && !w.durableOnActing && len(w.missingOn) > 0
	})
	switch {
	case isStuck && (op.write == nil || !isBareRemoval(op.write.Steps)):
		return rp.reject(op, ", and an unfinished write allows only its removal")
	case o.loading || o.readers > 0 || (o.writers > 0 && !isStuck):
		return waiting
	case !rp.hasRemains(op):
		return rp.collect(o, op)
	case op.read != nil:
		return rp.read(o, op)
	}
	return rp.replace(o, op)
}

// collect sets op.remains, and retries the object's queue.
func (rp replacer) collect(o *object, op *operation) outcome {
	if o.loading {
		return waiting
	}
	o.loading = true
	rp.recovery.salvager().collect(o.key, op.write != nil && keepsOmap(op.write.Steps), func(left *remains) {
		o.loading, op.remains = false, left
		if left != nil { // otherwise the next tick tries again
			rp.queue.run(o)
		}
	})
	return waiting
}

// hasRemains reports whether an operation's remains have been collected, and are still current.
func (rp replacer) hasRemains(op *operation) bool {
	return op.remains != nil && slices.Equal(op.remains.seen, rp.own.versionsOf(op.remains.keys))
}

// reject fails an operation. detail continues the error's sentence.
func (rp replacer) reject(op *operation, detail string) outcome {
	code := wire.Damaged
	if op.write != nil && op.write.Resend { // an earlier attempt may have been executed
		code = wire.Forgotten
	}
	return rp.queue.failOp(op, code.Errorf("object %v: all replicas are corrupt%s", op.key, detail))
}

// mayIgnoreData reports whether a write might succeed without the current data of its object.
func mayIgnoreData(steps []wire.Step) bool {
	return !comparesContent(steps) && (replacesData(steps) || slices.ContainsFunc(steps, usesSnapshot))
}

// readsContent reports whether a step of a read needs more than the object's record.
func readsContent(s wire.Step) bool {
	return s.Op.Uses()&wire.GetsBulk != 0 && s.Op != wire.StepGetXattr && s.Op != wire.StepListXattrs
}

// replacesData reports whether steps discard all of an object's data before they change any of it.
func replacesData(steps []wire.Step) bool {
	for _, s := range steps {
		switch s.Op {
		case wire.StepRemove, wire.StepWriteFull:
			return true
		case wire.StepTruncate:
			return s.Offset == 0
		case wire.StepWrite, wire.StepAppend, wire.StepZero:
			return false
		}
	}
	return false
}

func isRemoval(s wire.Step) bool { return s.Op == wire.StepRemove }

// keepsOmap reports whether any of an object's omap entries may outlast the steps.
func keepsOmap(steps []wire.Step) bool {
	return !slices.ContainsFunc(steps, func(s wire.Step) bool { return isRemoval(s) || s.Op == wire.StepClearOmap })
}

// read serves a read of the intact parts, or of a snapshot that is older than the corrupt version.
func (rp replacer) read(o *object, op *operation) outcome {
	qu, left, snap := rp.queue, op.remains, op.read.Snap
	switch {
	case snap != 0 && left.isLocal && !serves(o.key, store.Version(left.version), snap):
		op.remains = nil // in case the read has to be repeated because the record has become corrupt
		return qu.startSnapRead(o, op)
	case snap != 0 || left.record.corrupt:
		return rp.reject(op, "")
	case rp.mayBeUndone(o.key):
		return rp.reject(op, unsettledRemains)
	case !qu.lease.isHeld():
		return waiting
	case slices.ContainsFunc(op.read.Steps, readsContent):
		return rp.readContent(o, op)
	}
	info := store.Info{Size: left.record.size, Version: store.Version(left.version), Modified: left.record.modified}
	qu.endRead(op, readSteps(&pulledCopy{info: info, attrs: left.record.attrs}, o.key, op.read.Steps, op.bulk, false))
	return finished
}

// readContent serves a read from the primary's replica, so that users can save what is intact before they give it up.
func (rp replacer) readContent(o *object, op *operation) outcome {
	k, steps, bulk, version := o.key, op.read.Steps, op.bulk, op.remains.version
	readsData := slices.ContainsFunc(steps, func(s wire.Step) bool { return s.Op == wire.StepRead })
	if readsData && !rp.own.backend.storesCopies() {
		return rp.reject(op, "")
	}
	o.readers++
	rp.host.read(func(r store.Reader) any { return readSteps(r, k, steps, bulk, false) }, func(res any) {
		o.readers--
		if a := res.(*readResult); a.err == nil && a.reply.Version == version {
			rp.queue.endRead(op, a)
		} else {
			rp.reject(op, "")
		}
		rp.queue.run(o)
	})
	return started
}

// replace is like startWrite. It evaluates the write against the object's remains.
func (rp replacer) replace(o *object, op *operation) outcome {
	o.proj, o.known = op.remains.record, true
	defer func() { o.known = false }()
	out := rp.orderAfter(&write{key: o.key, obj: o, op: op},
		rp.checkResend, rp.repeatUnlogged, rp.checkReady, rp.plan, rp.checkOmap, rp.checkSnapshots, rp.carryOver,
		rp.checkMembers, rp.awaitRoom, rp.backend.encode, rp.throttle, rp.giveUp)
	switch {
	case out != onlyReads:
		return out
	case rp.mayBeUndone(o.key):
		return rp.reject(op, unsettledRemains)
	}
	return rp.queue.replyAsRead(o, op)
}

// mayBeUndone reports whether the primary may yet find that the corrupt version was never acknowledged, and undo it. No
// client may see that version then, not even through a failed condition (H356).
func (rp replacer) mayBeUndone(k store.Key) bool { return rp.recovery.salvager().mayFallBackLater(k) }

const unsettledRemains = ", and its last write may yet be undone; see zeph health detail"

// checkReady waits for the members' missing sets, and rejects the writes that the remains do not support.
func (rp replacer) checkReady(w *write) outcome {
	switch steps := w.op.write.Steps; {
	case w.op.remains.record.corrupt && !startsWithRemoval(steps):
		return rp.reject(w.op, ", including its attributes, so it can only be removed")
	case slices.ContainsFunc(steps, usesSnapshot): // this code makes the client copy the snapshot's version
		return rp.queue.failOp(w.op, wire.UnknownStep.Errorf("object %v is corrupt, so it has to be overwritten", w.key))
	case rp.awaitMembers() || rp.isHeldBack(w.key):
		return waiting
	}
	return undecided
}

// checkSnapshots rejects a replacement that discards an omap which a snapshot should keep. The snapshot gets only a
// loss marker, so the intact entries would be gone, and perhaps intact data too. Only a removal may do that (H315).
func (rp replacer) checkSnapshots(w *write) outcome {
	left, steps := w.op.remains, w.sub.Steps
	storesData := slices.ContainsFunc(steps, func(s wire.Step) bool {
		return s.Op == wire.StepWriteFull || s.Op == wire.StepWrite || s.Op == wire.StepTruncate
	})
	mayHaveOmap := !left.record.corrupt && (!left.isLocal || left.record.rows > 0)
	if storesData && mayHaveOmap && !keepsOmap(steps) && rp.host.isInSnapshot(w.key, left.version) {
		return rp.reject(w.op, ", and a snapshot would lose its omap; "+saveAndRemove)
	}
	return undecided
}

// saveAndRemove is the way out if a replacement would destroy something that is intact.
const saveAndRemove = "save what you can still read, and then remove the object with zeph rm"

// carryOver makes a write independent of what the members have stored: it first removes the object, and recreates its
// attributes and omap. That is unnecessary if the primary has them, and can push the result to the other members.
func (rp replacer) carryOver(w *write) outcome {
	left, keeps := w.op.remains, keepsOmap(w.sub.Steps)
	switch {
	case deletes(w.sub.Steps):
		w.sub.Steps, w.bulk = []wire.Step{{Op: wire.StepRemove}}, nil
		return undecided
	case left.omap == omapInPlace:
		return undecided
	case keeps && left.omap == omapUnreadable:
		return rp.reject(w.op, ", and a put cannot keep its corrupt omap; "+saveAndRemove)
	case keeps && left.omap == omapTooLarge:
		return rp.reject(w.op, ", and its omap is too large to keep; "+saveAndRemove)
	}
	if isRemoval(w.sub.Steps[0]) {
		return undecided
	}
	steps, bulk := attrSteps(nil, left.record.attrs)
	for i := 0; keeps && i < len(left.rows); i++ {
		row := left.rows[i]
		steps = append(steps, wire.Step{Op: wire.StepSetOmap, Name: row.Name, Length: uint64(len(row.Value))})
		bulk = append(bulk, row.Value...)
	}
	w.sub.Steps = slices.Concat([]wire.Step{{Op: wire.StepRemove}, {Op: wire.StepCreate}}, steps, w.sub.Steps)
	w.bulk = append(bulk, w.bulk...)
	return undecided
}

// giveUp is the last step. It takes the place of cloneFirst, because a clone would be corrupt too.
func (rp replacer) giveUp(w *write) outcome {
	left := w.op.remains
	if ok, err := rp.recovery.salvager().giveUp(w.key, left); err != nil {
		return rp.queue.failOp(w.op, err)
	} else if !ok {
		return waiting
	}
	w.sub.Replaces, w.obj.proj.version = true, left.version
	return undecided
}

// giveUpRecord is giveUp for a corrupt record that is removed from a pool of size 1 (8.6). If a snapshot may contain the
// object, it must not seem never to have existed.
func (rp replacer) giveUpRecord(w *write) outcome {
	if !rp.hasRemains(w.op) {
		return rp.collect(w.obj, w.op)
	}
	return rp.giveUp(w)
}
