package pg

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// restorer executes rollbacks (25.11). A rollback is a write that replaces an object with one of its clones, the
// source. Every replica does that locally, and the object shares its blocks with the source, so a rollback sends no
// data and needs little space. If the source's omap does not fit into that write, rollback_omap.go copies the rest.
type restorer struct {
	*env
	own   *localReplica
	group *group
	queue *queue

	open []*object // the objects whose restoring field is set
}

// rollbackSource is the result of comparing an object with its state in a snapshot.
type rollbackSource struct {
	projected
	key     store.Key      // the clone that serves the snapshot; zero if there is none
	bytes   uint64         // size of the clone's omap keys and values
	head    wire.PGVersion // the version of the object that was compared
	matches bool           // a rollback would change nothing
	err     error          // the source cannot be read completely
}

// usesSnapshot reports whether a step rolls an object back, or tests whether that would change it.
func usesSnapshot(s wire.Step) bool { return s.Op == wire.StepRollback || s.Op == wire.StepMatchesSnap }

// checkRollback returns an error if a write has a rollback step that is invalid or in the wrong place.
func checkRollback(steps []wire.Step) *wire.Error {
	at := slices.IndexFunc(steps, usesSnapshot)
	if at < 0 {
		return nil
	}
	switch s := steps[at]; {
	case at < len(steps)-1 || slices.ContainsFunc(steps, func(s wire.Step) bool { return !s.Op.Compares() || s.OrSet }):
		return wire.Denied.Errorf("step %d (%v) must be the last, and only comparisons may precede it", at, s.Op)
	case s.Offset == 0 || s.Offset > math.MaxUint32:
		return wire.NoSnapshot.Errorf("%d is not the id of a snapshot", s.Offset)
	case len(s.Name) > store.MaxAttrName || isKept(attrRestoring, s.Name) || isKept(attrKind, s.Name):
		return wire.Denied.Errorf("a rollback cannot keep the attributes that start with %.40q", s.Name)
	}
	return nil
}

// start is like startWrite, for a write that ends with a step for which usesSnapshot holds. The object's state is
// known.
func (rs *restorer) start(o *object, op *operation) outcome {
	qu, last := rs.queue, len(op.write.Steps)-1
	step, snap := op.write.Steps[last], osdmap.Epoch(op.write.Steps[last].Offset)
	if _, _, _, results := o.proj.plan(op.write.Steps[:last], op.bulk); results != nil {
		return rs.decide(o, op, false)
	}
	if qu.rejectsSnap(op, snap) {
		return finished
	}
	if o.writers > 0 || o.loading || qu.mayMissClone(o.key, snap) {
		return waiting
	}
	src := op.source
	isLoaded := src != nil && src.head == o.proj.version
	contradictsLog := isLoaded && src.exists && rs.group.checkAgainstLog(src.key, src.version) != nil
	switch {
	case !isLoaded || contradictsLog:
		rs.load(o, op, snap, step.Name)
		return waiting
	case src.matches:
		return rs.decide(o, op, true)
	case !src.exists:
		return qu.failOp(op, wire.NotFound.Errorf("snapshot %d does not contain the object", snap))
	case step.Op == wire.StepMatchesSnap:
		return rs.decide(o, op, false)
	}
	return rs.order(o, op, step.Name)
}

// decide turns a write that changes nothing into an ordinary comparison, which succeeds only if ok is set.
func (rs *restorer) decide(o *object, op *operation, ok bool) outcome {
	w, check := *op.write, wire.Step{Op: wire.StepIsVersion, Version: o.proj.version}
	if !ok {
		check.Version = wire.PGVersion{Seq: math.MaxUint64}
	}
	w.Steps = append(slices.Clone(w.Steps[:len(w.Steps)-1]), check)
	op.write = &w
	return onlyReads
}

// load sets op.source, and retries the object's queue.
func (rs *restorer) load(o *object, op *operation, snap osdmap.Epoch, keep string) {
	qu, k, head := rs.queue, o.key, o.proj
	o.loading = true
	rs.host.read(func(r store.Reader) any { return readSource(r, k, &head, snap, keep) }, func(res any) {
		o.loading = false
		src := res.(*rollbackSource)
		if src.err == nil && src.exists {
			src.err = rs.group.checkAgainstLog(src.key, src.version)
		}
		switch {
		case op.done || rs.host.checkSnap(snap) != nil || qu.mayMissClone(k, snap): // the clones may have changed
		case src.err == nil:
			op.source = src
		case !qu.handleReadError(src.key, src.err):
			qu.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", src.key, src.err))
		}
		qu.run(o)
	})
}

