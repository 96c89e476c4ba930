package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A log merge leaves an object in the store for as long as the object is missing, even if its last write is divergent.
// That copy may be the only intact one (5.6).

// divergentObjects returns the changes to the missing set and to the store that rolling back divergent entries needs.
func (c *localCopy) divergentObjects(divergent []wire.PGEntry) (map[store.Key]*wire.PGMissing, map[store.Key]bool) {
	changed := map[store.Key]*wire.PGMissing{}
	removed := map[store.Key]bool{}
	for _, e := range divergent { // an object's oldest divergent entry names the version to roll back to
		k := c.keyOf(e.Object)
		if _, seen := changed[k]; seen || isMarker(&e) || isBeyondCursor(&c.info, k) {
			continue
		}
		removed[k] = true
		changed[k] = nil
		if !e.Prior.IsZero() {
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Prior}
		}
	}
	return changed, removed
}

// rollBackObjects adds a log merge's changes to the store to t. at is the newest version that both logs contain.
func (c *localCopy) rollBackObjects(t *store.Txn, at wire.PGVersion, divergent, fresh []wire.PGEntry,
	changed map[store.Key]*wire.PGMissing, removed map[store.Key]bool) {
	if c.isErasure() {
		c.undoInsteadOfRemoving(t, at, divergent, fresh, changed, removed)
	} else {
		c.noteDivergentRemovals(divergent, changed)
		c.markSnapshotSources(divergent, fresh, changed)
	}
	for _, k := range sortedKeys(removed) {
		if changed[k] == nil || c.isErasure() {
			t.Remove(k)
		}
	}
}

// noteDivergentRemovals marks the objects that a divergent write has removed, by setting Have to that write's version.
// The removal leaves no copy behind to show that it could be adopted (5.17).
func (c *localCopy) noteDivergentRemovals(divergent []wire.PGEntry, changed map[store.Key]*wire.PGMissing) {
	for _, e := range divergent {
		if m := changed[c.keyOf(e.Object)]; m != nil && e.Version.Compare(m.Need) > 0 {
			if m.Have = (wire.PGVersion{}); e.Delete {
				m.Have = e.Version
			}
		}
	}
}
