package pg

import (
	"fmt"
	"slices"

	"zeph/internal/core/pg/fallback"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An unsure primary without other acting members consults the strays and backfill targets in its repair scrub, if none
// of them can rejoin from the log. They are out of date, so they matter only for clones and lost objects (8.5).

// hasReplica reports whether a peer is known to have a replica that it keeps.
func (q *peer) hasReplica() bool {
	reportedReplica := q.info != nil && !q.hasNoReplica
	keepsIt := reportedReplica && !q.info.BeingRemoved && !q.toldToRemove
	return q.isMember() || keepsIt
}

// toConsult returns the OSDs that such a scrub consults. It returns none unless all that have a replica can answer.
func (g *group) toConsult() (ids []osdmap.OSDID) {
	if !g.mayHaveLostObjects() || len(g.iv.Acting) > 1 || len(g.awaitedForComparison()) > 0 ||
		!g.own.backend.storesCopies() {
		return nil
	}
	for _, q := range g.peers {
		switch {
		case !q.hasReplica():
		case q.failed || g.canCatchUp(q):
			return nil
		default:
			ids = append(ids, q.id)
		}
	}
	return ids
}

// hasLostConsulted reports whether an OSD that the scrub consults can no longer answer.
func (s *scrubber) hasLostConsulted() bool {
	return slices.ContainsFunc(s.consulted, func(id osdmap.OSDID) bool {
		q := s.group.peerOf(id)
		return q == nil || q.failed || !q.hasReplica()
	})
}

// restoreFrom schedules the repair of each object that only the consulted OSDs have, unless it was removed (H172).
// It adds these objects to own.
func (s *scrubber) restoreFrom(others []chunkListing, own map[store.Key]bool) {
	elsewhere := map[store.Key]bool{}
	for _, c := range others {
		for k, o := range c.objects {
			if !own[k] && !o.Version.IsZero() {
				elsewhere[k] = true
			}
		}
	}
	for _, k := range sortedKeys(elsewhere) {
		survivor, exists := fallback.Survivor(s.testimoniesOf(k, others))
		need, what := survivor.Version, "missing"
		if e := s.own.lastLogged(k); e != nil {
			need = versionAfter(e)
		} else if !exists {
			s.host.sometimes("pg finds that an object on a former member was removed")
			continue
		} else if !survivor.Safe && !k.IsClone() { // an operator can remove it again, but could not bring it back
			what = "missing, and may have been removed"
		}
		isUnusedClone := k.IsClone() && !s.host.isInSnapshot(k, need)
		if need.IsZero() || isUnusedClone {
			continue
		}
		own[k] = true
		s.restore(k, need, what, others)
	}
}

// restoreClone schedules the repair of a clone whose local record is corrupt, if a consulted OSD has a copy that is
// known to be complete. That is so if the write for which it was made has replaced that OSD's head (25.3, H173).
func (s *scrubber) restoreClone(k store.Key, others []chunkListing) bool {
	if !k.IsClone() || !s.replicas[0].objects[k].Version.IsZero() || s.own.lastLogged(k) != nil || !s.keys.holds(k.Head()) {
		return false
	}
	for _, c := range others {
		clone, whole := c.objects[k], wholeAt(s.group.peerOf(c.osd).info)
		complete := clone.Rows == 0 // a removed head has no version, but only an omap is cloned in several steps
		if head, there := c.objects[k.Head()]; there {
			complete = head.Version.Compare(wire.PGVersion(k.Clone)) > 0 && head.Version.Compare(whole) <= 0
		}
		if complete && !clone.Version.IsZero() && clone.Version.Compare(whole) <= 0 {
			s.restore(k, clone.Version, "record damaged", others)
			return true
		}
	}
	return false
}

// restore schedules the repair of a local object from the consulted OSDs. The log does not show the repair, so it also
// covers the targets whose backfill has passed the object (H182).
func (s *scrubber) restore(k store.Key, need wire.PGVersion, what string, others []chunkListing) {
	wrong := []WrongCopy{{OSD: s.cfg.OSD, What: what}}
	s.host.sometimes("pg restores an object from a former member")
	s.host.logWarn("pg found an inconsistent object", "object", k.String(), "wrong", fmt.Sprint(wrong), "why", "")
	s.found = append(s.found, Inconsistency{
		Object: k.String(), key: k, Version: need.String(), Wrong: wrong, Repaired: true,
	})
	s.orders = append(s.orders, &repairOrder{osd: s.cfg.OSD, key: k, need: need})
	s.repairTargets(k, need, others)
}

// repairTargets schedules the repair of an object on the consulted targets whose backfill has passed it.
func (s *scrubber) repairTargets(k store.Key, need wire.PGVersion, others []chunkListing) {
	for _, c := range others {
		if q := s.group.peerOf(c.osd); q.activated && !isBeyondCursor(q.info, k) && c.objects[k].Version != need {
			s.orders = append(s.orders, &repairOrder{osd: c.osd, key: k, need: need, sent: never})
		}
	}
}

// testimoniesOf returns what the listings of the consulted OSDs say about an object.
func (s *scrubber) testimoniesOf(k store.Key, others []chunkListing) (all []fallback.Testimony) {
	for _, c := range others {
		t := fallback.Testimony{Kind: fallback.Absent, Version: removalOf(k, c.removals), Forgotten: forgottenUpTo(c.forgotten)}
		t.Whole = wholeAt(s.group.peerOf(c.osd).info)
		if o, there := c.objects[k]; there {
			t = fallback.Testimony{Kind: fallback.Has, Version: o.Version}
		}
		all = append(all, t)
	}
	return all
}
