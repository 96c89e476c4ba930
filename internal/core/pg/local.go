package pg

import (
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// localReplica is this OSD's replica of the PG, excluding object data. Its methods update the in-memory fields and add
// the same change to a transaction, so the fields reflect what has been submitted to the store. A crash can roll back
// submitted transactions, so a reply that depends on a transaction must wait until it is durable (5.2).
type localReplica struct {
	*env
	backend      undoBackend
	info         wire.PGInfo
	log          pglog
	index        logIndex
	names        nameLength
	trimmingIn   uint64 // the intervalSeq in which trimRest is at work; 0 if it is not
	missing      missing
	unsure       bool                    // this replica may have lost objects
	disjoint     bool                    // see wire.PGInfo.Disjoint
	discards     uint64                  // number of objects that repairs have removed until they are recovered
	replicated   wire.PGVersion          // the writes up to here have reached two replicas; not stored
	temps        map[store.Key]*omapSize // the objects that are being assembled, and their omaps so far
	results      results
	stats        store.PGStats // object and byte counts, as last read from the store
	statsRead    time.Duration // when stats were last requested
	statsWritten uint64        // counts.writeBytes when stats were last requested
	statsTxns    uint64        // value of host.txns after the last transaction known to be reflected in stats
}

// load initializes the replica from its stored image, whose log and results it takes over.
func (c *localReplica) load(img *Image) {
	c.info, c.stats, c.unsure = img.Info, img.Stats, img.Unsure
	if c.info.Audit == wire.AuditUnknown {
		c.noteOlderImage(img)
	}
	c.compactPast()
	c.clearTemps(img.temps)
	c.narrow(pglog{tail: img.Info.LogTail, entries: img.Log}, img.Dups, img.Missing)
	c.info.LastUpdate = c.log.head() // the stored LastUpdate may be stale, because writes update only the log
	if n := len(img.Log); n > 0 {
		c.info.Settled = later(c.info.Settled, img.Log[n-1].Settled)
	}
}

// describe returns this replica's info in the form that is sent to peers.
func (c *localReplica) describe() wire.PGInfo {
	info := c.info
	info.Epoch = c.Epoch()
	info.Missing, info.Interrupted = uint64(c.missing.len()), c.missing.len() > 0 && c.missing.interrupted
	info.Objects, info.Bytes = c.stats.Objects, c.stats.Bytes
	info.Unsure, info.LogShare = c.unsure, c.cfg.Logs.share()
	info.Confirmed, info.Unconfirmed = 0, c.isUnconfirmed()
	info.Removals, info.RemovalTail = nil, wire.PGVersion{}
	info.Held, info.Disjoint = c.backend.held(), c.disjoint
	return info
}

// putInfo writes the replica's info as part of transaction t.
func (c *localReplica) putInfo(t *store.Txn) {
	// keep the stored epoch if a split happens before the PG has a map (its maps were trimmed)
	c.info.Epoch = max(c.info.Epoch, c.Epoch())
	c.noteBorn()
	c.checkInfo()
	t.SetInfo(c.cfg.PG, wire.AppendBody(nil, &c.info))
}

// mergeHistory merges in the history from another replica's info. The next putInfo persists it.
func (c *localReplica) mergeHistory(info *wire.PGInfo) {
	c.info.HistoryLES = max(c.info.HistoryLES, info.HistoryLES)
	c.info.LEC = max(c.info.LEC, info.LEC)
	c.info.Cleared = max(c.info.Cleared, info.Cleared)
	c.mergeScrubs(info)
	past := slices.Clone(c.info.Past)
	for _, iv := range info.Past {
		has := func(own wire.PGInterval) bool { return iv.First <= own.Last && own.First <= iv.Last }
		if !slices.ContainsFunc(past, has) && iv.Last < c.iv.First {
			past = append(past, iv)
		}
	}
	slices.SortFunc(past, func(a, b wire.PGInterval) int { return int(a.First) - int(b.First) })
	c.info.Past = slices.DeleteFunc(past, func(iv wire.PGInterval) bool { return iv.Last < c.info.Cleared })
	c.compactPast()
}

// wasActive reports whether a replica took part in the newest interval that is known to have been active (5.4). It
// compares the replica's own last_epoch_started (les) with the newest one in the PG's history (historyLES).
func wasActive(les, historyLES osdmap.Epoch) bool { return les > 0 && les >= historyLES }

// span returns the range of keys that belong to the PG.
func (c *localReplica) span() store.Span { return store.SpanOf(c.cfg.PG, c.info.PGNum) }

// keyFor returns the store key of a client's object, and false if the object belongs to another PG.
func (c *localReplica) keyFor(t *wire.Target) (store.Key, bool) {
	o := placement.Object{Name: t.Object, Namespace: t.Namespace, Key: t.Key}
	k := store.Key{Pool: c.cfg.PG.Pool, Hash: o.Hash(&c.pool), Namespace: t.Namespace, Name: t.Object}
	return k, c.span().Has(k)
}

// isMisnamed reports whether an object's name does not match its hash. This is true of objects placed by a locator key,
// and of records whose key is corrupt.
func isMisnamed(k store.Key, pool *osdmap.Pool) bool {
	return placement.Object{Name: k.Name, Namespace: k.Namespace}.Hash(pool) != k.Hash
}

// nextVersion returns the version to assign to the next write.
func (c *localReplica) nextVersion() wire.PGVersion {
	return wire.PGVersion{Epoch: c.Epoch(), Seq: c.info.LastUpdate.Seq + 1}
}

// extent specifies how much of a write a replica applies.
type extent uint8

const (
	fullWrite extent = iota // log entry and object
	logOnly                 // only the log entry, because backfill has not reached the object
	// only the log entry; the object is marked missing because the replica does not have the version that the write
	// modifies
	logAndMissing
)

// apply applies a write to this replica, updating the object, the log and the info in one transaction.
func (c *localReplica) apply(sub *wire.SubWrite, k store.Key, bulk []byte, how extent, then func()) {
	// A decoded string keeps its whole message in memory, and the log outlives the message.
	k.Namespace, k.Name = strings.Clone(k.Namespace), strings.Clone(k.Name)
	e := wire.PGEntry{
		Version: sub.Version, Object: objectOf(k), Prior: sub.Prior, Delete: deletes(sub.Steps),
		Asker: sub.Asker, Code: sub.Code, Modified: sub.Modified, Settled: sub.Settled,
	}
	c.checkWrite(sub.Version)
	c.dropTemp(k)
	t := c.cfg.Txns.get()
	t.Ops = slices.Grow(t.Ops, len(sub.Steps)+2) // capacity for the steps, version and log entry
	c.backend.keep(t, sub.Version, sub.Settled)
	if how == logAndMissing {
		c.changeMissing(t, map[store.Key]*wire.PGMissing{k: {Object: e.Object, Need: e.Version}})
	}
	if how == fullWrite {
		addSteps(t, k, sub.Steps, bulk)
		if !e.Delete && len(sub.Steps) > 0 {
			t.SetShardVersion(k, store.Version(sub.Version), modifiedBy(sub.Steps, sub.Modified), c.info.Shard)
		}
		// Handle the special writes that the primary issues to give up on unfound objects: a revert, or
		// the deletion or replacement of a missing object.
		switch {
		case len(sub.Steps) == 0:
			c.applyRevert(t, sub, k)
		case (e.Delete || sub.Replaces) && c.missing.has(k):
			c.changeMissing(t, map[store.Key]*wire.PGMissing{k: nil})
		}
	}
	t.AppendLog(c.cfg.PG, logEntry(e))
	c.log.entries = append(c.log.entries, e)
	c.info.LastUpdate = e.Version
	if len(c.iv.Acting) > 1 {
		c.replicated = later(c.replicated, sub.Complete)
	}
	c.results.note(e.Asker)
	c.trim(t, sub.Trim)
	c.host.submit(t, then)
	c.trimRest(sub.Trim)
}

// applyRevert applies a revert, which is a write with no steps (see reverter). The primary assigns the new version to
// its existing copy of the object, and the other replicas mark the object as missing.
func (c *localReplica) applyRevert(t *store.Txn, sub *wire.SubWrite, k store.Key) {
	if c.iv.Primary != c.cfg.OSD {
		c.changeMissing(t, map[store.Key]*wire.PGMissing{k: {Object: objectOf(k), Need: sub.Version}})
		return
	}
	c.changeMissing(t, map[store.Key]*wire.PGMissing{k: nil})
	if isLossMarker(sub.Modified) {
		t.Remove(k)
	}
	t.SetVersion(k, store.Version(sub.Version), sub.Modified)
}
