package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// revertMode says who gives up an unfound version, and what may take its place.
type revertMode uint8

const (
	revertIfSafe    revertMode = iota // the primary itself, if that provably loses no acknowledged write
	revertOnRequest                   // "pg unfound revert": the newest version that is intact
	deleteOnRequest                   // "pg unfound delete"
)

// fallback is a state that can take the place of an object's unfound version.
type fallback struct {
	version wire.PGVersion // the version to restore; if absent, the write that removed or created the object
	absent  bool           // the object is removed
	safe    bool           // the state includes every acknowledged write
}

// fallbacks returns the states that an unfound object may fall back to, in the order in which to try them (5.17).
func (v *reverter) fallbacks(k store.Key, lost *lostObject, mode revertMode) []fallback {
	if !v.recovery.backend.mayRevert(k) {
		e := v.own.lastLogged(k.Head())
		mayBeRedundant := k.IsClone() && (e == nil || e.Version == wire.PGVersion(k.Clone))
		if mode == deleteOnRequest || mayBeRedundant && !v.own.missing.has(k.Head()) {
			return []fallback{{absent: true}}
		}
		return nil
	}
	history := v.own.historyOf(k)
	writes := history
	if len(history) == 0 {
		writes = v.trimmedWrite(k, lost.need)
	}
	var all []fallback
	for _, c := range lost.replicas {
		f, ok := v.fallbackOf(c, lost, writes)
		f.safe = f.safe && !v.mayChangeSnapshot(k, lost, f)
		if ok && !f.safe && !f.absent && v.wasRemoved(f.version, lost) {
			v.sometimes("pg rejects a fallback that a former member has removed")
		} else if ok && !slices.Contains(all, f) {
			all = append(all, f)
		}
	}
	if none, ok := v.absenceOf(k, lost, history); ok {
		// Older copies predate a removal, so they must not come back.
		all = append(slices.DeleteFunc(all, func(f fallback) bool { return f.version.Compare(none.version) < 0 }), none)
	}
	slices.SortStableFunc(all, func(a, b fallback) int { return b.version.Compare(a.version) })
	// Adopting a divergent write takes the unfound version away from the snapshots between the two, while a safe older one
	// costs nothing. Without such a snapshot the divergent write is safer, because a witness may have lost writes (H162).
	isSafeAndOlder := func(f fallback) bool { return f.safe && !f.absent && f.version.Compare(lost.need) < 0 }
	if at := slices.IndexFunc(all, isSafeAndOlder); at > 0 && v.isInSnapshot(cloneKey(k, lost.need), all[0].version) {
		all = slices.Concat(all[at:at+1], all[:at], all[at+1:])
	}
	switch at := slices.IndexFunc(all, func(f fallback) bool { return f.absent }); {
	case mode == deleteOnRequest:
		return []fallback{{absent: true, safe: at >= 0 && all[at].safe}}
	case at >= 0 && all[at].safe:
		all = all[:at+1]
	case at >= 0: // only "pg unfound delete" removes an object that may have been acknowledged
		all = all[:at]
	}
	return slices.DeleteFunc(all, func(f fallback) bool { return mode == revertIfSafe && !f.safe })
}

// wasRemoved reports whether an OSD without a copy of an unfound object shows that it was removed after version old
// (H181).
func (v *reverter) wasRemoved(old wire.PGVersion, lost *lostObject) bool {
	return old.Compare(lost.need) < 0 && slices.ContainsFunc(lost.replicas, func(c heldVersion) bool {
		q := v.group.peerOf(c.osd)
		return c.gone.Compare(old) > 0 ||
			q != nil && c.version.IsZero() && v.isTrusted(c.osd) && wholeAt(q.info).Compare(old) >= 0
	})
}

// mayChangeSnapshot reports whether adopting a divergent write would put it into a snapshot in which a client may have
// seen the unfound version. That takes an OSD that served alone: a second member would have had that version (H165).
func (v *reverter) mayChangeSnapshot(k store.Key, lost *lostObject, f fallback) bool {
	if k.IsClone() || f.version.Compare(lost.need) <= 0 {
		return false
	}
	return slices.ContainsFunc(v.intervalsSince(0), func(iv wire.PGInterval) bool {
		hasOther := func(c heldVersion) bool {
			return c.osd == iv.Acting[0].OSD && !c.version.IsZero() && c.version != lost.need
		}
		return iv.Wrote && len(iv.Acting) == 1 && !slices.ContainsFunc(lost.replicas, hasOther) &&
			v.isInSnapshot(cloneKey(k, f.version), wire.PGVersion{Epoch: iv.Last})
	})
}

