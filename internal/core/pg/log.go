package pg

import (
	"slices"
	"sort"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// pglog is a replica's log, oldest entry first. If two logs contain an entry with the same version, they are identical
// up to and including that entry. This holds because only an epoch's primary creates versions in that epoch, and a
// replica appends an entry only after its predecessor.
//
// A split removes the entries of objects that now belong to the other PG, which leaves gaps in the log. The last entry
// of each epoch is always kept, if necessary as an empty marker, so the log still shows which versions belong to its
// history (21.3).
type pglog struct {
	tail    wire.PGVersion // version of the newest trimmed entry
	entries []wire.PGEntry
}

// head returns the version of the newest entry.
func (l *pglog) head() wire.PGVersion {
	if len(l.entries) == 0 {
		return l.tail
	}
	return l.entries[len(l.entries)-1].Version
}

// after returns the index of the first entry that is newer than v.
func (l *pglog) after(v wire.PGVersion) int {
	return sort.Search(len(l.entries), func(i int) bool { return l.entries[i].Version.Compare(v) > 0 })
}

// has reports whether v belongs to the log's history: v is the tail, an entry in the log, or an entry that a split has
// removed. The versions of an epoch form a single chain, so if the log contains one of them, all earlier versions of
// that epoch are part of its history.
func (l *pglog) has(v wire.PGVersion) bool {
	if v.Compare(l.tail) <= 0 {
		return v == l.tail
	}
	at := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].Version.Compare(v) >= 0 })
	return at < len(l.entries) && l.entries[at].Version.Epoch == v.Epoch
}

// common returns the newest version that both logs contain, or false if they do not overlap.
func common(own, other *pglog) (wire.PGVersion, bool) {
	for i := len(own.entries) - 1; i >= 0; i-- {
		if other.has(own.entries[i].Version) {
			return own.entries[i].Version, true
		}
	}
	if own.has(other.tail) { // the other log's tail may fall in a gap left by a split
		return other.tail, true
	}
	return own.tail, other.has(own.tail)
}

func earlier(a, b wire.PGVersion) wire.PGVersion {
	if b.Compare(a) < 0 {
		return b
	}
	return a
}

func later(a, b wire.PGVersion) wire.PGVersion {
	if b.Compare(a) > 0 {
		return b
	}
	return a
}

func logEntry(e wire.PGEntry) store.LogEntry {
	const fixed = 80 // typical size of an encoded entry without its object's name
	b := make([]byte, 0, fixed+len(e.Object.Namespace)+len(e.Object.Name))
	return store.LogEntry{Version: store.Version(e.Version), Entry: e.AppendCBOR(b)}
}

func logEntries(entries []wire.PGEntry) []store.LogEntry {
	out := make([]store.LogEntry, len(entries))
	for i, e := range entries {
		out[i] = logEntry(e)
	}
	return out
}

// adoptLog merges the log that an activation carries, or replaces the log with it if the replica is to be backfilled
// from scratch. It returns false if the logs do not overlap.
func (c *localReplica) adoptLog(t *store.Txn, a *wire.PGActivate) bool {
	auth := &pglog{tail: a.Since, entries: a.Entries}
	if !a.Restart {
		return c.merge(t, auth)
	}
	c.replaceLog(t, auth, a.Dups, &a.Info)
	return true
}