// readSource finds an object's state in a snapshot, and compares the object with it. If they differ, it verifies the
// source, so that a rollback does not replace an intact object with a corrupt one. It does I/O, so it runs outside the
// state machine.
func readSource(r store.Reader, k store.Key, head *projected, snap osdmap.Epoch, keep string) *rollbackSource {
	src := &rollbackSource{head: head.version}
	if src.matches = head.exists && serves(k, store.Version(head.version), snap); src.matches {
		return src
	}
	var found store.Item
	found, src.err = findClone(r, k, snap)
	if src.key = found.Key; src.err != nil || !src.key.IsClone() {
		return src
	}
	if src.projected, src.err = project(r, src.key); src.err != nil {
		return src
	}
	attrs, _ := attrSteps(head.attrs, restoredAttrs(src.attrs, head.attrs, keep))
	src.matches = head.exists && head.size == src.size && head.modified == src.modified && len(attrs) == 0 &&
		isSameData(r, k, src.key, src.size) && isSameOmap(r, k, src.key)
	if src.matches {
		return src
	}
	var v store.Verified
	if v, src.err = r.Verify(src.key); len(v.Damage) > 0 {
		src.err = v.Damage[0]
	}
	if src.err == nil {
		src.bytes, src.err = r.OmapBytes(src.key)
	}
	return src
}

// isSameData reports whether two objects of the given size are readable and have the same data.
func isSameData(r store.Reader, a, b store.Key, size uint64) bool {
	const step = 1 << 20
	var x, y []byte
	for off := uint64(0); off < size; off += step {
		var errX, errY error
		x, _, errX = r.Read(x[:0], a, off, step)
		y, _, errY = r.Read(y[:0], b, off, step)
		if errX != nil || errY != nil || !bytes.Equal(x, y) {
			return false
		}
	}
	return true
}

// isSameOmap reports whether two objects' omaps are readable and equal.
func isSameOmap(r store.Reader, a, b store.Key) bool {
	isSame := func(x, y store.Row) bool { return x.Key == y.Key && bytes.Equal(x.Value, y.Value) }
	for from := ""; ; {
		x, moreX, errX := r.Omap(a, from, "", 0)
		y, moreY, errY := r.Omap(b, from, "", 0)
		if errX != nil || errY != nil || moreX != moreY || !slices.EqualFunc(x, y, isSame) {
			return false
		}
		if !moreX {
			return true
		}
		from = store.AfterRow(x[len(x)-1].Key)
	}
}

// order orders the log entry that replaces an object with op.source, unless the write has to wait or must fail.
func (rs *restorer) order(o *object, op *operation, keep string) outcome {
	qu, ws, src := rs.queue, &rs.queue.writer, op.source
	if qu.isRejectedAnywhere(src.key) {
		return qu.failRejected(op, src.key)
	}
	if ws.awaitMembers() || !rs.mayWrite(src.key) {
		return waiting
	}
	omap := cloneState{key: o.key, headRows: src.rows, headBytes: src.bytes}
	mark := restoreMark{Source: wire.PGVersion(src.key.Clone), Asker: op.asker, Keep: keep, Key: op.write.Key}
	attrs := restoredAttrs(src.attrs, o.proj.attrs, keep)
	sub := &wire.SubWrite{Target: op.write.Target, Prior: o.proj.version, Source: src.version}
	fits := sizeOfAttrs(attrs) <= store.MaxAttrs
	sliced := !omap.fitsOneSlice() || (src.rows > 0 && rs.host.buggify(50))
	if fits && sliced {
		attrs, fits = mark.addTo(attrs)
	}
	if !fits {
		return qu.failOp(op, wire.TooLarge.Errorf(
			"the attributes to restore and those to keep exceed %d bytes", store.MaxAttrs))
	}
	steps, bulk := attrSteps(src.attrs, attrs)
	sub.Steps = slices.Concat([]wire.Step{{Op: wire.StepRestore, Version: mark.Source}}, steps, modifiedStep(src.modified))
	if err := checkSize(o.key, sub.Key, sub.Steps, bulk); err != nil {
		return qu.failOp(op, err)
	}
	if err := ws.checkCloneSpace(&omap, false); err != nil {
		return qu.failOp(op, err)
	}
	if wire.NeedsSpace(steps) { // true of a sliced rollback, which starts only if its whole omap fits
		if ok, err := rs.hasSpace(o.key, rs.host.growthOf(o.key, steps, bulk)+omap.bytesToCopy()); err != nil {
			return qu.failOp(op, err)
		} else if !ok {
			return waiting
		}
	}
	if out := ws.preserve(o, op, false); out != undecided {
		return out
	}
	w := &write{sub: sub, bulk: bulk, key: o.key, obj: o, growth: min(omap.bytesToCopy(), store.MaxPageBytes)}
	out := started
	if sliced {
		// The operation stays queued, and finds its result in the log after the last slice, as a resend would. It can
		// no longer be said not to have been executed.
		resent := *op.write
		resent.Resend, op.write = true, &resent
		rs.queue.trimmer.noteCloned(src.key)
		rs.track(o, mark)
		out = waiting
	} else {
		sub.Asker, w.op = op.asker, op
	}
	rs.host.sometimes("pg rolls an object back")
	rs.counts.writeOps++
	o.writers++
	o.known = false
	ws.orderWrite(w)
	return out
}

