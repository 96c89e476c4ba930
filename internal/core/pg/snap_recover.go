package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A clone has the same content as the version of its head that it preserves, so either can be recovered from the other
// (25.9). A replica does that locally when it is activated, before recovery or a logged removal destroys the source:
//
//   - It has missed a write: its outdated head becomes the clone that the write made.
//   - It rolls back a write: the clone that the write made becomes the head again.
//
// The log merge marks these objects as Unchecked, and resolveUnchecked resolves them.
//
// The exception is a version in the middle of a rollback, whose clone has the restored content instead (25.12, H153).

// markSnapshotSources marks the objects of a merge's changes that may be such a source, and defers their removal.
func (c *localReplica) markSnapshotSources(divergent, fresh []wire.PGEntry, changed map[store.Key]*wire.PGMissing) {
	if c.m == nil || len(c.host.snaps()) == 0 {
		return
	}
	last := map[store.Key]wire.PGVersion{}
	cloned := map[store.Key]bool{}
	for _, e := range slices.Concat(divergent, fresh) {
		k := c.host.keyOf(e.Object)
		last[k] = e.Version
		cloned[k.Head()] = cloned[k.Head()] || k.IsClone()
	}
	mark := func(k store.Key) {
		if m, ok := changed[k]; ok && m == nil {
			changed[k] = &wire.PGMissing{Object: objectOf(k), Need: last[k], Delete: true, Unchecked: true}
		} else if ok {
			m.Unchecked = true
		}
	}
	for k := range last {
		if !k.IsClone() && (cloned[k] || len(c.missing.clonesOf(k)) > 0) {
			mark(k)
		}
	}
	for _, e := range divergent {
		k := c.host.keyOf(e.Object)
		m := changed[k]
		if k.IsClone() || m == nil || m.Delete || m.Need != e.Prior {
			continue
		}
		// The clone was complete before the write was ordered, so this replica has all of it unless it is missing.
		clone := cloneKey(k, m.Need)
		if made := c.lastLogged(clone); made != nil && made.Code != fillsClone && !c.missing.has(clone) {
			m.Have, m.Unchecked = m.Need, true
			mark(clone)
		}
	}
}

// clonesOf returns the missing clones of an object.
func (s *missing) clonesOf(head store.Key) []store.Key {
	at, _ := slices.BinarySearchFunc(s.keys, head.Next(), store.Key.Compare)
	end := at
	for end < len(s.keys) && s.keys[end].Head() == head {
		end++
	}
	return s.keys[at:end]
}

// isInSnapshot reports whether any snapshot contains the object stored under k with version v.
func (h *host) isInSnapshot(k store.Key, v wire.PGVersion) bool {
	return slices.ContainsFunc(h.snaps(), func(s osdmap.Snap) bool { return serves(k, store.Version(v), s.ID) })
}

// equalsOldHead reports whether k is a missing clone that is known to be a complete copy of the version that it
// preserves. That is so once the head has changed, provided that a snapshot needed the clone at that time.
func (c *localReplica) equalsOldHead(k store.Key) bool {
	m, ok := c.missing.need[k]
	if !ok || m.Delete || !k.IsClone() || m.Need.Seq >= unknownSeq || !c.host.isInSnapshot(k, m.Need) {
		return false
	}
	if e := c.lastLogged(k); e != nil && isLossMarker(e.Modified) {
		return false
	}
	head := c.missing.need[k.Head()].Need
	if e := c.lastLogged(k.Head()); e != nil {
		head = e.Version
	}
	return head.Compare(wire.PGVersion(k.Clone)) > 0
}

// localSource is a stored object from which a missing one may be copied. The zero value means that there is none.
type localSource struct {
	store.Item
	attrs   []store.Attr
	omap    omapSize
	corrupt bool // set only by readRecords
}

// isMarked reports whether the object is in the middle of a rollback.
func (s localSource) isMarked() bool {
	_, marked := markIn(s.attrs)
	return marked
}

// readRecord returns a stored object, and false if it does not exist or its record is corrupt. It does I/O, so it runs
// outside the state machine.
func readRecord(r store.Reader, k store.Key) (localSource, bool) {
	attrs, info, err := r.Attrs(k)
	omap, omapErr := measureOmap(r, k, info)
	if err != nil || omapErr != nil {
		return localSource{}, false
	}
	return localSource{Item: store.Item{Key: k, Info: info}, attrs: attrs, omap: omap}, true
}

// readLocalSource returns the source for an Unchecked head: its clone if it has to be rolled back, and otherwise the
// head itself. It does I/O, so it runs outside the state machine.
func readLocalSource(r store.Reader, k store.Key, m wire.PGMissing) localSource {
	if k.IsClone() {
		return localSource{}
	}
	if hasHadNeeded(m) {
		if k = cloneKey(k, m.Need); !isIntact(r, k) {
			return localSource{}
		}
	}
	src, _ := readRecord(r, k)
	return src
}

// resolveFromSources recovers what it can from the sources of some Unchecked objects, and applies their removals.
func (c *localReplica) resolveFromSources(keys []store.Key, sources []localSource) {
	interrupted := c.missing.interrupted
	for i, k := range keys {
		m, src, t := c.missing.need[k], sources[i], c.cfg.Txns.get()
		m.Unchecked = false
		if hasHadNeeded(m) {
			m.Have = wire.PGVersion{}
		}
		changed := map[store.Key]*wire.PGMissing{k: &m}
		version := wire.PGVersion(src.Info.Version)
		switch clone := cloneKey(k, version); {
		case version.IsZero() || src.isMarked() || !c.hasSpareFor(k, src.omap):
		case src.Key == k && c.equalsOldHead(clone):
			c.host.sometimes("pg recovers a clone from its outdated head")
			t, changed[clone] = c.copyLocally(t, src, clone, c.missing.need[clone].Need), nil
		case src.Key != k && c.host.isInSnapshot(src.Key, version) && !isLossMarker(src.Info.Modified):
			c.host.sometimes("pg rolls an object back to its clone")
			t, changed[k] = c.copyLocally(t, src, k, m.Need), nil
		}
		if m.Delete {
			t.Remove(k)
			changed[k] = nil
		}
		c.changeMissing(t, changed)
		c.host.submit(t, nil)
	}
	c.missing.interrupted = interrupted
}

// hasSpareFor reports whether the local disk has space for a copy of an object's omap; see checkCloneSpace.
func (c *localReplica) hasSpareFor(k store.Key, omap omapSize) bool {
	copied := cloneState{key: k, headRows: omap.entries, headBytes: omap.bytes}
	spare := c.host.ownSpace().Spare
	return spare == 0 || omapExpansion*copied.bytesToCopy() <= spare
}

// copyLocally copies an object to another key of its family, where it gets version v once it is complete. It continues
// t, and returns the last transaction, which it does not submit.
func (c *localReplica) copyLocally(t *store.Txn, src localSource, to store.Key, v wire.PGVersion) *store.Txn {
	t.Clone(src.Key, to)
	t.SetVersion(to, store.Version{}, 0)
	t = c.addSlices(t, src.omap, func(t *store.Txn) { t.CloneOmap(src.Key, to) })
	t.SetVersion(to, store.Version(v), src.Info.Modified)
	return t
}
