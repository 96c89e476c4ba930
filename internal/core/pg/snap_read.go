package pg

import (
	"errors"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// snapResult is the result of a read at a snapshot.
type snapResult struct {
	*readResult
	head  wire.PGVersion // the head's stored version; zero if there is no head
	found store.Item     // what was read, or failed to be read; zero if the snapshot does not contain the object
}

// mayMissClone reports whether the local store may be missing the clone that holds an object's content for a snapshot.
// If so, finding no clone does not prove that the snapshot excludes the object (25.5).
func (qu *queue) mayMissClone(head store.Key, snap osdmap.Epoch) bool {
	_, missing := qu.own.missing.cloneServing(head, snap)
	return missing || qu.recovery.isRepairingAny() || qu.group.mayHaveLostObjects()
}

// rejectsSnap fails an operation whose object cannot be read from a snapshot, and reports whether it did. Otherwise it
// starts the recovery of the clone that the operation needs.
func (qu *queue) rejectsSnap(op *operation, snap osdmap.Epoch) bool {
	if err := qu.host.checkSnap(snap); err != nil {
		qu.endOp(op, nil, nil, err)
		return true
	}
	if clone, missing := qu.own.missing.cloneServing(op.key, snap); missing {
		if qu.recovery.isCorruptEverywhere(clone) {
			qu.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: all replicas are corrupt", clone))
			return true
		}
		if qu.recovery.isUnfound(clone) { // the client retries; waiting here would block the object's writes
			qu.endOp(op, nil, nil, wire.Busy.Errorf("object %v: no reachable OSD has this clone", clone))
			return true
		}
		if qu.isRejectedHere(clone) {
			qu.failRejected(op, clone)
			return true
		}
		qu.recovery.demand(clone)
	}
	return false
}

// startSnapRead is like startRead, for a read at a snapshot. The head's lock covers all of its clones.
func (qu *queue) startSnapRead(o *object, op *operation) outcome {
	k, rd, bulk := o.key, op.read, op.bulk
	clone, isMissing := qu.own.missing.cloneServing(k, rd.Snap)
	if isMissing && qu.host.checkSnap(rd.Snap) == nil && qu.lister.isLost(clone) {
		return qu.readLostClone(o, op, clone)
	}
	if qu.rejectsSnap(op, rd.Snap) {
		return finished
	}
	if o.writers > 0 || !qu.lease.isHeld() || qu.mayMissClone(k, rd.Snap) {
		return waiting
	}
	o.readers++
	qu.host.readWith(o.storeRead(op, func(r store.Reader) any { return readAtSnap(r, k, rd, bulk) }), func(res any) {
		o.readers--
		if isSkipped(res) {
			qu.endOp(op, nil, nil, qu.host.noRoomForReply())
		} else if !qu.endSnapRead(op, res.(*snapResult)) {
			o.retry(op)
		}
		qu.run(o)
	})
	return started
}

// readLostClone serves the intact parts of a clone that is corrupt everywhere. They were readable until a repair marked
// the clone as missing, and must stay so (8.10).
func (qu *queue) readLostClone(o *object, op *operation, clone store.Key) outcome {
	if o.writers > 0 || !qu.lease.isHeld() {
		return waiting
	}
	o.readers++
	rd, bulk := op.read, op.bulk
	qu.host.read(func(r store.Reader) any { return readAtSnap(r, clone.Head(), rd, bulk) }, func(res any) {
		o.readers--
		switch a := res.(*snapResult); {
		case !qu.own.missing.has(clone):
			o.retry(op)
		case a.err == nil && a.found.Key == clone && qu.own.missing.needs(clone, a.reply.Version):
			a.reply.Version, a.reply.Corrupt, op.sections = wire.PGVersion(clone.Clone), true, a.sections
			qu.endOp(op, &a.reply, a.bulk, nil)
		default:
			qu.failOp(op, wire.Damaged.Errorf("object %v: all replicas are corrupt", clone))
		}
		qu.run(o)
	})
	return started
}

// endSnapRead replies to a read at a snapshot. It returns false if the read has to be repeated.
func (qu *queue) endSnapRead(op *operation, a *snapResult) bool {
	// Trimming and recovery do not wait for readers, so they may have changed the clones during the read.
	if qu.host.checkSnap(op.read.Snap) != nil || qu.mayMissClone(op.key, op.read.Snap) {
		return false
	}
	k := a.found.Key
	if a.err == nil && k.IsClone() {
		a.err = qu.group.checkAgainstLog(k, a.reply.Version)
		a.reply.Version = wire.PGVersion(k.Clone)
	}
	if a.err == nil {
		k, a.err = op.key, qu.group.checkAgainstLog(op.key, a.head)
	}
	switch {
	case a.err == nil:
		qu.counts.readOps++
		qu.counts.readBytes += uint64(len(a.bulk)) + a.located
		a.reply.Times, op.sections = op.traced.result(qu.now), a.sections
		a.reply.Corrupt = qu.isUnreadable(a.found.Key)
		qu.endOp(op, &a.reply, a.bulk, nil)
	case qu.handleReadError(k, a.err):
		return false
	default:
		qu.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", k, a.err))
	}
	return true
}

// readAtSnap executes a read against the head or the clone that serves its snapshot. It does I/O, so it runs outside
// the state machine.
func readAtSnap(r store.Reader, head store.Key, rd *wire.Read, bulk []byte) *snapResult {
	info, err := r.Stat(head)
	a := &snapResult{head: wire.PGVersion(info.Version), found: store.Item{Key: head, Info: info}}
	headIsNewer := err == nil && !serves(head, info.Version, rd.Snap)
	if errors.Is(err, store.ErrNotFound) || headIsNewer {
		a.found, err = findClone(r, head, rd.Snap)
	}
	if err != nil {
		a.readResult = &readResult{err: err}
		return a
	}
	k := a.found.Key
	if k == (store.Key{}) { // The object is not in the snapshot, so evaluate the steps against a key that cannot exist.
		k = head
		k.Clone = store.LastVersion
	}
	a.readResult = readSteps(r, k, stepsOn(&a.found, rd.Steps), bulk, rd.Verifies)
	if a.err == nil && a.reply.Version != wire.PGVersion(a.found.Info.Version) {
		a.err = &store.CorruptError{Part: store.PartObject, Key: k, Why: "its record changed during the read"}
	}
	return a
}

// stepsOn translates the version conditions in a read's steps for the item being read. Clients identify a clone by the
// version that it preserves, but the store records the clone's own version, so the two versions are swapped in the
// steps.
func stepsOn(it *store.Item, steps []wire.Step) []wire.Step {
	shown, own := shownVersion(it), wire.PGVersion(it.Info.Version)
	steps = slices.Clone(steps)
	for i := range steps {
		switch s := &steps[i]; {
		case s.Op != wire.StepIsVersion:
		case s.Version == shown:
			s.Version = own
		case s.Version == own:
			s.Version = shown
		}
	}
	return steps
}

// findClone returns the clone that serves a snapshot, or a zero Item if there is none. If two do, that is the one with
// the newer version (25.5). If a corrupt record with the object's hash may be that clone, it returns the record and an
// error.
func findClone(r store.Reader, head store.Key, snap osdmap.Epoch) (store.Item, error) {
	const page = 16 // small, because most objects have few clones and the rest of a page is unrelated objects
	var found, suspect store.Item
	from, to := store.Key{Pool: head.Pool, Hash: head.Hash}, store.Key{Pool: head.Pool + 1}
	for more := true; more; {
		var items []store.Item
		var err error
		if items, more, err = r.List(from, to, page); err != nil {
			return store.Item{Key: head}, err
		}
		for _, it := range items {
			from = it.Key.Next()
			mayBeNewer := it.Key.Head() == head && it.Key.Clone.Epoch < snap
			switch {
			case it.Key.Hash != head.Hash, found.Key.IsClone() && !mayBeNewer:
				more = false
			case !it.Key.IsClone() || !itemServes(&it, snap):
			case it.Damaged:
				found, suspect = store.Item{}, it
			case it.Key.Head() == head && (!found.Key.IsClone() || mayOutrank(&it)):
				found = it
			}
		}
	}
	switch {
	case isLossMarker(found.Info.Modified):
		return found, errLostInSnapshot
	case !found.Key.IsClone() && suspect.Damaged:
		return suspect, &store.CorruptError{Part: store.PartObject, Key: suspect.Key, Why: "its record is corrupt"}
	}
	return found, nil
}

// mayOutrank reports whether a clone counts instead of an older one that serves the same snapshot. A loss marker does
// not, because its version may be made up; see inventVersion.
func mayOutrank(it *store.Item) bool { return !isLossMarker(it.Info.Modified) }

// snapFilter selects the items that a listing shows: either the heads, or the heads and clones that serve a snapshot.
type snapFilter struct {
	snap osdmap.Epoch // 0 for a listing of the current objects
	last store.Key    // head of the last item that was selected
}

// selects reports whether the listing shows an item. Items must be passed in key order. An object is selected at most
// once, although an unchanged head and its clone can both serve a snapshot.
func (f *snapFilter) selects(it *store.Item) bool {
	if f.snap == 0 {
		return !it.Key.IsClone()
	}
	if it.Key.Head() == f.last || !itemServes(it, f.snap) {
		return false
	}
	f.last = it.Key.Head()
	return true
}

// shownVersion returns the version that clients see for an item. For a clone, that is the version that it preserves.
func shownVersion(it *store.Item) wire.PGVersion {
	if it.Key.IsClone() {
		return wire.PGVersion(it.Key.Clone)
	}
	return wire.PGVersion(it.Info.Version)
}

// isWritingBefore reports whether a write that a snapshot contains is still in flight. A listing locks no objects, so
// it has to wait for such writes, or the snapshot would seem to change (25.5).
func (ws *writer) isWritingBefore(snap osdmap.Epoch) bool {
	return ws.hasUnackedWrites(wire.PGVersion{Epoch: snap})
}
