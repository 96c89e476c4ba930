package pg

import (
	"zeph/internal/core/pg/fallback"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An interrupted write may have replaced the last copy of a version, after cloning it for a snapshot. A member rolls
// such a write back by itself (snap_recover.go), but a stray or a backfill target does not. Before the primary calls
// the version unfound, it therefore pulls the clone in its place (25.9). That takes two pulls, because the primary's
// log may not have the clone: the replies to the first one say which version the clone has.

// rescue is the attempt to recover a head from its clone.
type rescue struct {
	lost     lostObject // what the pull of the head has found out
	complete bool       // the clone is known to be complete, whatever its size
}

// mayBeCloned reports whether some OSD may have a clone with the same content as a head that none has.
func (rec *recovery) mayBeCloned(k store.Key, lost *lostObject) bool {
	// The clone of a version in the middle of a rollback has other content (H153).
	e := rec.own.lastLogged(k)
	if k.IsClone() || e == nil || e.Version != lost.need || mayLeaveMark(e) {
		return false
	}
	return rec.host.isInSnapshot(cloneKey(k, lost.need), lost.replies.newest())
}

// continueRescue handles a pull of a clone that no OSD could serve.
func (rec *recovery) continueRescue(tr *transfer) {
	clone, version := tr.source.key, tr.replies.newest()
	isFirstPull := tr.source.version == tr.need
	if !isFirstPull || !rec.host.isInSnapshot(clone, version) {
		rec.markUnfound(tr.key, tr.rescue.lost)
		return
	}
	// A head is overwritten only after its clone is complete. A stray that has every object of its log shows that.
	for _, q := range rec.group.peers {
		isWholeStray := !q.isMember() && q.info != nil && isWhole(q.info)
		hasClone := tr.replies[q.id].Kind == fallback.Has && tr.replies[q.id].Version == version
		wroteSince := tr.rescue.lost.replies[q.id].Version.Compare(version) > 0
		if isWholeStray && hasClone && wroteSince {
			tr.rescue.complete = true
		}
	}
	rec.pullClone(tr, version, tr.rescue)
}

// pullClone follows up a failed pull of a head with a pull of its clone.
func (rec *recovery) pullClone(failed *transfer, version wire.PGVersion, r *rescue) {
	source := storedAs{cloneKey(failed.key, failed.need), version}
	rec.startPull(&transfer{key: failed.key, need: failed.need, source: source, client: failed.client, rescue: r})
}

// rejects reports whether a part of the clone shows that it may differ from its head. r may be nil.
func (r *rescue) rejects(p *wire.PGPush) bool {
	if r == nil {
		return false
	}
	var omap omapSize
	omap.add(p.Rows)
	// Unless it was made in one step, the clone may have been interrupted (25.3).
	isSliced := omap.extraSlices() > 0 || (omap.entries > 0 && !p.Last)
	mayBePartial := isSliced && !r.complete
	return mayBePartial || isLossMarker(p.Modified)
}

// newest returns the version of the newest copy or removal that the OSDs report.
func (rs replies) newest() (v wire.PGVersion) {
	for _, t := range rs {
		v = later(v, t.Version)
	}
	return v
}
