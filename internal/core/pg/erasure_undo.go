package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, a replica holds one shard of each object's data, and all of the log, attributes and omaps.
// A write that reached too few shards cannot be decoded, so the store keeps what each write replaces until the write is
// settled, which means that no peering can undo it any more (23.6).

// erasureUndo is the undoBackend of an erasure-coded pool.
type erasureUndo struct{ *localReplica }

// isSettled reports whether this replica knows that a write can no longer be undone.
func (c *localReplica) isSettled(v wire.PGVersion) bool { return v.Compare(c.info.Settled) <= 0 }

// unsettled returns the log entries that may still be undone.
func (c erasureUndo) unsettled() []wire.PGEntry { return c.log.entries[c.log.after(c.info.Settled):] }

// settleUpTo makes the writes up to v final by dropping the undo data that the store keeps for them. The caller must
// persist v, in the info or in a log entry.
func (c erasureUndo) settleUpTo(t *store.Txn, v wire.PGVersion) {
	// A backfill target may learn that writes are settled before it has received them.
	if v = earlier(v, c.log.head()); !c.isSettled(v) {
		c.info.Settled = v
		t.Settle(c.cfg.PG, store.Version(v))
	}
}

func (c erasureUndo) keep(t *store.Txn, v, settled wire.PGVersion) {
	c.settleUpTo(t, settled)
	if !c.isSettled(v) {
		t.Keep(c.cfg.PG, store.Version(v))
	}
}

func (c erasureUndo) settle(t *store.Txn, h *wire.PGHistory) {
	c.settleUpTo(t, h.Settled)
	if h.HistoryLES >= c.iv.First {
		c.forgetOwnHead()
	}
}

// held returns the version up to which this replica has its shard of every unsettled write.
func (c erasureUndo) held() wire.PGVersion {
	for _, e := range c.unsettled() {
		m, missing := c.missing.need[c.host.keyOf(e.Object)]
		// If the object is missing only because of a newer entry adopted from the authoritative log, the store still
		// has the shard that e wrote.
		isOwn := c.info.Adopted && e.Version.Compare(c.info.OwnHead) <= 0 && m.Need != e.Version
		if missing && !m.Unchecked && !isOwn {
			return c.log.before(e.Version)
		}
	}
	return c.log.head()
}

func (c erasureUndo) activate(t *store.Txn, a *wire.PGActivate) bool {
	ownHead := c.log.head()
	if a.Restart {
		c.undoBeforeReplacing(t, &pglog{tail: a.Since, entries: a.Entries})
	}
	if !c.adoptLog(t, a) {
		return false
	}
	c.activateShard(t, a.Shard, a.Info.Settled, ownHead, a.Target)
	return true
}

// activateShard updates a shard's info for an activation, after the log has been merged and before info.les is raised.
// ownHead is where the log ended before the merge.
func (c erasureUndo) activateShard(t *store.Txn, shard uint8, settled, ownHead wire.PGVersion, target bool) {
	c.info.Shard, c.info.Settled = shard, earlier(c.info.Settled, c.log.head())
	c.settleUpTo(t, settled)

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
func (c erasureUndo) forgetOwnHead() { c.info.Adopted, c.info.OwnHead = false, wire.PGVersion{} }

// rollBack has the store undo the divergent entries, because removing their shards could leave fewer than k (23.9).
// check later verifies that the objects were restored. It also applies the unsettled deletions, each of which needs its
// own transaction to be undoable.
func (c erasureUndo) rollBack(t *store.Txn, m *logMerge) bool {
	at, divergent, fresh, changed := m.at, m.divergent, m.fresh, m.changed
	if len(divergent) > 0 {
		t.Undo(c.cfg.PG, store.Version(at))
	}
	last := map[store.Key]*wire.PGEntry{} // each object's newest fresh entry, or else its oldest divergent one
	for i := range slices.Backward(divergent) {
		last[c.host.keyOf(divergent[i].Object)] = &divergent[i]
	}
	settled := c.info.Settled
	for i := range fresh {
		last[c.host.keyOf(fresh[i].Object)], settled = &fresh[i], later(settled, fresh[i].Settled)
	}
	for _, k := range sortedKeys(m.removed) {
		e := last[k]
		isFresh := len(fresh) > 0 && (&pglog{at, fresh}).has(e.Version)
		switch {
		case isFresh && e.Delete && e.Version.Compare(settled) <= 0:
			t.Remove(k)
		case changed[k] == nil:
			changed[k] = &wire.PGMissing{Object: e.Object, Need: e.Version, Delete: true, Unchecked: true}
		case !isFresh:
			changed[k].Unchecked = true
		}
	}
	return true
}

// undoBeforeReplacing undoes a shard's divergent writes before its log is replaced by auth.
func (c erasureUndo) undoBeforeReplacing(t *store.Txn, auth *pglog) {
	at, ok := common(&c.log, auth)
	// Without a common entry, only the writes past the end of auth are known to be divergent.
	if !ok || len(c.log.entries) == 0 {
		at = auth.head()
	}
	t.Undo(c.cfg.PG, store.Version(at))
}

// check finds the objects that an undo has not restored, because the store never applied the write or has dropped its
// undo data.
func (c erasureUndo) check(keys []store.Key, _ []wire.PGMissing) (func(store.Reader), func()) {
	stored := make([]storedRecord, len(keys))
	return func(r store.Reader) {
		for i, k := range keys {
			stored[i] = statRecord(r, k)
		}
	}, func() { c.resolveShards(keys, stored) }
}

func (c erasureUndo) resolveShards(keys []store.Key, stored []storedRecord) {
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
			c.host.submit(&t, nil)
		case !m.Delete && !stored[i].is(m.Need, c.info.Shard):
			c.host.sometimes("pg cannot restore a shard by undoing a write")
			changed[k] = &wire.PGMissing{Object: m.Object, Need: m.Need}
		}
	}
	var t store.Txn
	c.changeMissing(&t, changed)
	c.host.submit(&t, nil)
}

// uncover makes version v of an object readable on a replica that was not activated, by undoing the newer writes that
// replaced it, and then runs the callback. The primary requests only an object's newest version, so its request proves
// that those writes and all later ones are divergent (23.12).
func (c erasureUndo) uncover(k store.Key, v wire.PGVersion, then func()) {
	covers := func(e wire.PGEntry) bool { return e.Object == objectOf(k) && e.Prior == v }
	if at := slices.IndexFunc(c.unsettled(), covers); at >= 0 {
		c.host.sometimes("pg stray undoes a write to uncover a shard")
		end := c.log.before(c.unsettled()[at].Version)
		var t store.Txn
		c.merge(&t, &pglog{tail: end})
		c.putInfo(&t)
		c.host.submit(&t, nil)
	}
	c.host.afterDurable(func() { c.resolveUnchecked(then) })
}

func (erasureUndo) storesCopies() bool { return false }
