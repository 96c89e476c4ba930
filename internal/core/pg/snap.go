package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A snapshot's id is the epoch that created it, and the snapshot contains the writes from earlier epochs (25.1). Before
// a write replaces a version that a snapshot contains, the primary preserves that version as a clone. A clone is an
// ordinary object whose key includes the preserved version, so peering, recovery, backfill, scrub and splitting treat
// it like any other.

// snaps returns the pool's snapshots, oldest first.
func (h *host) snaps() []osdmap.Snap { return h.m.Snaps(h.cfg.PG.Pool) }

// serves reports whether a snapshot contains the object stored under k with version v. For a clone, v is the version of
// the clone's last log entry, at which point the preserved content was still current (25.2).
func serves(k store.Key, v store.Version, snap osdmap.Epoch) bool {
	if !k.IsClone() {
		return v.Epoch < snap
	}
	return k.Clone.Epoch < snap && snap <= v.Epoch
}

// itemServes is like serves, but for a listing item. A corrupt record's version is unknown, so the record is assumed to
// belong to every snapshot that its key does not rule out.
func itemServes(it *store.Item, snap osdmap.Epoch) bool {
	if it.Damaged {
		return it.Key.Clone.Epoch < snap
	}
	return serves(it.Key, servesUntil(&it.Info), snap)
}

// checkSnap returns an error if a request refers to a snapshot that does not exist. A snap of 0 refers to none.
func (h *host) checkSnap(snap osdmap.Epoch) *wire.Error {
	if snap == 0 || h.m.HasSnap(h.cfg.PG.Pool, snap) {
		return nil
	}
	return wire.NoSnapshot.Errorf("snapshot %d of pool '%s' was removed, or never existed", snap, h.pool.Name)
}

// stampSnap adds the id of the cluster's newest snapshot to a reply. The client's later writes wait for that epoch, so
// a snapshot that contains a write also contains every write that the same client had seen before (25.7).
func (h *host) stampSnap(body any) {
	switch b := body.(type) {
	case *wire.WriteReply:
		b.Snap = h.m.NewestSnap()
	case *wire.ReadReply:
		b.Snap = h.m.NewestSnap()
	case *wire.ListReply:
		b.Snap = h.m.NewestSnap()
	}
}

// subWriteTo returns a sub-write without steps that addresses an object by its key. A clone is addressed by its hash
// too, because the locator key that placed its head is not stored.
func subWriteTo(k store.Key, prior wire.PGVersion) *wire.SubWrite {
	sub := &wire.SubWrite{Target: wire.Target{Namespace: k.Namespace, Object: k.Name}, Prior: prior}
	if k.IsClone() {
		sub.Clone, sub.Hash = wire.PGVersion(k.Clone), k.Hash
	}
	return sub
}

// keyOfWrite returns the key of the object that a sub-write changes.
func (c *localReplica) keyOfWrite(w *wire.SubWrite) store.Key {
	if !w.Clone.IsZero() || w.Hash != 0 {
		return c.host.keyOf(wire.PGObject{Hash: w.Hash, Namespace: w.Namespace, Name: w.Object, Clone: w.Clone})
	}
	k, _ := c.keyFor(&w.Target)
	return k
}

// copiesHead reports whether a sub-write copies from an object's head to a clone.
func copiesHead(w *wire.SubWrite) bool {
	return len(w.Steps) > 0 && (w.Steps[0].Op == wire.StepClone || w.Steps[0].Op == wire.StepCloneOmap)
}

// readPriors is like readPrior, but checks every object that a sub-write depends on: a write that copies to a clone
// also depends on the head object (25.4).
func (sw *subWriter) readPriors(k store.Key, w *wire.SubWrite, then func(how extent, newer wire.PGVersion)) {
	if restores(w) {
		sw.readRestorePriors(k, w, then)
		return
	}
	if !copiesHead(w) {
		sw.readPrior(k, w.Prior, then)
		return
	}
	sw.readPrior(k.Head(), w.Clone, func(how extent, newer wire.PGVersion) {
		if how == fullWrite && w.Steps[0].Op == wire.StepCloneOmap {
			sw.readPrior(k, w.Prior, then)
			return
		}
		then(how, newer)
	})
}

// cloneServing returns the missing clone of an object that serves a snapshot, if there is one.
func (s *missing) cloneServing(head store.Key, snap osdmap.Epoch) (store.Key, bool) {
	for _, k := range s.clonesOf(head) {
		if serves(k, store.Version(s.need[k].Need), snap) {
			return k, true
		}
	}
	return store.Key{}, false
}

// cloneText formats the version that a clone preserves for display. It returns "" if k is not a clone.
func cloneText(k store.Key) string {
	if !k.IsClone() {
		return ""
	}
	return k.Clone.String()
}
