package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// startWrite takes a write at the head of its object's queue through a series of steps, and orders it unless one of
// them decides otherwise. A write that has to wait later starts again from the first step.
func (ws *writer) startWrite(o *object, op *operation) outcome {
	if o.readers > 0 {
		return waiting
	}
	return ws.orderAfter(&write{key: o.key, obj: o, op: op},
		ws.checkResend,    // has it been executed before?
		ws.repeatUnlogged, // has it failed before?
		ws.awaitObject,    // is the object ready?
		ws.plan,           // do its conditions hold, and what does it change?
		ws.checkOmap,      // does the omap stay within its limits?
		ws.checkMembers,   // can every member apply those changes?
		ws.awaitRoom,      // does the disk keep up?
		ws.backend.encode, // what does each member store?
		ws.throttle,       // is there space for it?
		ws.dropRejected,   // does it remove an object that cannot be recovered?
		ws.cloneFirst,     // does a snapshot need the old version?
	)
}

// orderAfter orders a write unless one of the steps decides otherwise.
func (ws *writer) orderAfter(w *write, steps ...func(*write) outcome) outcome {
	for _, step := range steps {
		if out := step(w); out != undecided {
			return out
		}
	}
	ws.accept(w)
	return started
}

// checkResend keeps a write from being executed twice (9.2, 9.3).
func (ws *writer) checkResend(w *write) outcome {
	op := w.op
	if ws.predatesRevert(op) {
		return ws.queue.failOp(op, wire.Forgotten.Errorf("the object was unfound, so the write may or may not be lost"))
	}
	if res, known := ws.own.resultOf(op.asker); known {
		return ws.replyToResend(op, res)
	}
	if op.write.Resend && ws.own.info.DupTail.Compare(op.write.Floor) > 0 { // see 9.3
		return ws.queue.failOp(op, wire.Forgotten.Errorf(
			"results up to version %v were dropped, so the write may have been executed", ws.own.info.DupTail))
	}
	return undecided
}

// replyToResend replies to a resent request whose result is already known. If the original write is still in flight,
// the reply waits until all acting OSDs have stored it (9.2). A write from an earlier interval needs no such wait,
// because the acting OSDs received its entry at activation.
func (ws *writer) replyToResend(op *operation, res result) outcome {
	// The reply guarantees that all acting OSDs have the object itself, not just its log entry.
	if ws.group.isMissingOnMember(op.key) {
		return ws.queue.awaitRecovery(op)
	}
	for _, w := range ws.inFlight {
		if w.sub.Version == res.version && !w.durableOnActing {
			if w.op == nil {
				w.op = op
				return started
			}
			w.op.requests = append(w.op.requests, op.requests...)
			return finished
		}
	}
	if res.code != 0 {
		return ws.queue.failOp(op, res.code.Errorf("result of an earlier attempt"))
	}
	ws.queue.endOp(op, &wire.WriteReply{Version: res.version}, nil, nil)
	return finished
}

// awaitObject holds a write back until every member has the object, nothing else has locked it, and its state is known.
func (ws *writer) awaitObject(w *write) outcome {
	o, op := w.obj, w.op
	// If any member is missing the object, recover it there before writing (7.6, H26).
	if ws.group.isMissingOnMember(o.key) && !ws.removesRejected(op) {
		return ws.queue.awaitRecovery(op)
	}
	if ws.isHeldBack(o.key) {
		return waiting
	}
	if op.compares {
		// Force a reload of the object, because the write's comparisons are evaluated during the load. No other write
		// to the object may be ordered in the meantime (7.10).
		o.known = false
	}
	if !o.known {
		if o.writers == 0 { // load only if no write is in flight, since the store may not reflect it yet
			ws.queue.load(o)
		}
		return waiting
	}
	return undecided
}

// isHeldBack reports whether writes to an object have to wait for backfill or scrub.
func (ws *writer) isHeldBack(k store.Key) bool { return ws.recovery.locks(k) || ws.scrub.locks(k) }

// plan evaluates a write's steps as if all in-flight writes had completed, and records the changes in w. A rollback to
// a snapshot takes its own path from here.
func (ws *writer) plan(w *write) outcome {
	o, op := w.obj, w.op
	if n := len(op.write.Steps); n > 0 && usesSnapshot(op.write.Steps[n-1]) {
		return ws.queue.restorer.start(o, op)
	}
	next, changes, data, results := o.proj.plan(op.write.Steps, op.bulk)
	if results != nil || len(changes) == 0 {
		return onlyReads
	}
	w.sub, w.bulk, w.next = &wire.SubWrite{Target: op.write.Target, Asker: op.asker, Steps: changes}, data, next
	return undecided
}

// checkMembers rejects a write that some member could not receive or apply, because members cannot reject it.
func (ws *writer) checkMembers(w *write) outcome {
	if err := checkSize(w.key, w.sub.Key, w.sub.Steps, w.bulk); err != nil {
		return ws.queue.failOp(w.op, err)
	}
	return undecided
}

func (ws *writer) cloneFirst(w *write) outcome {
	if w.obj.proj.corrupt && ws.iv.Size == 1 && len(ws.host.snaps()) > 0 {
		return replacer{ws}.giveUpRecord(w)
	}
	return ws.preserve(w.obj, w.op, !w.next.exists)
}

// accept locks the object for a write that has passed every step, updates its projected state, and orders the write.
func (ws *writer) accept(w *write) {
	o, next := w.obj, w.next
	if o.proj.exists {
		w.sub.Prior = o.proj.version
	}
	o.writers++
	ws.counts.writeOps++
	ws.counts.writeBytes += uint64(len(w.bulk))
	next.version, next.modified = wire.PGVersion{}, modifiedBy(w.sub.Steps, ws.now.Wall)
	if next.exists {
		next.version = ws.own.nextVersion()
	}
	ws.removeMisplaced(o.proj.misplaced)
	o.proj, w.next = next, projected{}
	ws.orderWrite(w)
	ws.host.chargeDisk(w.admitted)
}
