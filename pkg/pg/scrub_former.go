package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An unsure primary without other acting members consults the strays and backfill targets in its repair scrub, if none
// of them can rejoin from the log. They are out of date, so they matter only for objects that it does not have (8.5).

// hasReplica reports whether a peer is known to have a replica that it keeps.
func (q *peer) hasReplica() bool {
	return q.isMember() || q.info != nil && !q.hasNoReplica && !q.info.BeingRemoved && !q.toldToRemove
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
		case q.failed || g.canCatchUp(q) || !q.paged && !q.keeps:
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
	newest := map[store.Key]wire.PGVersion{}
	for _, c := range others {
		for k, o := range c.objects {
			if !own[k] && o.Version.Compare(newest[k]) > 0 {
				newest[k] = o.Version
			}
		}
	}
	for _, k := range sortedKeys(newest) {
		need := newest[k]
		if e := s.own.lastLogged(k); e != nil {
			need = versionAfter(e)
		} else if s.wasRemoved(k, need, others) {
			continue
		}
		if need.IsZero() || k.IsClone() && !s.isInSnapshot(k, need) {
			continue
		}
		own[k] = true
		wrong := []WrongCopy{{OSD: s.cfg.OSD, What: "missing"}}
		s.sometimes("pg restores an object from a former member")
		s.logWarn("pg found an inconsistent object", "object", k.String(), "wrong", fmt.Sprint(wrong), "why", "")
		s.found = append(s.found, Inconsistency{
			Object: k.String(), key: k, Version: need.String(), Wrong: wrong, Repaired: true,
		})
		s.orders = append(s.orders, &repairOrder{osd: s.cfg.OSD, key: k, need: need})
	}
}

// wasRemoved reports whether an OSD has no copy of an object, although it had every object when version v was current
// or later.
func (s *scrubber) wasRemoved(k store.Key, v wire.PGVersion, others []chunkListing) bool {
	written := v.Epoch // at the end, the start of an interval that is not before the write's
	if iv := s.own.intervalAt(v.Epoch); iv != nil {
		written = iv.First
	}
	var absent osdmap.Epoch
	for _, c := range others {
		whole := wholeAt(s.group.peerOf(c.osd).info)
		if o, there := c.objects[k]; !there {
			absent = max(absent, whole)
		} else if o.Version == v && whole > neverServed {
			written = min(written, whole)
		}
	}
	return absent >= written
}

// wholeAt returns the last interval in which a replica is known to have had every object, or 0.
func wholeAt(info *wire.PGInfo) osdmap.Epoch {
	switch {
	case info.Incomplete:
		return info.WholeLES
	case info.Missing > 0 || info.Unsure:
		return 0
	}
	return info.LES
}
