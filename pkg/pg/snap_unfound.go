package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A partially copied clone stays hidden only while its head object still has the version that the clone preserves. When
// an operator marks that version lost, the clone must be deleted too, or snapshots would show a truncated omap (25.3).

// clonesOfUnfound returns the keys that clones of the unfound versions would have.
func (rec *recovery) clonesOfUnfound() map[store.Key]store.Key {
	clones := map[store.Key]store.Key{}
	for head, lost := range rec.unfound {
		if !head.IsClone() {
			k := head
			k.Clone = store.Version(lost.need)
			clones[head] = k
		}
	}
	return clones
}

// isCloneBusy reports whether a clone cannot be deleted now, because it is being copied between replicas.
func (rec *recovery) isCloneBusy(k store.Key) bool {
	return !rec.isUnfound(k) && (rec.own.missing.has(k) || rec.group.isLackedByMember(k))
}

// dropUnfinished deletes the clone of an unfound version if it may be incomplete. stored is its state in the local
// store, which is zero if it is not there.
func (rec *recovery) dropUnfinished(k store.Key, stored store.Info) {
	switch {
	case rec.isUnfound(k):
		rec.discardLost(k)
	case stored.OmapRows > 0: // a clone without an omap is made in one step
		sub := subWriteTo(k, wire.PGVersion(stored.Version))
		sub.Steps = []wire.Step{{Op: wire.StepRemove}}
		rec.writes.orderWithoutClient(k, sub)
	}
}
