package pg

import (
	"slices"
	"sort"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// pglog is the log of a copy, oldest entry first. If two logs have an entry of the same version, these entries and all before
// them are equal: only the primary of an epoch creates versions of it, and a copy appends an entry only after the one before.
type pglog struct {
	tail    wire.PGVersion // version of the newest entry that was trimmed
	entries []wire.PGEntry
}

// head returns the version of the newest entry.
func (l *pglog) head() wire.PGVersion {
	if len(l.entries) == 0 {
		return l.tail
	}
	return l.entries[len(l.entries)-1].Version
}

// after returns the index of the first entry that is newer than a version.
func (l *pglog) after(v wire.PGVersion) int {
	return sort.Search(len(l.entries), func(i int) bool { return l.entries[i].Version.Compare(v) > 0 })
}

// has reports whether a version is that of an entry, or of the tail.
func (l *pglog) has(v wire.PGVersion) bool {
	if v == l.tail {
		return true
	}
	at := l.after(v)
	return at > 0 && l.entries[at-1].Version == v
}

// common returns the newest version that both logs have. It reports false if they do not overlap.
func common(own, other *pglog) (wire.PGVersion, bool) {
	for i := len(own.entries) - 1; i >= 0; i-- {
		if other.has(own.entries[i].Version) {
			return own.entries[i].Version, true
		}
	}
	return own.tail, other.has(own.tail)
}

func logEntry(e wire.PGEntry) store.LogEntry {
	return store.LogEntry{Version: store.Version(e.Version), Entry: wire.AppendBody(nil, &e)}
}

func logEntries(entries []wire.PGEntry) []store.LogEntry {
	out := make([]store.LogEntry, len(entries))
	for i, e := range entries {
		out[i] = logEntry(e)
	}
	return out
}

// merge replaces the log by the authoritative one. The same transaction notes missing objects and removes divergent ones (5.6).
// auth may be only the newest part of the authoritative log. merge reports false, and changes nothing, if the logs do not
// overlap.
//
// Objects that the log deletes are deleted at once. Ceph notes them as missing, and deletes them during recovery.
func (c *localCopy) merge(t *store.Txn, auth *pglog) bool {
	at, ok := common(&c.log, auth)
	if !ok {
		return false
	}
	divergent := slices.Clone(c.log.entries[c.log.after(at):])
	fresh := auth.entries[auth.after(at):]
	changed := map[store.Key]*wire.PGMissing{}
	removed := map[store.Key]bool{}
	for _, e := range divergent { // the oldest divergent entry of an object has the version before all of them
		k := c.keyOf(e.Object)
		if _, seen := changed[k]; seen || isBeyondCursor(&c.info, k) {
			continue
		}
		removed[k] = true
		changed[k] = nil
		if !e.Prior.IsZero() {
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Prior}
		}
	}
	for _, e := range fresh {
		k := c.keyOf(e.Object)
		if isBeyondCursor(&c.info, k) {
			continue
		}
		if e.Delete {
			changed[k], removed[k] = nil, true
		} else {
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Version, Have: e.Prior}
		}
	}
	for _, k := range sortedKeys(removed) {
		t.Remove(k)
	}
	c.changeMissing(t, changed)
	c.removeResults(divergent)
	if len(divergent) > 0 {
		c.sometimes("pg undoes divergent entries")
		c.logInfo("pg undoes divergent entries", "entries", len(divergent), "after", at.String())
		t.RewindLog(c.cfg.PG, store.Version(at))
	}
	c.log.entries = c.log.entries[:c.log.after(at)]
	if auth.tail.Compare(c.log.tail) < 0 { // the other log goes back further, so more copies can be recovered by log
		c.sometimes("pg takes over a log that reaches further back")
		t.RewindLog(c.cfg.PG, store.Version{})
		c.log = pglog{tail: auth.tail, entries: slices.Clone(auth.entries)}
		t.AppendLog(c.cfg.PG, logEntries(auth.entries)...)
	} else {
		c.log.entries = append(c.log.entries, fresh...)
		t.AppendLog(c.cfg.PG, logEntries(fresh)...)
	}
	c.addResults(c.log.entries)
	c.info.LastUpdate, c.info.LogTail = c.log.head(), c.log.tail
	return true
}

// replaceLog takes over the log of another copy. All objects are backfilled from the start, because none is known to be right
// (5.8, 10.2).
func (c *localCopy) replaceLog(t *store.Txn, auth *pglog, dups []wire.PGDup, dupTail wire.PGVersion) {
	t.RewindLog(c.cfg.PG, store.Version{})
	t.DeleteRows(c.cfg.PG, missingPrefix, afterPrefix(missingPrefix))
	c.missing = newMissing()
	c.log = pglog{tail: auth.tail, entries: slices.Clone(auth.entries)}
	t.AppendLog(c.cfg.PG, logEntries(auth.entries)...)
	c.replaceResults(t, dups, dupTail)
	c.info.LastUpdate, c.info.LogTail = c.log.head(), c.log.tail
	c.info.Incomplete, c.info.Cursor = true, wire.Cursor{}
}

// completeUpto returns the version up to which a copy lacks nothing (last_complete). head is the newest version that is durable
// there.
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

// trim removes the log entries up to a version, and keeps their results as long as allowed (9.1, 9.4). It reports whether there
// were any.
func (c *localCopy) trim(t *store.Txn, to wire.PGVersion) bool {
	n := c.log.after(to)
	if n == 0 {
		return false
	}
	cut := c.log.entries[:n]
	c.keepTrimmedResults(t, cut)
	c.log.tail = cut[n-1].Version
	c.log.entries = slices.Clone(c.log.entries[n:])
	c.info.LogTail = c.log.tail
	t.TrimLog(c.cfg.PG, store.Version(to))
	return true
}
