package pg

import (
	"zeph/internal/core/pg/fallback"
	"zeph/pkg/store"
)

// A revert that is interrupted leaves a divergent copy or tombstone, which the next primary cannot tell from a client's
// write. It must then assume that the snapshots between the unfound version and that write contained the former. So a
// revert changes an object only if no snapshot lies in between. Otherwise it takes two steps (25.13):
//
//	unfound    snapshot     clones   detach                            revert
//	───●──────────▲───────────●────────●── all acting OSDs have it ──────●──▶
//
// The entry in the middle changes no copy. It only gives the object a needed version that no snapshot contains.

// detach logs that entry, once the entries that settle the snapshots are in the log. The object stays unfound, and the
// work on it continues with the same fallback.
func (v *reverter) detach(r *revert) {
	v.host.sometimes("pg detaches an unfound version from its snapshots")
	lost := v.recovery.unfound[r.key]
	sub := v.entryFor(r.key, r.need)
	v.writes.orderDetach(r.key, sub)
	v.markMissingOnMembers(r.key, sub.Version)
	lost.need = sub.Version
	lost.history.Writes = append(lost.history.Writes, fallback.Write{Version: sub.Version, Revert: true})
	v.recovery.unfound[r.key] = lost
	r.need, r.since = sub.Version, v.now.Mono
}

// isDetaching reports whether an unfound object's last entry is a revert that some acting OSD has yet to store. The
// next peering could still roll that entry back.
func (v *reverter) isDetaching(k store.Key) bool {
	e := v.own.lastLogged(k)
	return e != nil && e.Asker.GID == revertGID && e.Version.Compare(v.writes.mayBeSettled()) > 0
}

// mayBeDetached reports whether an object is missing at a version that a revert has made. If that revert is unfinished,
// the next primary may still choose another fallback, and add it to the snapshots.
func (c *localReplica) mayBeDetached(k store.Key) bool {
	m, isMissing := c.missing.need[k]
	if !isMissing || k.IsClone() {
		return false
	}
	if e := c.lastLogged(k); e != nil {
		return e.Asker.GID == revertGID
	}
	return c.mayBeRevert(m.Need)
}