// merge replaces the log with the authoritative one, recording missing objects and removing divergent ones in the same
// transaction (5.6). auth may be just a suffix of the authoritative log. If the logs do not overlap, merge changes
// nothing and returns false.
//
// If the authoritative log records the deletion of an object, merge deletes the object immediately. Ceph instead marks
// it as missing and deletes it during recovery.
func (c *localReplica) merge(t *store.Txn, auth *pglog) bool {
	at, ok := common(&c.log, auth)
	if !ok {
		return false
	}
	divergent := slices.Clone(c.log.entries[c.log.after(at):])
	fresh := auth.entries[auth.after(at):]
	if kept := (pglog{c.log.tail, c.log.entries[:c.log.after(at)]}); kept.head() != at {
		c.host.sometimes("pg undoes entries up to a gap in its log")
		// A split removed the entry for the newest common version. After the rollback that version is the last of its
		// epoch, so insert a marker entry for it.
		fresh = slices.Concat([]wire.PGEntry{{Version: at}}, fresh)
		at = kept.head()
	}
	changed, removed := c.divergentObjects(divergent)
	for _, e := range fresh {
		k := c.host.keyOf(e.Object)
		if isMarker(&e) || isBeyondCursor(&c.info, k) {
			continue
		}
		if e.Delete {
			changed[k], removed[k] = nil, true
		} else {
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Version, Have: e.Prior}
		}
	}
	restored := c.backend.rollBack(t, &logMerge{at, divergent, fresh, changed, removed})
	hadAll := wasActive(c.info.LES, c.info.HistoryLES) && !c.isUnconfirmed() && c.missing.degraded() == 0
	c.changeMissing(t, changed)
	c.missing.interrupted = hadAll && restored
	if len(divergent) > 0 {
		c.host.sometimes("pg undoes divergent entries")
		c.host.logInfo("pg rolls back divergent entries", "entries", len(divergent), "after", at.String())
		t.RewindLog(c.cfg.PG, store.Version(at))
	}
	c.log.entries = c.log.entries[:c.log.after(at)]
	// Adopt the whole authoritative log if it has older entries than the local log, so that more replicas can recover
	// from the log instead of needing backfill.
	if auth.tail.Compare(c.log.tail) < 0 {
		c.host.sometimes("pg takes over a log that reaches further back")
		t.RewindLog(c.cfg.PG, store.Version{})
		c.log = pglog{tail: auth.tail, entries: slices.Clone(auth.entries)}
		t.AppendLog(c.cfg.PG, logEntries(auth.entries)...)
	} else {
		c.log.entries = append(c.log.entries, fresh...)
		t.AppendLog(c.cfg.PG, logEntries(fresh)...)
	}
	c.results.index, c.index = nil, logIndex{}
	c.info.LastUpdate, c.info.LogTail = c.log.head(), c.log.tail
	c.checkMerged(auth)
	return true
}

// replaceLog adopts another replica's log. Backfill restarts from scratch, because no object is known to be correct
// (5.8, 10.2).
func (c *localReplica) replaceLog(t *store.Txn, auth *pglog, dups []wire.PGDup, from *wire.PGInfo) {
	t.RewindLog(c.cfg.PG, store.Version{})
	t.DeleteRows(c.cfg.PG, missingPrefix, afterPrefix(missingPrefix))
	c.restartBackfill()
	c.log = pglog{tail: auth.tail, entries: slices.Clone(auth.entries)}
	t.AppendLog(c.cfg.PG, logEntries(auth.entries)...)
	c.replaceResults(t, dups, from)
	c.info.LastUpdate, c.info.LogTail = c.log.head(), c.log.tail
}

// neverServed is the WholeLES of a replica that was empty when its backfill started. No PG is active in epoch 1.
const neverServed osdmap.Epoch = 1

// restartBackfill marks the replica as incomplete from its first object on, and empties its missing set in memory.
func (c *localReplica) restartBackfill() {
	if !c.info.Incomplete && c.missing.len() == 0 && !c.unsure {
		c.info.WholeLES = max(c.info.LES, neverServed)
	}
	c.noteWhole()
	c.info.Removals, c.info.RemovalTail = c.lastRemovals()
	c.info.Incomplete, c.info.Cursor, c.missing = true, wire.Cursor{}, newMissing()
}

// completeUpto returns the version up to which a replica has every object (last_complete). head is the newest version
// that is durable on that replica.
func completeUpto(head wire.PGVersion, m *missing) wire.PGVersion {
	low, any := m.lowestNeed()
	if !any {
		return head
	}
	before := wire.PGVersion{Epoch: low.Epoch, Seq: low.Seq - 1}
	if before.Compare(head) < 0 {
		return before
	}
	return head
}

// trimFront returns s without its first n elements. It copies the remainder only if that frees much of the memory. A
// busy PG trims just a few elements at a time, and their memory is freed anyway when append next reallocates the slice.
func trimFront[T any](s []T, n int) []T {
	const many = 128
	if n > len(s)/2 || n > max(many, len(s)/8) {
		return slices.Clone(s[n:])
	}
	return s[n:]
}
