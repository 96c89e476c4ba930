package pg

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A rollback restores a large omap one slice per log entry, so that it does not stall the store (25.12). The first entry
// marks the object as being restored, and the last one removes the mark. The mark is an attribute, so it survives
// crashes and travels with the object. No operation sees a marked object: whichever primary finds the mark finishes the
// rollback first. The slices are ordinary writes, which the primary reads from its own replica of the source.

const (
	attrRestoring = "zeph.rollback" // holds a restoreMark as JSON; clients cannot set it
	// A marked object also has a kind that the client libraries reject (docs/reference/striping.md).
	attrKind      = "zeph.kind"
	kindRestoring = "rollback in progress"

	// fillsClone is the result code of the log entries that fill the clone of a marked version. They belong to no
	// client. The code records that the clone differs from the version that it preserves, unlike any other (25.9).
	fillsClone = wire.Interrupted
)

// restoreMark describes an unfinished rollback. It is also the error that project returns for a marked object.
type restoreMark struct {
	Source wire.PGVersion `json:"source"` // the version that the source clone preserves
	Asker  wire.Asker     `json:"asker"`  // the request; the last log entry records its result
	Keep   string         `json:"keep"`   // prefix of the attributes that are not restored
	Key    string         `json:"key"`    // the object's locator key
}

func (restoreMark) Error() string { return "its rollback is unfinished" }

// addTo returns attrs with the mark, and false if there is no room for it. To make room, it leaves out attributes that
// the last log entry can restore from the source.
func (m restoreMark) addTo(attrs []store.Attr) ([]store.Attr, bool) {
	value, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	attrs = store.SetAttr(store.SetAttr(attrs, attrRestoring, value), attrKind, []byte(kindRestoring))
	excess := sizeOfAttrs(attrs) - store.MaxAttrs
	attrs = slices.DeleteFunc(attrs, func(a store.Attr) bool {
		if excess <= 0 || a.Name == attrRestoring || a.Name == attrKind || isKept(a.Name, m.Keep) {
			return false
		}
		excess -= len(a.Name) + len(a.Value)
		return true
	})
	return attrs, excess <= 0
}

// markIn returns the restoreMark among an object's attributes, and false if there is none.
func markIn(attrs []store.Attr) (restoreMark, bool) {
	at := slices.IndexFunc(attrs, func(a store.Attr) bool { return a.Name == attrRestoring })
	if at < 0 {
		return restoreMark{}, false
	}
	var m restoreMark
	err := json.Unmarshal(attrs[at].Value, &m)
	return m, err == nil && !m.Source.IsZero()
}

// checkFinished returns the object's restoreMark as an error, if it has one.
func (p *projected) checkFinished() error {
	if m, ok := markIn(p.attrs); ok {
		return m
	}
	return nil
}

// restoring is the state of a rollback that this primary is finishing.
type restoring struct {
	mark   restoreMark
	cursor omapCursor // where the last slice ended
}

// omapCursor is a position in the source's omap.
type omapCursor struct {
	rows uint64 // number of entries before the position
	from string // smallest key after those entries
}

// resume starts finishing a rollback if err, the result of reading an object, says that one is unfinished. The caller
// must then run the object's queue.
func (rs *restorer) resume(k store.Key, err error) bool {
	mark, ok := errors.AsType[restoreMark](err)
	if !ok || k.IsClone() {
		return false
	}
	if o := rs.queue.object(k); o.restoring == nil {
		rs.host.sometimes("pg resumes a rollback")
		rs.track(o, mark)
	}
	return true
}

// track holds back an object's operations until untrack.
func (rs *restorer) track(o *object, mark restoreMark) {
	o.restoring, rs.open = &restoring{mark: mark}, append(rs.open, o)
}

func (rs *restorer) untrack(o *object) {
	o.restoring, o.known = nil, false
	rs.open = slices.DeleteFunc(rs.open, func(other *object) bool { return other == o })
}

// runAll continues the unfinished rollbacks, which may have no operation that waits for them.
func (rs *restorer) runAll() {
	for _, o := range slices.Clone(rs.open) {
		if o.restoring != nil {
			rs.queue.run(o)
		}
	}
}