// absenceOf returns the state before an unfound object was last created, or false if there is no sign of one.
func (v *reverter) absenceOf(k store.Key, lost *lostObject, history []wire.PGEntry) (fallback, bool) {
	if len(history) > 0 && history[0].Prior.IsZero() {
		return fallback{history[0].Version, true, v.isUnacknowledged(history, lost)}, true
	}
	// The creation may have been trimmed (9.5). A write starts only while no acting member is missing the object (7.6),
	// so a member that has no copy shows that the writes since the creation were all in flight. That does not hold for a
	// revert, and a client may have read an older copy that a member has.
	need, results := lost.need, &v.own.results
	revert, reverted := results.byAsker[revertAsker(k)]
	isMemberWithOlder := func(c heldVersion) bool {
		return !c.version.IsZero() && c.version.Compare(need) < 0 && v.hasActedSince(c.osd, need.Epoch)
	}
	if need.Seq >= unknownSeq || need.Compare(v.own.info.RevertTail) <= 0 ||
		reverted && revert.version.Compare(need) >= 0 || slices.ContainsFunc(lost.replicas, isMemberWithOlder) {
		return fallback{}, false
	}
	// Even if a resend may have been acknowledged since, the older copies of other OSDs predate a removal (H170). Older
	// releases do not maintain RevertTail, so it is not enough for removing the object.
	safe := need.Compare(v.own.info.DupTail) > 0 && v.hasWitnesses(need.Epoch, need.Epoch, lost, wire.PGVersion.IsZero)
	return fallback{need, true, safe}, v.hasWitnessAt(need.Epoch, need.Epoch, lost, wire.PGVersion.IsZero)
}

// hasActedSince reports whether an OSD has been an acting member in or after an epoch.
func (v *reverter) hasActedSince(id osdmap.OSDID, since osdmap.Epoch) bool {
	isMember := func(iv wire.PGInterval) bool { return (*interval)(&iv).isActing(id) }
	return slices.ContainsFunc(v.intervalsSince(since), isMember)
}

// fallbackOf returns the state that an OSD has of an unfound object, or false if it has none.
func (v *reverter) fallbackOf(c heldVersion, lost *lostObject, history []wire.PGEntry) (fallback, bool) {
	f := fallback{version: c.version, absent: c.removed || c.version.IsZero()}
	if lost.need.Seq >= unknownSeq { // nothing shows whether the copy is current
		return f, !f.absent
	}
	// A version above the needed one is divergent. Its primary had every earlier acknowledged write, and the log shows
	// that none has followed.
	if f.version.Compare(lost.need) > 0 {
		f.safe = v.isTrusted(c.osd)
		return f, true
	}
	if at := slices.IndexFunc(history, func(e wire.PGEntry) bool { return e.Prior == c.version }); at >= 0 {
		f.safe = v.isUnacknowledged(history[at:], lost)
	} else if len(history) == 0 || history[0].Prior.Compare(c.version) > 0 {
		// The next write has been trimmed (9.5). It may have been a removal, so a witness needs a copy.
		predates := func(held wire.PGVersion) bool { return !held.IsZero() && held.Compare(c.version) <= 0 }
		f.safe = v.isTrusted(c.osd) && v.hasWitnesses(c.version.Epoch, lost.need.Epoch, lost, predates)
	}
	return f, !f.absent
}

// historyOf returns the log's entries for an object since it was last created, oldest first.
func (c *localReplica) historyOf(k store.Key) (history []wire.PGEntry) {
	obj := objectOf(k)
	for i := len(c.log.entries) - 1; i >= 0; i-- {
		if e := &c.log.entries[i]; e.Object == obj {
			if history = append(history, *e); e.Prior.IsZero() {
				break
			}
		}
	}
	slices.Reverse(history)
	return history
}

// trimmedWrite reconstructs the log entry of an unfound version from a missing set that names its prior version, or
// returns nil (H179).
func (v *reverter) trimmedWrite(k store.Key, need wire.PGVersion) []wire.PGEntry {
	entries := []wire.PGMissing{v.own.missing.need[k]}
	for _, q := range v.group.members() {
		entries = append(entries, q.missing.need[k])
	}
	for _, m := range entries {
		if m.Need == need && !m.Have.IsZero() && m.Have.Compare(need) < 0 {
			return []wire.PGEntry{{Object: m.Object, Version: need, Prior: m.Have}}
		}
	}
	return nil
}

