package pg

import (
	"errors"
	"slices"

	"zeph/internal/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, a replica holds one shard of each object's data, and all of the log, attributes and omaps.
// A write that reached too few shards cannot be decoded, so the store keeps what each write replaces until the write is
// settled, which means that no peering can undo it any more (23.6).

// isErasure reports whether the PG belongs to an erasure-coded pool.
func (h *host) isErasure() bool { return h.pool.K > 0 }

// code returns the pool's erasure code.
func (h *host) code() erasure.Code {
	return erasure.Code{K: int(h.pool.K), M: int(h.pool.Size - h.pool.K)}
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

// isSettled reports whether this replica knows that a write can no longer be undone.
func (c *localCopy) isSettled(v wire.PGVersion) bool { return v.Compare(c.info.Settled) <= 0 }

// unsettled returns the log entries that may still be undone.
func (c *localCopy) unsettled() []wire.PGEntry { return c.log.entries[c.log.after(c.info.Settled):] }

// settle makes the writes up to v final by dropping the undo data that the store keeps for them. The caller must
// persist v, in the info or in a log entry.
func (c *localCopy) settle(t *store.Txn, v wire.PGVersion) {
	// A backfill target may learn that writes are settled before it has received them.
	if v = earlier(v, c.log.head()); !c.isSettled(v) {
		c.info.Settled = v
		t.Settle(c.cfg.PG, store.Version(v))
	}
}

// held returns the version up to which this replica has its shard of every unsettled write.
func (c *localCopy) held() wire.PGVersion {
	for _, e := range c.unsettled() {
		m, missing := c.missing.need[c.keyOf(e.Object)]
		// If the object is missing only because of a newer entry adopted from the authoritative log, the store still
		// has the shard that e wrote.
		isOwn := c.info.Adopted && e.Version.Compare(c.info.OwnHead) <= 0 && m.Need != e.Version
		if missing && !m.Unchecked && !isOwn {
			return c.log.before(e.Version)
		}
	}
	return c.log.head()
}

// activateShard updates a shard's info for an activation, after the log has been merged and before info.les is raised.
// ownHead is where the log ended before the merge.
func (c *localCopy) activateShard(t *store.Txn, shard uint8, settled, ownHead wire.PGVersion, target bool) {
	if !c.isErasure() {
		return
	}
	c.info.Shard, c.info.Settled = shard, earlier(c.info.Settled, c.log.head())
	c.settle(t, settled)

	// A candidate that is missing a write is evidence that the write was never acknowledged. The merge must not erase
	// that evidence while the write may still turn out to be undecodable (23.18).
	if c.info.Adopted {
		ownHead = c.info.OwnHead
	}
	c.forgetOwnHead()
	if !target && isCandidate(&c.info, c.info.HistoryLES) && later(ownHead, settled).Compare(c.log.head()) < 0 {
		c.info.Adopted, c.info.OwnHead = true, ownHead
	}
}

// forgetOwnHead discards the record of where this replica's log ended before it adopted entries from the authoritative
// log. It must be called before the PG serves, because clients may then see the adopted entries.
func (c *localCopy) forgetOwnHead() { c.info.Adopted, c.info.OwnHead = false, wire.PGVersion{} }

// undoInsteadOfRemoving adapts a log merge to an erasure-coded pool (23.9). A replicated pool removes the objects of
// divergent entries and fetches them again, but removing a shard could leave fewer than k. The store therefore undoes
// those entries instead, and checkUndone later verifies that the objects were restored. checkUndone also applies the
// unsettled deletions, each of which needs its own transaction to be undoable.
//
// changed and removed are merge's changes to the missing set and to the store.
func (c *localCopy) undoInsteadOfRemoving(t *store.Txn, at wire.PGVersion, divergent, fresh []wire.PGEntry,
	changed map[store.Key]*wire.PGMissing, removed map[store.Key]bool) {
	if len(divergent) > 0 {
		t.Undo(c.cfg.PG, store.Version(at))
	}
	last := map[store.Key]*wire.PGEntry{} // each object's newest fresh entry, or else its oldest divergent one
	for i := range slices.Backward(divergent) {
		last[c.keyOf(divergent[i].Object)] = &divergent[i]
	}
	settled := c.info.Settled
	for i := range fresh {
		last[c.keyOf(fresh[i].Object)], settled = &fresh[i], later(settled, fresh[i].Settled)
	}
	for _, k := range sortedKeys(removed) {
		e := last[k]
		isFresh := len(fresh) > 0 && (&pglog{at, fresh}).has(e.Version)
		switch {
		case isFresh && e.Delete && e.Version.Compare(settled) <= 0:
			continue
		case changed[k] == nil:
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Version, Delete: true, Unchecked: true}
		case !isFresh:
			changed[k].Unchecked = true
		}
		delete(removed, k)
	}
}

// undoBeforeReplacing undoes a shard's divergent writes before its log is replaced by auth.
func (c *localCopy) undoBeforeReplacing(t *store.Txn, auth *pglog) {
	at, ok := common(&c.log, auth)
	// Without a common entry, only the writes past the end of auth are known to be divergent.
	if !ok || len(c.log.entries) == 0 {
		at = auth.head()
	}
	t.Undo(c.cfg.PG, store.Version(at))
}

// checkUndone compares the objects that a log merge marked Unchecked with the store, and then runs the callback. An
// undo does not restore an object if the store never applied the write or has dropped its undo data. Such objects stay
// missing. Replicated pools mark objects for another reason; see markSnapshotSources.
func (c *localCopy) checkUndone(then func()) {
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
	txns, sharded := c.txns, c.isErasure()
	c.afterDurable(func() {
		stored, sources := make([]storedShard, len(keys)), make([]localSource, len(keys))
		c.read(func(r store.Reader) any {
			for i, k := range keys {
				if sharded {
					stored[i] = statShard(r, k)
				} else {
					sources[i] = readLocalSource(r, k, entries[i])
				}
			}
			return nil
		}, func(any) {
			switch {
			case c.txns != txns: // a transaction submitted during the read may have made the result stale
			case sharded:
				c.resolveUnchecked(keys, stored)
			default:
				c.resolveFromSources(keys, sources)
			}
			c.afterDurable(func() { c.checkUndone(then) })
		})
	})
}

func (c *localCopy) resolveUnchecked(keys []store.Key, stored []storedShard) {
	changed := map[store.Key]*wire.PGMissing{}
	for i, k := range keys {
		m := c.missing.need[k]
		changed[k] = nil
		switch {
		case m.Delete && !stored[i].isAbsent():
			var t store.Txn
			if !c.isSettled(m.Need) && c.log.has(m.Need) {
				t.Keep(c.cfg.PG, store.Version(m.Need))
			}
			t.Remove(k)
			c.submit(&t, nil)
		case !m.Delete && !stored[i].is(m.Need, c.info.Shard):
			c.sometimes("pg cannot restore a shard by undoing a write")
			changed[k] = &wire.PGMissing{Object: m.Object, Need: m.Need}
		}
	}
	var t store.Txn
	c.changeMissing(&t, changed)
	c.submit(&t, nil)
}

// storedShard is the result of reading an object's record.
type storedShard struct {
	store.Info
	err error
}

func statShard(r store.Reader, k store.Key) storedShard {
	info, err := r.Stat(k)
	return storedShard{info, err}
}

func (s storedShard) isAbsent() bool { return errors.Is(s.err, store.ErrNotFound) }

// is reports whether the record has the given version and shard number, which is 0 in a replicated pool.
func (s storedShard) is(v wire.PGVersion, shard uint8) bool {
	return s.err == nil && wire.PGVersion(s.Version) == v && s.Shard == shard
}

// uncover makes version v of an object readable on a replica that was not activated, by undoing the newer writes that
// replaced it, and then runs the callback. The primary requests only an object's newest version, so its request proves
// that those writes and all later ones are divergent (23.12).
func (c *localCopy) uncover(k store.Key, v wire.PGVersion, then func()) {
	covers := func(e wire.PGEntry) bool { return e.Object == objectOf(k) && e.Prior == v }
	if at := slices.IndexFunc(c.unsettled(), covers); at >= 0 {
		c.sometimes("pg stray undoes a write to uncover a shard")
		end := c.log.before(c.unsettled()[at].Version)
		var t store.Txn
		c.merge(&t, &pglog{tail: end})
		c.putInfo(&t)
		c.submit(&t, nil)
	}
	c.afterDurable(func() { c.checkUndone(then) })
}

// wholeBlocksEnd rounds an offset up to a block boundary.
func wholeBlocksEnd(offset uint64) uint64 {
	return (offset + store.BlockSize - 1) / store.BlockSize * store.BlockSize
}
