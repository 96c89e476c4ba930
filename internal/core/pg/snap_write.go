package pg

import (
	"errors"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// cloneState is the stored state of the clone that preserves an object's current version. An interrupted write may have
// left that clone behind, complete or not.
type cloneState struct {
	key              store.Key
	version          wire.PGVersion // zero if the clone does not exist
	rows             uint64         // omap entries that the clone has
	headRows         uint64         // omap entries in the head, all of which the clone needs
	bytes, headBytes uint64         // size of the omap keys and values in the clone and in the head
	isMarker         bool           // the replacement of a corrupt head was interrupted after its loss marker (8.10)
	err              error
}

// cloneFor returns the key of the clone that must preserve an object before its next write, and false if no snapshot
// contains the object's current version.
func (ws *writer) cloneFor(o *object) (store.Key, bool) {
	snaps := ws.host.snaps()
	if len(snaps) == 0 || !o.proj.exists || o.proj.corrupt || o.proj.version.Epoch >= snaps[len(snaps)-1].ID {
		return store.Key{}, false
	}
	k := o.key
	k.Clone = store.Version(o.proj.version)
	return k, true
}

// preserve clones an object's current version before a write replaces it, if a snapshot contains it (25.3). If the
// outcome is undecided, the caller must order the write right away, before another snapshot can arrive.
//
// An omap is cloned one slice per log entry, so that a large one does not stall the store. The write waits at the head
// of the object's queue meanwhile, and preserve is called again after each slice. If the copy does not fit on a disk,
// preserve fails the operation. removes says whether the write removes the object.
func (ws *writer) preserve(o *object, op *operation, removes bool) outcome {
	k, needed := ws.cloneFor(o)
	if !needed {
		return undecided
	}
	if ws.queue.isRejectedAnywhere(k) {
		return ws.queue.failRejected(op, k)
	}
	if o.writers > 0 || o.loading || !ws.mayWriteClone(k) {
		return waiting
	}
	c, snaps := o.clone, ws.host.snaps()
	o.clone = nil
	if c == nil || c.key != k {
		ws.queue.loadClone(o, k)
		return waiting
	}
	if err := ws.checkCloneSpace(c, removes); err != nil {
		return ws.queue.failOp(op, err)
	}
	// If the last slice copied nothing, the head object was corrupt. It may have been repaired since, and the other
	// replicas have copied more, so restart the clone. If copying stalls a second time, the head's omap has lost
	// entries, and there is nothing more to copy.
	stalled := c.rows < min(c.headRows, op.clonedRows)
	switch {
	case c.isMarker, c.version.IsZero(), stalled && !op.recloned:
		op.clonedRows, op.recloned = 0, op.recloned || !c.version.IsZero()
		ws.orderClone(o, c, wire.StepClone)
		if c.headRows > 0 {
			return waiting
		}
	case c.rows < c.headRows && !stalled:
		op.clonedRows = c.rows + 1
		ws.orderClone(o, c, wire.StepCloneOmap)
		return waiting
	// The clone is complete, but needs a newer version to be part of the newest snapshot.
	case c.version.Epoch < snaps[len(snaps)-1].ID:
		ws.orderClone(o, c, wire.StepCloneOmap)
	}
	return undecided
}

// mayWriteClone reports whether the clone of an object's current version may be written now. If not, it starts
// whatever has to happen first (7.6).
func (ws *writer) mayWriteClone(k store.Key) bool {
	switch {
	case ws.isHeldBack(k), ws.recovery.isRepairing(k):
	case ws.recovery.isUnfound(k): // the head has the same content, so the clone can be made again
		ws.recovery.discardLost(k)
	case ws.own.missing.has(k), ws.group.isMissingOnMember(k):
		ws.recovery.demand(k)
	default:
		return true
	}
	return false
}

// loadClone reads the state of a clone and retries the object's queue. The state is valid for that one attempt only, so
// recovery and trimming never have to invalidate it.
func (qu *queue) loadClone(o *object, k store.Key) {
	o.loading = true
	qu.host.read(func(r store.Reader) any {
		head, headErr := r.Stat(k.Head())
		clone, err := r.Stat(k)
		if errors.Is(err, store.ErrNotFound) {
			err = nil
		}
		if headErr != nil {
			return nil
		}
		c := &cloneState{
			key: k, version: wire.PGVersion(clone.Version), rows: clone.OmapRows, headRows: head.OmapRows, err: err,
			isMarker: isLossMarker(clone.Modified),
		}
		if c.rows < c.headRows { // an omap that cannot be read counts as empty, like a clone that does not exist
			c.headBytes, _ = r.OmapBytes(k.Head())
			c.bytes, _ = r.OmapBytes(k)
		}
		return c
	}, func(res any) {
		o.loading = false
		c, ok := res.(*cloneState)
		if ok && c.err == nil {
			c.err = qu.group.checkAgainstLog(k, c.version)
		}
		switch {
		case !ok:
			o.known = false // reload the head, so that the error is detected and handled there
		case c.err == nil:
			o.clone = c
		case !qu.handleReadError(k, c.err): // the clone cannot be repaired, so replace it
			c.version, o.clone = wire.PGVersion{}, c
		}
		qu.run(o)
		o.clone = nil
	})
}

// orderClone orders a log entry that creates or continues a clone. It holds the head's lock, like a write.
func (ws *writer) orderClone(o *object, c *cloneState, op wire.StepOp) {
	sub := subWriteTo(c.key, c.version)
	sub.Steps = []wire.Step{{Op: op}, {Op: wire.StepSetModified, Offset: uint64(o.proj.modified)}}
	o.writers++
	ws.queue.trimmer.noteCloned(c.key)
	ws.orderWrite(&write{sub: sub, key: c.key, obj: o, growth: min(c.bytesToCopy(), store.MaxPageBytes)})
}

// cloneWaitsFor returns what the first operation in an object's queue is waiting for, if a clone is blocking it.
func (qu *queue) cloneWaitsFor(o *object, op *operation) (Waits, bool) {
	if o.restoring != nil {
		return Waits{Text: "for the object's rollback to finish"}, true
	}
	if op.read != nil && op.read.Snap != 0 && qu.mayMissClone(o.key, op.read.Snap) {
		return Waits{Text: "for the recovery of the object's snapshots"}, true
	}
	k, needed := qu.writer.cloneFor(o)
	if op.write == nil || !needed {
		return Waits{}, false
	}
	if w, waits := qu.recovery.waitsFor(k); waits {
		return w, true
	}
	if o.writers > 0 {
		return Waits{Text: "for the object to be cloned for a snapshot"}, true
	}
	return qu.writer.startWaitsFor(k), qu.group.isMissingOnMember(k) || qu.writer.isHeldBack(k)
}