// proceed works toward the next log entry of an object's unfinished rollback. It reports whether the rollback is over,
// so that the object's operations may start.
func (rs *restorer) proceed(o *object) bool {
	rec, state, source := rs.queue.recovery, *o.restoring, cloneKey(o.key, o.restoring.mark.Source)
	switch {
	case o.readers > 0 || o.writers > 0 || o.loading || !rs.queue.peering.serving():
	case rs.host.buggify(85): // the next tick tries again
	case rec.isCorruptEverywhere(o.key) || rec.isCorruptEverywhere(source):
		rs.fail(o, wire.Damaged.Errorf("object %v: its rollback cannot finish, because all replicas are corrupt", o.key),
			startsWithRemoval)
	case rs.queue.isRejectedAnywhere(o.key):
		rs.failRejected(o, o.key)
	case rs.queue.isRejectedHere(source):
		rs.failRejected(o, source)
	case rs.mayWrite(o.key) && rs.isLocal(source):
		k, newest := o.key, rs.host.newestSnap()
		o.loading = true
		rs.host.read(func(r store.Reader) any { return readSlice(r, k, state, newest) }, func(res any) {
			o.loading = false
			// Recovery does not wait for readers, and a new snapshot changes what has to be written next.
			if newest != rs.host.newestSnap() || !rs.mayWrite(k) || !rs.isLocal(source) ||
				rs.orderSlice(o, res.(*slice)) {
				rs.queue.run(o)
			}
		})
	}
	return o.restoring == nil
}

// newestSnap returns the id of the pool's newest snapshot, or 0 if it has none.
func (h *host) newestSnap() osdmap.Epoch {
	if snaps := h.snaps(); len(snaps) > 0 {
		return snaps[len(snaps)-1].ID
	}
	return 0
}

// slice is the next log entry of an unfinished rollback.
type slice struct {
	seen []versionOf // the objects that were read, starting with the head
	err  error       // why the last of them could not be read

	over   bool      // the object is no longer marked
	lost   bool      // the source does not exist, or has been given up
	target versionOf // the object to write: the head, or the clone of its current version
	steps  []wire.Step
	bulk   []byte
	cursor omapCursor // the position after this slice
	last   bool       // the target is complete after this slice
}

// versionOf is a stored object and its version, which is zero if the object does not exist.
type versionOf struct {
	key     store.Key
	version wire.PGVersion
}

// readSlice works out the next log entry from the stored objects alone, so that any primary can continue. newest is the
// pool's newest snapshot. It does I/O, so it runs outside the state machine.
func readSlice(r store.Reader, k store.Key, state restoring, newest osdmap.Epoch) *slice {
	s := &slice{cursor: state.cursor}
	load := func(k store.Key) (p projected) {
		if s.err == nil {
			p, s.err = projectStored(r, k)
			s.seen = append(s.seen, versionOf{k, p.version})
		}
		return p
	}
	head := load(k)
	if s.over = head.checkFinished() != error(state.mark); s.over {
		return s
	}
	target := head
	s.target = versionOf{k, head.version}
	// A snapshot that was created during the rollback contains the marked version. To clients, that version is the
	// restored object, so its clone is filled from the source before the head changes again (25.3).
	if head.version.Epoch < newest {
		at := cloneKey(k, head.version)
		switch clone := load(at); {
		case !clone.exists:
			s.target, s.steps = versionOf{key: at}, append([]wire.Step{{Op: wire.StepClone}}, modifiedStep(head.modified)...)
			return s
		case clone.checkFinished() != nil:
			s.target, target = versionOf{at, clone.version}, clone
		case clone.version.Epoch < newest: // complete, but it needs a newer version to serve the newest snapshot
			s.target, s.steps = versionOf{at, clone.version}, modifiedStep(head.modified)
			return s
		}
	}
	from := cloneKey(k, state.mark.Source)
	source := load(from)
	if s.lost = !source.exists || isLossMarker(source.modified); s.lost {
		return s
	}
	var rows []store.Row
	rows, s.err = s.cursor.pageAfter(r, from, target.rows)
	for _, row := range rows {
		s.steps = append(s.steps, wire.Step{Op: wire.StepSetOmap, Name: row.Key, Length: uint64(len(row.Value))})
		s.bulk = append(s.bulk, row.Value...)
	}
	if s.last = target.rows+uint64(len(rows)) == source.rows; s.last {
		steps, bulk := attrSteps(target.attrs, restoredAttrs(source.attrs, target.attrs, state.mark.Keep))
		s.steps, s.bulk = append(s.steps, steps...), append(s.bulk, bulk...)
	} else if len(rows) == 0 {
		s.err = cmp.Or[error](s.err, &store.CorruptError{Part: store.PartOmap, Key: from, Why: "it has lost entries"})
	}
	s.steps = append(s.steps, modifiedStep(head.modified)...)
	return s
}

// pageAfter returns the page of an omap that follows its first n entries, and moves the cursor past that page.
func (c *omapCursor) pageAfter(r store.Reader, k store.Key, n uint64) ([]store.Row, error) {
	if c.rows > n {
		*c = omapCursor{}
	}
	for {
		skips := n - c.rows
		rows, _, err := r.Omap(k, c.from, "", int(min(skips, store.MaxPage)))
		if err != nil || len(rows) == 0 {
			return nil, err
		}
		*c = (omapCursor{c.rows + uint64(len(rows)), store.AfterRow(rows[len(rows)-1].Key)})
		if skips == 0 {
			return rows, nil
		}
	}
}

