package pg

import (
	"encoding/binary"
	"encoding/hex"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// missingPrefix is the key prefix of the entries that record missing objects.
const missingPrefix = "missing/"

// missing is the set of objects that are in a replica's log but not in its store.
type missing struct {
	need map[store.Key]wire.PGMissing
	keys []store.Key    // in ascending order
	low  wire.PGVersion // at most the lowest needed version; meaningless if the set is empty
	// stale counts the changes since the object that needed version low left the set; 0 if low is exact.
	stale int

	// interrupted is set if every object in the set is missing only because an interval change interrupted an
	// unacknowledged write to it. In that case the replica still has every acknowledged write (10.7).
	interrupted bool
}

func newMissing() missing { return missing{need: map[store.Key]wire.PGMissing{}} }

// missingOf returns a set that takes over a map. It is much faster than adding the objects one by one.
func missingOf(need map[store.Key]wire.PGMissing) missing {
	s := missing{need: need, keys: sortedKeys(need)}
	s.findLow()
	return s
}

func (s *missing) has(k store.Key) bool { _, ok := s.need[k]; return ok }

// needs reports whether an object is missing at exactly version v.
func (s *missing) needs(k store.Key, v wire.PGVersion) bool {
	m, ok := s.need[k]
	return ok && m.Need == v
}

func (s *missing) len() int { return len(s.keys) }

// degraded returns the number of objects for which the replica may be missing an acknowledged write.
func (s *missing) degraded() int {
	if s.interrupted {
		return 0
	}
	return s.len()
}

// set adds an object or updates its needed version.
func (s *missing) set(k store.Key, m wire.PGMissing) {
	if at, found := slices.BinarySearchFunc(s.keys, k, store.Key.Compare); !found {
		s.keys = slices.Insert(s.keys, at, k)
	}
	old, had := s.need[k]
	s.need[k], s.interrupted = m, false
	if len(s.keys) == 1 || m.Need.Compare(s.low) <= 0 {
		s.low, s.stale = m.Need, 0
	} else if had {
		s.raiseLow(old.Need)
	}
}

// raise records that an object is missing at version v, unless it is already known to need a later version.
func (s *missing) raise(k store.Key, v wire.PGVersion) {
	if s.need[k].Need.Compare(v) <= 0 {
		s.set(k, wire.PGMissing{Object: objectOf(k), Need: v})
	}
}

func (s *missing) remove(k store.Key) {
	if at, found := slices.BinarySearchFunc(s.keys, k, store.Key.Compare); found {
		s.keys = deleteNearFront(s.keys, at)
		need := s.need[k].Need
		delete(s.need, k)
		s.raiseLow(need)
		if len(s.keys) == 0 { // free the memory, because a map never shrinks
			s.need = map[store.Key]wire.PGMissing{}
		}
	}
}

// deleteNearFront deletes an element by closing the gap from the front. Objects are recovered roughly in order, so this
// moves few elements.
func deleteNearFront[T any](list []T, at int) []T {
	copy(list[1:], list[:at])
	return trimFront(list, 1)
}

// raiseLow updates the lowest needed version after version v is no longer needed. A large set is not scanned after
// every change, because that would take quadratic time if clients demand the objects in the order of their versions.
// A value that is too low only delays trimming.
func (s *missing) raiseLow(v wire.PGVersion) {
	const scannedPerChange = 64
	if v == s.low || s.stale > 0 {
		s.stale++
	}
	if s.stale > len(s.keys)/scannedPerChange {
		s.findLow()
	}
}

// findLow recomputes the lowest needed version.
func (s *missing) findLow() {
	s.stale = 0
	first := true
	for _, m := range s.need {
		if first || m.Need.Compare(s.low) < 0 {
			s.low, first = m.Need, false
		}
	}
}

// list returns the missing objects in key order.
func (s *missing) list() []wire.PGMissing {
	var all []wire.PGMissing
	for _, k := range s.keys {
		all = append(all, s.need[k])
	}
	return all
}

// lowestNeed returns a lower bound on the needed versions, or false if nothing is missing.
func (s *missing) lowestNeed() (wire.PGVersion, bool) { return s.low, len(s.keys) > 0 }

// versionKey encodes a version as a key that sorts in version order. Missing-set entries are keyed by version because
// object names can exceed the key length limit, and no two objects share a version.
func versionKey(v wire.PGVersion) string {
	var b [12]byte
	binary.BigEndian.PutUint32(b[:], uint32(v.Epoch))
	binary.BigEndian.PutUint64(b[4:], v.Seq)
	return hex.EncodeToString(b[:])
}

// missingRow returns the key-value entry that records a missing object.
func missingRow(m wire.PGMissing) store.Row {
	return store.Row{Key: missingPrefix + versionKey(m.Need), Value: wire.AppendBody(nil, &m)}
}

// keyOf returns an object's store key.
func (h *host) keyOf(o wire.PGObject) store.Key { return keyIn(h.cfg.PG.Pool, o) }

func keyIn(pool osdmap.PoolID, o wire.PGObject) store.Key {
	return store.Key{Pool: pool, Hash: o.Hash, Namespace: o.Namespace, Name: o.Name, Clone: store.Version(o.Clone)}
}

func objectOf(k store.Key) wire.PGObject {
	return wire.PGObject{Hash: k.Hash, Namespace: k.Namespace, Name: k.Name, Clone: wire.PGVersion(k.Clone)}
}

func keyAt(pool osdmap.PoolID, c wire.Cursor) store.Key {
	return store.Key{Pool: pool, Hash: c.Hash, Namespace: c.Namespace, Name: c.Name, Clone: store.Version(c.Clone)}
}

func cursorAt(k store.Key) wire.Cursor {
	return wire.Cursor{Hash: k.Hash, Namespace: k.Namespace, Name: k.Name, Clone: wire.PGVersion(k.Clone)}
}

// isBeyondCursor reports whether a replica's backfill has yet to reach an object. If so, the replica may have log
// entries for the object, but its data is not valid.
func isBeyondCursor(info *wire.PGInfo, k store.Key) bool {
	if !info.Incomplete {
		return false
	}
	if info.Cursor == (wire.Cursor{}) {
		return true
	}
	return k.Compare(keyAt(k.Pool, info.Cursor)) > 0
}

// changeMissing updates the missing set both in memory and in a transaction. A nil value removes the object from the
// set.
func (c *localReplica) changeMissing(t *store.Txn, changed map[store.Key]*wire.PGMissing) {
	if len(changed) > maxChangedRows {
		c.rebuildMissing(changed)
		c.putMissing(t)
		return
	}
	var rows []store.Row
	keys := sortedKeys(changed)
	for _, k := range keys {
		if old, ok := c.missing.need[k]; ok {
			c.deleteMissingRow(t, old.Need)
			c.missing.remove(k)
		}
	}
	for _, k := range keys {
		if m := changed[k]; m != nil {
			c.missing.set(k, *m)
			rows = append(rows, missingRow(*m))
		}
	}
	c.setMissingRows(t, rows)
}

// rebuildMissing applies many changes to the in-memory missing set.
func (c *localReplica) rebuildMissing(changed map[store.Key]*wire.PGMissing) {
	need, interrupted := c.missing.need, c.missing.interrupted
	for k, m := range changed {
		if m == nil {
			delete(need, k)
		} else {
			need[k], interrupted = *m, false
		}
	}
	c.missing = missingOf(need)
	c.missing.interrupted = interrupted
}

// putMissing overwrites the stored missing set with the in-memory one.
func (c *localReplica) putMissing(t *store.Txn) {
	t.DeleteRows(c.cfg.PG, missingPrefix, afterPrefix(missingPrefix))
	var rows []store.Row
	for _, m := range c.missing.list() {
		rows = append(rows, missingRow(m))
	}
	c.setMissingRows(t, rows)
}

// setMissingRows adds missing-set entries to a transaction. The entries need not be sorted.
func (c *localReplica) setMissingRows(t *store.Txn, rows []store.Row) {
	if len(rows) > 0 {
		slices.SortFunc(rows, func(a, b store.Row) int { return compareStrings(a.Key, b.Key) })
		t.SetRows(c.cfg.PG, rows...)
	}
}

// maxChangedRows is the number of changes above which the whole missing set is rewritten.
const maxChangedRows = 1000

// sortedKeys returns a map's keys in ascending order, so that nothing depends on map iteration order.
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

// deleteMissingRow adds the deletion of a missing object's entry to a transaction. The caller must call removeMissing
// once the transaction is durable.
func (c *localReplica) deleteMissingRow(t *store.Txn, v wire.PGVersion) {
	key := missingPrefix + versionKey(v)
	t.DeleteRows(c.cfg.PG, key, store.AfterRow(key))
}

// removeMissing removes an object from the missing set if its needed version is v.
func (c *localReplica) removeMissing(k store.Key, v wire.PGVersion) {
	if c.missing.needs(k, v) {
		c.missing.remove(k)
	}
}

// corruptHere returns the missing-set entry for a locally corrupt object. It sets Have equal to Need, because the store
// may still hold the needed version, although with corrupt content.
func corruptHere(k store.Key, need wire.PGVersion) *wire.PGMissing {
	return &wire.PGMissing{Object: objectOf(k), Need: need, Have: need}
}

// PGMissing.Have means different things, depending on how it compares with Need. Stored missing sets depend on that
// encoding, so only the next three functions read it.

// priorIn returns the version that a missing set names as the one before need, or zero.
func priorIn(s *missing, k store.Key, need wire.PGVersion) wire.PGVersion {
	if m := s.need[k]; m.Need == need && m.Have.Compare(need) < 0 {
		return m.Have
	}
	return wire.PGVersion{}
}

// hasHadNeeded reports whether the replica has had the version that it needs. Its copy is corrupt or lost, unless the
// entry is Unchecked: then a clone may still have that version (25.9).
func hasHadNeeded(m wire.PGMissing) bool { return m.Have == m.Need }

// legacyTombstone returns the divergent removal that release 0.4 has recorded in an entry, or zero.
func legacyTombstone(m wire.PGMissing) wire.PGVersion {
	if m.Have.Compare(m.Need) <= 0 {
		return wire.PGVersion{}
	}
	return m.Have
}

// applyRepair marks a corrupt or inconsistent local object as missing, or deletes it if remove is set. If discard is
// set it does both, so that a wrong shard with valid checksums cannot become a source for its own repair.
func (c *localReplica) applyRepair(k store.Key, need wire.PGVersion, remove, discard bool) {
	var t store.Txn
	if remove || discard {
		t.Remove(k)
	}
	if discard {
		c.discards++
	}
	if !remove {
		c.changeMissing(&t, map[store.Key]*wire.PGMissing{k: corruptHere(k, need)})
		c.info.WholeAt = wire.PGVersion{} // the object may have been lost, which must not look like a removal
		c.putInfo(&t)
	}
	c.host.submit(&t, nil)
}
