package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// logMerge describes what a log merge does to the objects (5.6).
type logMerge struct {
	at               wire.PGVersion                // the newest version that both logs contain
	divergent, fresh []wire.PGEntry                // the entries after it, in the local and the authoritative log
	changed          map[store.Key]*wire.PGMissing // changes to the missing set; nil removes an object from it
	removed          map[store.Key]bool            // objects that were deleted, or whose stored version is divergent
}

// divergentObjects returns the changes to the missing set and to the store that rolling back divergent entries needs.
func (c *localReplica) divergentObjects(divergent []wire.PGEntry) (map[store.Key]*wire.PGMissing, map[store.Key]bool) {
	changed := map[store.Key]*wire.PGMissing{}
	removed := map[store.Key]bool{}
	for _, e := range divergent { // an object's oldest divergent entry names the version to roll back to
		k := c.host.keyOf(e.Object)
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

// resolveUnchecked has the backend compare the objects that a log merge marked Unchecked with the store, a slice at a
// time, and then runs the callback. Those that the local store cannot restore stay missing.
func (c *localReplica) resolveUnchecked(then func()) {
	var keys []store.Key
	var entries []wire.PGMissing
	for _, k := range c.missing.keys {
		if m := c.missing.need[k]; m.Unchecked {
			if keys, entries = append(keys, k), append(entries, m); len(keys) == maxChangedRows {
				break
			}
		}
	}
	if len(keys) == 0 {
		then()
		return
	}
	txns := c.host.txns
	c.host.afterDurable(func() {
		read, resolve := c.backend.check(keys, entries)
		c.host.read(func(r store.Reader) any { read(r); return nil }, func(any) {
			if c.host.txns == txns { // otherwise a transaction submitted during the read may have made the result stale
				resolve()
			}
			c.host.afterDurable(func() { c.resolveUnchecked(then) })
		})
	})
}
