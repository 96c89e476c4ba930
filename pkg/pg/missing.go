package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// missingPrefix begins the keys of the rows that store missing objects.
const missingPrefix = "missing/"

// missing is the set of objects that are in a copy's log, but not in its store.
type missing struct {
	need map[store.Key]wire.PGMissing
	keys []store.Key // in ascending order
}

func newMissing() missing { return missing{need: map[store.Key]wire.PGMissing{}} }

func (s *missing) has(k store.Key) bool { _, ok := s.need[k]; return ok }

func (s *missing) len() int { return len(s.keys) }

// set adds an object, or replaces the version that is needed.
func (s *missing) set(k store.Key, m wire.PGMissing) {
	if at, found := slices.BinarySearchFunc(s.keys, k, store.Key.Compare); !found {
		s.keys = slices.Insert(s.keys, at, k)
	}
	s.need[k] = m
}

func (s *missing) remove(k store.Key) {
	if at, found := slices.BinarySearchFunc(s.keys, k, store.Key.Compare); found {
		s.keys = slices.Delete(s.keys, at, at+1)
		delete(s.need, k)
	}
}

// list returns all objects, in order.
func (s *missing) list() []wire.PGMissing {
	var all []wire.PGMissing
	for _, k := range s.keys {
		all = append(all, s.need[k])
	}
	return all
}

// lowestNeed returns the lowest version that is needed. It reports false if nothing is missing.
func (s *missing) lowestNeed() (wire.PGVersion, bool) {
	var low wire.PGVersion
	for i, k := range s.keys {
		if v := s.need[k].Need; i == 0 || v.Compare(low) < 0 {
			low = v
		}
	}
	return low, len(s.keys) > 0
}

// versionKey returns a version as part of a row's key, so that rows are in order of versions. Versions serve as keys because
// names can be longer than keys, and no two objects have the same version.
func versionKey(v wire.PGVersion) string { return fmt.Sprintf("%08x%016x", uint32(v.Epoch), v.Seq) }

// missingRow returns the row that stores a missing object.
func missingRow(m wire.PGMissing) store.Row {
	return store.Row{Key: missingPrefix + versionKey(m.Need), Value: wire.AppendBody(nil, &m)}
}

// keyOf returns the key of an object in the store.
func (h *host) keyOf(o wire.PGObject) store.Key { return keyIn(h.cfg.PG.Pool, o) }

func keyIn(pool osdmap.PoolID, o wire.PGObject) store.Key {
	return store.Key{Pool: pool, Hash: o.Hash, Namespace: o.Namespace, Name: o.Name}
}

func objectOf(k store.Key) wire.PGObject {
	return wire.PGObject{Hash: k.Hash, Namespace: k.Namespace, Name: k.Name}
}

func keyAt(pool osdmap.PoolID, c wire.Cursor) store.Key {
	return store.Key{Pool: pool, Hash: c.Hash, Namespace: c.Namespace, Name: c.Name}
}

func cursorAt(k store.Key) wire.Cursor {
	return wire.Cursor{Hash: k.Hash, Namespace: k.Namespace, Name: k.Name}
}

// isBeyondCursor reports whether backfill of a copy has not reached an object. Then the copy may have log entries of it, but
// its data does not count.
func isBeyondCursor(info *wire.PGInfo, k store.Key) bool {
	if !info.Incomplete {
		return false
	}
	if info.Cursor == (wire.Cursor{}) {
		return true
	}
	return k.Compare(keyAt(k.Pool, info.Cursor)) > 0
}

// changeMissing changes the set of missing objects, in memory and in a transaction. A nil value removes an object from the set.
func (c *localCopy) changeMissing(t *store.Txn, changed map[store.Key]*wire.PGMissing) {
	var rows []store.Row
	keys := sortedKeys(changed)
	rewriteAll := len(keys) > maxChangedRows // single changes could make the transaction too long
	if rewriteAll {
		t.DeleteRows(c.cfg.PG, missingPrefix, afterPrefix(missingPrefix))
	}
	for _, k := range keys {
		if old, ok := c.missing.need[k]; ok {
			if key := missingPrefix + versionKey(old.Need); !rewriteAll {
				t.DeleteRows(c.cfg.PG, key, store.AfterRow(key))
			}
			c.missing.remove(k)
		}
	}
	for _, k := range keys {
		if m := changed[k]; m != nil {
			c.missing.set(k, *m)
			rows = append(rows, missingRow(*m))
		}
	}
	if rewriteAll {
		rows = rows[:0]
		for _, m := range c.missing.list() {
			rows = append(rows, missingRow(m))
		}
	}
	if len(rows) > 0 {
		slices.SortFunc(rows, func(a, b store.Row) int { return compareStrings(a.Key, b.Key) })
		t.SetRows(c.cfg.PG, rows...)
	}
}

// maxChangedRows is the number of changes above which all rows are written again.
const maxChangedRows = 1000

// sortedKeys returns the keys of a map in ascending order, so that nothing depends on the order of the map.
func sortedKeys[V any](m map[store.Key]V) []store.Key {
	keys := make([]store.Key, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, store.Key.Compare)
	return keys
}

func compareStrings(a, b string) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// deleteMissingRow deletes the row of a missing object in a transaction. When that is durable, the caller must call
// removeMissing.
func (c *localCopy) deleteMissingRow(t *store.Txn, k store.Key, v wire.PGVersion) {
	key := missingPrefix + versionKey(v)
	t.DeleteRows(c.cfg.PG, key, store.AfterRow(key))
}

// removeMissing removes an object from the set of missing ones, if that version was needed.
func (c *localCopy) removeMissing(k store.Key, v wire.PGVersion) {
	if m, ok := c.missing.need[k]; ok && m.Need == v {
		c.missing.remove(k)
	}
}

// damagedHere returns the entry in the set of missing objects for one that is damaged. Have equals Need, because the store may
// have the needed version.
func damagedHere(k store.Key, need wire.PGVersion) *wire.PGMissing {
	return &wire.PGMissing{Object: objectOf(k), Need: need, Have: need}
}

// applyRepair makes a wrong object on this copy missing, or removes it.
func (c *localCopy) applyRepair(k store.Key, need wire.PGVersion, remove bool) {
	var t store.Txn
	if remove {
		t.Remove(k)
	} else {
		c.changeMissing(&t, map[store.Key]*wire.PGMissing{k: damagedHere(k, need)})
	}
	c.submit(&t, nil)
}