// isUnacknowledged reports whether none of an object's last writes can have been acknowledged. That takes every acting
// member, whether for the write itself or for its resend in a later interval. So in each interval since the first of
// these writes, some member must be known to have none of them.
func (v *reverter) isUnacknowledged(writes []wire.PGEntry, lost *lostObject) bool {
	first := writes[0].Version
	predates := func(held wire.PGVersion) bool { return held.Compare(first) < 0 }
	// Unless that write was a creation or a revert, every member had the object when it started (7.6). One that has no
	// copy now has removed it since, and backfill may have replaced the log that showed this (H161).
	proof, iv := *lost, v.own.intervalAt(first.Epoch)
	if iv != nil && !writes[0].Prior.IsZero() && writes[0].Asker != revertAsker(v.own.keyOf(writes[0].Object)) {
		proof.replicas = slices.DeleteFunc(slices.Clone(lost.replicas), func(c heldVersion) bool {
			return c.version.IsZero() && (*interval)(iv).isActing(c.osd)
		})
	}
	return v.hasWitnesses(first.Epoch, first.Epoch, &proof, predates)
}

// hasWitnesses reports whether each interval from the epoch since on has a member whose version of an unfound object
// predates the writes in question, one of which is from the epoch written.
func (v *reverter) hasWitnesses(since, written osdmap.Epoch, lost *lostObject,
	predates func(wire.PGVersion) bool) bool {
	for _, iv := range v.intervalsSince(since) {
		isWitness := func(m wire.PGMember) bool {
			// After the last write, only resends can be acknowledged, and only once every member has the object (9.2, H169).
			return v.holds(m, lost, predates) || iv.First > lost.need.Epoch && v.holds(m, lost, wire.PGVersion.IsZero)
		}
		if !slices.ContainsFunc(iv.Acting, isWitness) {
			return false
		}
	}
	return v.hasWitnessAt(since, written, lost, predates)
}

// hasWitnessAt is like hasWitnesses, for the interval of the epoch written alone.
//
// Compaction may have dropped that interval, but then later intervals name all its members (4.6). If it had several,
// one of them is a witness if at most one of the named OSDs is not (H152). If none is, it had only one (H175).
func (v *reverter) hasWitnessAt(since, written osdmap.Epoch, lost *lostObject,
	predates func(wire.PGVersion) bool) bool {
	suspects, some := map[memberStore]bool{}, false
	for _, iv := range v.intervalsSince(since) {
		others := slices.DeleteFunc(slices.Clone(iv.Acting), func(m wire.PGMember) bool { return v.holds(m, lost, predates) })
		if iv.First <= written && written <= iv.Last {
			return len(others) < len(iv.Acting)
		}
		some = some || len(others) < len(iv.Acting)
		for _, m := range storesOf(others) {
			suspects[m] = true
		}
	}
	return some && written >= v.own.info.Cleared && len(suspects) <= 1
}

// intervalsSince returns the known intervals from an epoch on, including the current one.
func (v *reverter) intervalsSince(since osdmap.Epoch) []wire.PGInterval {
	current := wire.PGInterval{First: v.iv.First, Last: v.Epoch(), Acting: v.iv.Acting, Wrote: !v.iv.isBelowMinSize()}
	all := append(slices.Clone(v.own.info.Past), current)
	return slices.DeleteFunc(all, func(iv wire.PGInterval) bool { return iv.Last < since })
}

// holds reports whether a trusted member has replied with a matching version of an unfound object. The version is
// zero if the member has no copy.
func (v *reverter) holds(m wire.PGMember, lost *lostObject, matches func(wire.PGVersion) bool) bool {
	if replied, _ := v.group.replyOf(m); !replied || !v.isTrusted(m.OSD) {
		return false
	}
	if q := v.group.peerOf(m.OSD); q != nil && q.hasNoReplica {
		return matches(wire.PGVersion{})
	}
	return slices.ContainsFunc(lost.replicas, func(c heldVersion) bool { return c.osd == m.OSD && matches(c.version) })
}

// isTrusted reports whether an OSD has replied, and has given no sign that its store has lost writes.
func (v *reverter) isTrusted(id osdmap.OSDID) bool {
	if id == v.cfg.OSD {
		return !v.own.unsure
	}
	q := v.group.peerOf(id)
	return q != nil && q.info != nil && !q.failed && !q.info.Unsure && !q.info.Damaged
}
