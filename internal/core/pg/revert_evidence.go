package pg

import (
	"slices"

	"zeph/internal/core/pg/fallback"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Package fallback decides what an unfound object falls back to (5.17). This file gathers the evidence for it.

// revertMode says who gives up an unfound version, and what may take its place.
type revertMode uint8

const (
	revertIfSafe    revertMode = iota // the primary itself, if that loses no acknowledged write
	revertOnRequest                   // "pg unfound revert": the newest version that is intact
	deleteOnRequest                   // "pg unfound delete"
)

// fallbacks returns the states that an unfound object may fall back to now, in the order in which to try them.
func (v *reverter) fallbacks(k store.Key, lost *lostObject, mode revertMode) []fallback.Fallback {
	d := v.decide(k, lost)
	if d.RejectsCopy {
		v.host.sometimes("pg rejects a fallback that a former member has removed")
	}
	switch {
	case d.Action == fallback.Wait:
		return nil
	case mode != revertIfSafe && len(v.recovery.mayHaveUnfound()) > 0: // an OSD has gone down since the command started
		return nil
	case mode == revertOnRequest:
		return d.Fallbacks
	case mode == deleteOnRequest:
		if at := slices.IndexFunc(d.Fallbacks, func(f fallback.Fallback) bool { return f.Absent }); at >= 0 {
			return d.Fallbacks[at : at+1]
		}
		return []fallback.Fallback{{Absent: true}}
	case d.Action == fallback.Ask:
		return nil
	default:
		return d.Fallbacks[:1] // if it turns out to be corrupt, that is new evidence
	}
}

// otherVersion returns the version that "pg unfound revert" would try first, and false if it would restore none.
func (v *reverter) otherVersion(k store.Key, lost *lostObject) (wire.PGVersion, bool) {
	all := v.decide(k, lost).Fallbacks
	if len(all) == 0 || all[0].Absent {
		return wire.PGVersion{}, false
	}
	return all[0].Version, true
}

// decide returns the decision about an unfound object. A clone or a shard has no older version to go back to.
func (v *reverter) decide(k store.Key, lost *lostObject) fallback.Decision {
	if v.recovery.backend.mayRevert(k) {
		d := fallback.Decide(v.caseOf(k, lost, isSuspect))
		if lost.costsSnapshot && d.Action != fallback.Wait {
			d.Action, d.Reason = fallback.Ask, "a snapshot contains the unfound version, and would lose it"
		}
		return d
	}
	e := v.own.lastLogged(k.Head())
	mayEqualHead := e == nil || e.Version == wire.PGVersion(k.Clone)
	mayBeRedundant := k.IsClone() && mayEqualHead && !v.own.missing.has(k.Head())
	return fallback.WithoutOlderVersions(len(v.group.unaskedSince(lost.need.Epoch)) > 0, mayBeRedundant)
}

// mayFallBackLater reports whether an unfound object would get a fallback without an operator once its suspect members
// have been repaired.
func (v *reverter) mayFallBackLater(k store.Key) bool {
	lost, ok := v.recovery.unfound[k]
	if !ok || !v.recovery.backend.mayRevert(k) {
		return false
	}
	noSuspects := func(*wire.PGInfo) bool { return false }
	return fallback.Decide(v.caseOf(k, &lost, noSuspects)).Action != fallback.Ask
}

// isSuspect reports whether a replica counts as faulty until it has been compared with the others, or backfilled.
func isSuspect(info *wire.PGInfo) bool { return info.Unsure || info.Damaged }

// caseOf returns the evidence about an unfound object. The members for which suspects holds count as faulty.
func (v *reverter) caseOf(k store.Key, lost *lostObject, suspects func(*wire.PGInfo) bool) *fallback.Case {
	c := &fallback.Case{History: lost.history, Clean: v.own.info.Cleared}
	var stores []memberStore // in the order of c.OSDs
	add := func(m wire.PGMember, since osdmap.Epoch) int {
		at := slices.Index(stores, memberStore{m.OSD, m.Store})
		if at < 0 {
			at, stores, c.OSDs = len(stores), append(stores, memberStore{m.OSD, m.Store}), append(c.OSDs, fallback.Testimony{})
		}
		c.OSDs[at] = v.testimonyOf(m, since, lost, suspects)
		return at
	}
	intervals := v.own.info.Past
	if !v.iv.isBelowMinSize() {
		intervals = append(slices.Clone(intervals), wire.PGInterval{First: v.iv.First, Last: v.Epoch(), Acting: v.iv.Acting})
	}
	for _, iv := range intervals {
		var members []int
		for _, m := range iv.Acting {
			members = append(members, add(m, iv.First))
		}
		c.Intervals = append(c.Intervals, fallback.Interval{First: iv.First, Last: iv.Last, Members: members})
	}
	add(wire.PGMember{OSD: v.cfg.OSD, Store: v.cfg.Store}, v.iv.First)
	for _, q := range v.group.peers {
		if _, ok := lost.replies[q.id]; ok && q.info != nil && !q.failed {
			add(wire.PGMember{OSD: q.id, Store: q.store}, v.iv.First)
		}
	}
	return c
}

// testimonyOf returns what is known about an unfound object on an OSD that has been a member since an epoch.
func (v *reverter) testimonyOf(m wire.PGMember, since osdmap.Epoch, lost *lostObject,
	suspects func(*wire.PGInfo) bool) fallback.Testimony {
	if replied, _ := v.group.replyOf(m); !replied {
		if isLost(v.m, m, since) {
			return faultyTestimony
		}
		return fallback.Testimony{Kind: fallback.Silent}
	}
	info, q := v.own.describe(), v.group.peerOf(m.OSD)
	if q != nil {
		info = *q.info
	}
	t, ok := lost.replies[m.OSD]
	if q != nil && q.hasNoReplica {
		t.Kind, t.Faulty = fallback.Absent, v.own.wasActingAt(m.OSD, lost.history.Since())
	} else if !ok {
		t.Kind = fallback.Unknown
	}
	t.Whole = wholeAt(&info)
	// A replica that is missing the object cannot tell by itself that it has lost a version that it had before.
	hasLost := func(w fallback.Write) bool { return isLostBetween(later(t.Version, t.Forgotten), w.Version, t.Whole) }
	hasLostIt := t.Kind == fallback.Absent && slices.ContainsFunc(lost.history.Writes, hasLost)
	t.Faulty = t.Faulty || suspects(&info) || hasLostIt
	return t
}

// historyFor returns the versions that an unfound object is known to have had.
func (v *reverter) historyFor(k store.Key, need wire.PGVersion) fallback.History {
	h, entries := fallback.History{Guessed: need.Seq >= unknownSeq}, v.own.historyOf(k)
	var prior wire.PGVersion
	if n := len(entries); n > 0 && entries[n-1].Version == need {
		prior, h.Created = entries[0].Prior, entries[0].Prior.IsZero()
		for _, e := range entries {
			h.Writes = append(h.Writes, fallback.Write{Version: e.Version, Revert: e.Asker.GID == revertGID})
		}
	} else if h.Writes = []fallback.Write{{Version: need, Revert: v.own.mayBeRevert(need)}}; !h.Writes[0].Revert {
		prior = priorIn(&v.own.missing, k, need) // a missing set outlives the log entry (H179)
		for _, q := range v.group.members() {
			prior = later(prior, priorIn(&q.missing, k, need))
		}
	}
	if !prior.IsZero() {
		h.Writes = slices.Insert(h.Writes, 0, fallback.Write{Version: prior, Revert: v.own.mayBeRevert(prior)})
	}
	return h
}

// mayBeRevert reports whether a version whose log entry is trimmed may be the result of a revert.
func (c *localReplica) mayBeRevert(v wire.PGVersion) bool {
	isTrimmedRevert := func(d wire.PGDup) bool { return d.Asker.GID == revertGID && d.Version == v }
	return v.Compare(c.info.RevertTail) <= 0 || slices.ContainsFunc(c.results.trimmed, isTrimmedRevert)
}

// historyOf returns the log's entries for an object since it was last created, oldest first.
func (c *localReplica) historyOf(k store.Key) (history []wire.PGEntry) {
	obj := objectOf(k)
	for i := len(c.log.entries) - 1; i >= 0; i-- {
		if e := &c.log.entries[i]; e.Object == obj {
			history = append(history, *e)
			if e.Prior.IsZero() {
				break
			}
		}
	}
	slices.Reverse(history)
	return history
}