// orderSlice acts on the result of readSlice. It returns false if the rollback has to wait for another event.
func (rs *restorer) orderSlice(o *object, s *slice) bool {
	qu, k := rs.queue, s.target.key
	if k.IsClone() && !qu.writer.mayWriteClone(k) {
		return rs.failRejected(o, k)
	}
	for i, seen := range s.seen {
		err := s.err
		if i < len(s.seen)-1 || err == nil {
			err = rs.group.checkAgainstLog(seen.key, seen.version)
		}
		if err == nil {
			continue
		}
		if !rs.isLocal(seen.key) || qu.handleReadError(seen.key, err) {
			return false
		}
		rs.fail(o, wire.Damaged.Errorf("object %v: its rollback cannot finish: %v", o.key, err), startsWithRemoval)
		return true
	}
	if s.over {
		rs.untrack(o)
		return true
	}
	if s.lost {
		rs.abandon(o)
		return true
	}
	// The head may change only if the clone that was found complete is still there, on every member.
	if len(s.seen) > 2 && !k.IsClone() && !qu.writer.mayWriteClone(s.seen[1].key) {
		return rs.failRejected(o, s.seen[1].key)
	}
	growth := rs.host.growthOf(k, s.steps, s.bulk)
	if ok, err := rs.hasSpace(k, growth); !ok {
		if err != nil {
			rs.fail(o, wire.Full.Errorf(
				"object %v is unavailable until its rollback has space to finish: %s", k, err.Text), nil)
		}
		return err != nil
	}
	sub := subWriteTo(k, s.target.version)
	sub.Steps, o.restoring.cursor = s.steps, s.cursor
	if k.IsClone() {
		rs.host.sometimes("pg gets a snapshot during a rollback")
		qu.trimmer.noteCloned(k)
		sub.Code = fillsClone
	} else {
		sub.Key = o.restoring.mark.Key
		if s.last {
			sub.Asker = o.restoring.mark.Asker
			qu.trimmer.wanted = true // it has spared the source, whose snapshot may be gone
			rs.untrack(o)
		}
	}
	o.writers++
	qu.writer.orderWrite(&write{sub: sub, bulk: s.bulk, key: k, obj: o, growth: growth})
	return true
}

// failRejected calls fail if an object that the rollback needs has been set aside, and reports whether it did.
func (rs *restorer) failRejected(o *object, k store.Key) bool {
	if !rs.queue.isRejectedAnywhere(k) {
		return false
	}
	rs.fail(o, rs.queue.rejectionOf(k, wire.Damaged), isBareRemoval)
	return true
}

// fail ends the operations that wait for a rollback which cannot continue now. The mark stays, so the next operation
// tries again. A write whose steps satisfy removes, which may be nil, removes the object instead.
func (rs *restorer) fail(o *object, err *wire.Error, removes func([]wire.Step) bool) {
	asker := o.restoring.mark.Asker
	for _, op := range o.queue {
		switch {
		case op.done:
		case op.write != nil && removes != nil && removes(op.write.Steps) && rs.mayWrite(o.key):
			rs.abandon(o)
			return
		case op.asker == asker: // the rollback has taken effect, so it must not be reported as rejected
			rs.queue.endOp(op, nil, nil, wire.Interrupted.Errorf("%s", err.Text))
		default:
			rs.queue.endOp(op, nil, nil, err)
		}
	}
	rs.untrack(o)
}

// abandon removes an object whose source has been lost, because part of its omap no longer exists anywhere.
func (rs *restorer) abandon(o *object) {
	key := o.restoring.mark.Key
	o.loading = true
	rs.host.read(func(r store.Reader) any {
		info, _ := r.Stat(o.key) // a corrupt record has no version
		return wire.PGVersion(info.Version)
	}, func(res any) {
		o.loading = false
		if rs.mayWrite(o.key) {
			rs.host.logWarn("pg removes an object because the source of its unfinished rollback is lost", "object", o.key.String())
			sub := subWriteTo(o.key, res.(wire.PGVersion))
			sub.Key, sub.Steps = key, []wire.Step{{Op: wire.StepRemove}}
			rs.queue.trimmer.wanted = true
			rs.untrack(o)
			rs.queue.writer.orderWithoutClient(o.key, sub)
		}
	})
}

// resumeAll continues the unfinished rollbacks that the trimmer's pass has found, whether or not a client needs them.
func (rs *restorer) resumeAll(marks map[store.Key]error) {
	for _, k := range sortedKeys(marks) {
		if rs.resume(k.Head(), marks[k]) {
			rs.queue.runKey(k)
		}
	}
}
