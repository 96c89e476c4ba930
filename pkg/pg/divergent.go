package pg

import (
	"slices"

	"github.com/cespare/xxhash/v2"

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

// noteDivergentRemovals marks the objects that a divergent write has removed, by setting Have to that write's version.
// The removal leaves no copy behind to show that it could be adopted (5.17).
func (c *localReplica) noteDivergentRemovals(divergent []wire.PGEntry, changed map[store.Key]*wire.PGMissing) {
	for _, e := range divergent {
		if m := changed[c.keyOf(e.Object)]; m != nil && e.Version.Compare(m.Need) > 0 {
			if m.Have = (wire.PGVersion{}); e.Delete {
				m.Have = e.Version
			}
		}
	}
}

// reportRemoval amends the reply to a pull if this replica has no copy because of a removal. Otherwise it would
// seem never to have had the object (H161, H181). A stray still has the removal in its log.
func (c *localReplica) reportRemoval(k store.Key, need wire.PGVersion, p *wire.PGPush) {
	if !p.Absent || !p.Have.IsZero() {
		return
	}
	var removal wire.PGVersion
	if m := c.missing.need[k]; m.Have.Compare(m.Need) > 0 {
		removal = m.Have
	} else if e := c.lastLogged(k); e != nil && e.Delete {
		removal = e.Version
	} else {
		removal = removalOf(k, c.info.Removals)
	}
	if removal.Compare(need) > 0 {
		p.Have, p.Delete = removal, true
	} else {
		p.Removed = removal
	}
}

// maxRemovals limits PGInfo.Removals. Only the newest entries of a log can be divergent.
const maxRemovals = 128

// lastRemovals returns this replica's last removals. A backfill target keeps those from before its log was replaced.
func (c *localReplica) lastRemovals() (removals []wire.PGRemoval) {
	if c.info.Incomplete {
		return c.info.Removals
	}
	add := func(k store.Key, v wire.PGVersion) {
		if !k.IsClone() && len(removals) < maxRemovals {
			removals = append(removals, wire.PGRemoval{Name: nameHash(k), Version: v})
		}
	}
	for _, k := range c.missing.keys {
		if m := c.missing.need[k]; m.Have.Compare(m.Need) > 0 {
			add(k, m.Have)
		}
	}
	for _, e := range slices.Backward(c.log.entries) {
		if e.Delete {
			add(c.keyOf(e.Object), e.Version)
		}
	}
	return removals
}

// removalOf returns the version at which a list from lastRemovals says that an object was removed, or zero (H171).
func removalOf(k store.Key, removals []wire.PGRemoval) wire.PGVersion {
	for _, r := range removals {
		if r.Name == nameHash(k) && !k.IsClone() {
			return r.Version
		}
	}
	return wire.PGVersion{}
}

func nameHash(k store.Key) uint64 { return xxhash.Sum64String(k.Namespace + "\x00" + k.Name) }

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
	txns := c.txns
	c.afterDurable(func() {
		read, resolve := c.backend.check(keys, entries)
		c.read(func(r store.Reader) any { read(r); return nil }, func(any) {
			if c.txns == txns { // otherwise a transaction submitted during the read may have made the result stale
				resolve()
			}
			c.afterDurable(func() { c.resolveUnchecked(then) })
		})
	})
}