// isLocal reports whether the local store has the current version of an object. If not, it prioritizes its recovery.
func (rs *restorer) isLocal(k store.Key) bool {
	rec := rs.queue.recovery
	if rs.own.missing.has(k) {
		rec.demand(k)
		return false
	}
	return !rec.isRepairing(k) && !rec.isUnfound(k)
}

// mayWrite reports whether every member has an object, and nothing has locked it (7.6).
func (rs *restorer) mayWrite(k store.Key) bool {
	if rs.group.isMissingOnMember(k) {
		rs.queue.recovery.demand(k)
		return false
	}
	return rs.isLocal(k) && !rs.queue.writer.isHeldBack(k)
}

// hasSpace is like throttle, but ignores the pool's quota. The write has to wait if both results are zero.
func (rs *restorer) hasSpace(k store.Key, growth uint64) (bool, *wire.Error) {
	ws := &rs.queue.writer
	if ws.awaitTargets() {
		return false, nil
	}
	ws.spaceNews = rs.space.news
	v, full := ws.spaceFor(k, growth)
	if v == noSpace {
		return false, ws.rejectFor(full, growth)
	}
	ws.throttled = ws.throttled || v == spaceLater
	return v == enoughSpace, nil
}

// isKept reports whether a rollback leaves an attribute as it is. keep is the name in its step.
func isKept(name, keep string) bool { return keep != "" && strings.HasPrefix(name, keep) }

// restoredAttrs returns the attributes that an object has after a rollback.
func restoredAttrs(source, current []store.Attr, keep string) []store.Attr {
	attrs := slices.DeleteFunc(slices.Clone(source), func(a store.Attr) bool { return isKept(a.Name, keep) })
	for _, a := range current {
		if isKept(a.Name, keep) {
			attrs = store.SetAttr(attrs, a.Name, a.Value)
		}
	}
	return attrs
}

func sizeOfAttrs(attrs []store.Attr) (n int) {
	for _, a := range attrs {
		n += len(a.Name) + len(a.Value)
	}
	return n
}

// attrSteps returns the steps and payload that turn one list of attributes into another. The removals come first, so
// that the attributes never exceed their size limit.
func attrSteps(from, to []store.Attr) (steps []wire.Step, bulk []byte) {
	has := func(list []store.Attr, a store.Attr) bool {
		i, ok := slices.BinarySearchFunc(list, a, func(x, y store.Attr) int { return strings.Compare(x.Name, y.Name) })
		return ok && bytes.Equal(list[i].Value, a.Value)
	}
	for _, a := range from {
		if !has(to, a) {
			steps = append(steps, wire.Step{Op: wire.StepRemoveXattr, Name: a.Name})
		}
	}
	for _, a := range to {
		if !has(from, a) {
			steps = append(steps, wire.Step{Op: wire.StepSetXattr, Name: a.Name, Length: uint64(len(a.Value))})
			bulk = append(bulk, a.Value...)
		}
	}
	return steps, bulk
}

func modifiedStep(at osdmap.UnixMilli) []wire.Step {
	return []wire.Step{{Op: wire.StepSetModified, Offset: uint64(at)}}
}

// cloneKey returns the key of the clone that preserves a version of an object.
func cloneKey(k store.Key, v wire.PGVersion) store.Key {
	k.Clone = store.Version(v)
	return k
}

// restores reports whether a sub-write replaces an object with one of its clones.
func restores(w *wire.SubWrite) bool { return len(w.Steps) > 0 && w.Steps[0].Op == wire.StepRestore }

// readRestorePriors is like readPriors, for a sub-write that replaces an object with a clone. A replica that does not
// have that clone only logs the write (25.11).
func (sw *subWriter) readRestorePriors(k store.Key, w *wire.SubWrite, then func(how extent, newer wire.PGVersion)) {
	source := cloneKey(k, w.Steps[0].Version)
	sw.readPrior(k, w.Prior, func(how extent, newer wire.PGVersion) {
		switch {
		case how != fullWrite:
			then(how, newer)
		case sw.own.missing.has(source) || isBeyondCursor(&sw.own.info, source):
			then(logAndMissing, wire.PGVersion{})
		default:
			sw.readPrior(source, w.Source, then)
		}
	})
}
