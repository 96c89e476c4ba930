package pg

import (
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/pg/fallback"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// lostObject describes an unfound object.
type lostObject struct {
	need          wire.PGVersion
	history       fallback.History // set by markUnfound if the object can be reverted
	corrupt       bool             // the object has replicas, but too few are intact
	reverting     bool             // the primary is resolving it without an operator, so operations wait instead of failing
	costsSnapshot bool             // adopting its fallback would leave a snapshot without its version
	replies       replies          // what the OSDs that do not have the needed version have instead
}

// since returns the epoch from which on the PG's members may have the needed version, or a fallback that includes every
// acknowledged write. Earlier members may still have an older version.
func (lost *lostObject) since() osdmap.Epoch {
	if len(lost.history.Writes) == 0 {
		return lost.need.Epoch
	}
	return min(lost.need.Epoch, lost.history.Since())
}

// replies holds the testimony of the OSDs that could not serve a pull.
type replies map[osdmap.OSDID]fallback.Testimony

// markUnfound records that no reachable OSD has an object. Operations on the object block (5.10).
func (rec *recovery) markUnfound(k store.Key, lost lostObject) {
	if rec.unfound == nil {
		rec.unfound = map[store.Key]lostObject{}
	}
	if !rec.isUnfound(k) { // pushes to several members may fail for the same reason
		rec.host.sometimes("pg finds no copy of an object")
		rec.host.logWarn("pg object unfound", "object", k.String(), "version", lost.need.String())
	}
	if rec.backend.mayRevert(k) {
		lost.history = rec.reverter.historyFor(k, lost.need)
	}
	lost.reverting = rec.reverter.consider(k, &lost)
	rec.unfound[k] = lost
	rec.clients.runKey(k)
}

// clearUnfound makes recovery search for unfound objects again, because another replica has appeared.
func (rec *recovery) clearUnfound() {
	for _, tr := range rec.active {
		tr.outdated = !tr.isPlain()
	}
	if len(rec.unfound) > 0 {
		rec.unfound, rec.group.undecodable = nil, wire.PGVersion{}
		rec.reverter.stop(wire.Interrupted.Errorf("pg %v is searching another OSD for its unfound objects", rec.cfg.PG))
	}
}

// isUnfound reports whether no reachable replica has an object.
func (rec *recovery) isUnfound(k store.Key) bool {
	_, lost := rec.unfound[k]
	return lost
}

// countUnfound returns the number of unfound objects.
func (rec *recovery) countUnfound() int { return len(rec.unfound) }

// unfoundKeys returns the unfound objects, in order.
func (rec *recovery) unfoundKeys() []store.Key { return sortedKeys(rec.unfound) }

// maxReportedNames limits the bytes of object names in a command's reply, which has to fit into a control frame even if
// JSON escapes every byte. Each name counts as at least minReportedName bytes.
const maxReportedNames, minReportedName = 128 << 10, 128

// reportable returns the leading keys that a command's reply may name.
func reportable(keys []store.Key) []store.Key {
	left := maxReportedNames
	for i, k := range keys {
		if left -= max(minReportedName, len(k.Namespace)+len(k.Name)); left < 0 {
			return keys[:i]
		}
	}
	return keys
}

// listUnfound replies with the unfound objects and the OSDs that may have them.
func (rec *recovery) listUnfound(to core.Request) {
	u := status.Unfound{PG: rec.cfg.PG.String(), Objects: []status.UnfoundOne{}, Asked: notNil(osdsOf(rec.iv.Acting)), ToAsk: notNil(rec.mayHaveUnfound())}
	for _, k := range reportable(rec.unfoundKeys()) {
		lost := rec.unfound[k]
		one := status.UnfoundOne{Namespace: k.Namespace, Name: k.Name, Clone: cloneText(k), Need: lost.need.String()}
		if version, exists := rec.reverter.otherVersion(k, &lost); exists {
			one.Prior = version.String()
		}
		u.Objects = append(u.Objects, one)
	}
	u.More = len(u.Objects) < len(rec.unfound)
	for _, p := range rec.group.peers {
		if p.info != nil && !slices.Contains(u.Asked, p.id) {
			u.Asked = append(u.Asked, p.id)
		}
	}
	rec.host.replyJSON(to, "", u)
}

// mayHaveUnfound returns the OSDs that may have any version of an unfound object, but have not been queried. An operator
// gives up no object before they have, because the newest intact version may be one that has been overwritten (5.10).
func (rec *recovery) mayHaveUnfound() []osdmap.OSDID {
	if len(rec.unfound) == 0 {
		return nil
	}
	return rec.group.mayHoldSince(0)
}

// mayFindNeeded reports whether an OSD that has not been queried may have the needed version of an unfound object.
func (rec *recovery) mayFindNeeded() bool {
	since := store.LastVersion.Epoch
	for _, lost := range rec.unfound {
		since = min(since, lost.since())
	}
	return len(rec.group.unaskedSince(since)) > 0
}

// describeFallbacks adds the decisions about the first unfound objects to the "pg query" reply.
func (rec *recovery) describeFallbacks(q *Query) {
	const most = 100
	keys := rec.unfoundKeys()
	for _, k := range keys[:min(most, len(keys))] {
		lost := rec.unfound[k]
		d := rec.reverter.decide(k, &lost)
		q.Fallbacks = append(q.Fallbacks, QueryFallback{Object: k.String(), Action: d.Action.String(), Why: d.Reason})
	}
}

// unaskedSince returns the members of the past intervals from an epoch on that have neither replied nor been marked
// lost. They may have the versions that were written in that epoch.
func (g *group) unaskedSince(since osdmap.Epoch) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, iv := range g.own.info.Past {
		if iv.Last < since {
			continue
		}
		for _, m := range iv.Acting {
			replied, _ := g.replyOf(m)
			if (!replied || g.hasFailed(m.OSD)) && !isLost(g.m, m, iv.First) && !slices.Contains(ids, m.OSD) {
				ids = append(ids, m.OSD)
			}
		}
	}
	return ids
}

// mayHoldSince is like unaskedSince, but includes former backfill targets that are down.
func (g *group) mayHoldSince(since osdmap.Epoch) []osdmap.OSDID {
	ids := g.unaskedSince(since)
	for _, iv := range g.own.info.Past {
		for _, id := range iv.Up {
			mayReturn := id != osdmap.NoOSD && !g.m.IsUp(id) && !isLost(g.m, wire.PGMember{OSD: id}, iv.First)
			if iv.Last >= since && mayReturn && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// awaitedOSDs returns the OSDs that recovery is waiting for, because they may have objects that no member has.
func (rec *recovery) awaitedOSDs() []osdmap.OSDID {
	ids := rec.group.awaitedForComparison()
	if len(ids) == 0 && len(rec.unfound) > 0 {
		return rec.mayHaveUnfound()
	}
	return ids
}

// askAwaited queries those of the awaitedOSDs that are running. Peering may not have needed them, and an OSD without a
// replica of the PG does not contact the primary unprompted.
func (rec *recovery) askAwaited() {
	isSearching := len(rec.unfound) > 0 || rec.own.unsure
	if !isSearching || !rec.host.shouldRepeat(rec.lastAsked) {
		return
	}
	rec.lastAsked = rec.now.Mono
	for _, id := range rec.awaitedOSDs() {
		if q := rec.group.addPeer(id); q != nil && q.info == nil {
			rec.group.sendTo(id, wire.Control, wire.TypePGQuery, &wire.PGQuery{K: uint8(rec.pool.K)}, nil)
		}
	}
}

// discardLost deletes an unfound clone whose head still has the same content.
func (rec *recovery) discardLost(k store.Key) { rec.reverter.remove(k, rec.unfound[k].need) }

// awaitsSecondReplica reports whether a read has to wait because no other member has the object, and if so recovers it.
// The object's last write may never have been acknowledged, and one faulty disk would then undo what the client has
// read (8.7).
func (rec *recovery) awaitsSecondReplica(k store.Key) bool {
	if !rec.backend.readsNeedTwoReplicas() {
		return false
	}
	waits := false
	for _, q := range rec.group.members() {
		if q.countsAsReplica(k) {
			return false
		}
		m := q.missing.need[k]
		needed := rec.iv.MinSize >= 2 || rec.own.wasActingAt(q.id, m.Need.Epoch) // min_size 1 accepts writes on one disk
		if waits || !needed || q.target {
			continue
		}
		waits = rec.isWorthAwaiting(q, k)
	}
	if waits {
		rec.demand(k)
	}
	return waits
}

// isWorthAwaiting reports whether a client should wait until a member has an object. If the member is too full or has
// rejected the object, that may take long, so it does only if the last write is not known to have reached two replicas.
func (rec *recovery) isWorthAwaiting(q *peer, k store.Key) bool {
	isStalled := rec.isTooFull(q) || rec.isRejected(k)
	return !isStalled || !rec.own.wasReplicated(q.missing.need[k].Need)
}

// countsAsReplica reports whether a member has an object, for the purposes of rule 8.7.
func (q *peer) countsAsReplica(k store.Key) bool {
	return q.activated && !q.missing.has(k) && !q.target // a revert does not wait for a former target (5.17)
}

// wasReplicated reports whether a write is known to have reached more than one replica.
func (c *localReplica) wasReplicated(v wire.PGVersion) bool {
	return v.Epoch < c.info.LEC || v.Compare(c.replicated) <= 0
}

// mayBeUndone reports whether one faulty disk could still change which version an object has. Its last write may have
// been interrupted, and would then be undone (H241). Or a later write was, and would then be adopted (H247).
func (rec *recovery) mayBeUndone(k store.Key) bool {
	holders, isAwaited := 0, false
	if m, isMissing := rec.own.missing.need[k]; isMissing {
		isAwaited = !rec.own.wasWrittenAlone(m.Need)
	} else {
		holders++
	}
	for _, q := range rec.group.members() {
		if q.countsAsReplica(k) {
			holders++
		} else if !q.target && rec.isWorthAwaiting(q, k) {
			isAwaited = isAwaited || !rec.own.wasWrittenAlone(q.missing.need[k].Need)
		}
	}
	return rec.backend.readsNeedTwoReplicas() && holders < 2 && isAwaited
}

// wasWrittenAlone reports whether an OSD made a write while it served alone, which the pool's min_size has accepted.
func (c *localReplica) wasWrittenAlone(v wire.PGVersion) bool {
	iv := c.intervalAt(v.Epoch)
	return iv != nil && len(iv.Acting) == 1 && c.iv.MinSize < 2
}

// wasActingAt reports whether an OSD is known to have been an acting member in an epoch of a past interval.
func (c *localReplica) wasActingAt(id osdmap.OSDID, e osdmap.Epoch) bool {
	iv := c.intervalAt(e)
	return iv != nil && (*interval)(iv).isActing(id)
}

// intervalAt returns the past interval that contains an epoch, or nil if the replica knows none.
func (c *localReplica) intervalAt(e osdmap.Epoch) *wire.PGInterval {
	for i := range c.info.Past {
		if iv := &c.info.Past[i]; iv.First <= e && e <= iv.Last {
			return iv
		}
	}
	return nil
}

// isRecovered reports whether recovery has done all it can for a replica's missing objects. If backfill may skip them,
// unfound objects are ignored once the primary is no longer waiting for any OSD that might have them. A PG that has
// lost more than m shards can thus be backfilled to min_size, and an operator can then delete those objects (23.16).
func (rec *recovery) isRecovered(m *missing) bool {
	if m != &rec.own.missing && rec.areAllRejected(m) {
		return true
	}
	if len(rec.unfound) == 0 || !rec.backend.passesUnfound() {
		return m.len() == 0
	}
	if slices.ContainsFunc(m.keys, func(k store.Key) bool { return !rec.isUnfound(k) }) {
		return false
	}
	// One corrupt object must not prevent the other objects from regaining their redundancy.
	onlyCorrupt := !slices.ContainsFunc(rec.unfoundKeys(), func(k store.Key) bool { return !rec.unfound[k].corrupt })
	return onlyCorrupt || !rec.mayFindNeeded()
}

// hasRecoveredActing reports whether isRecovered holds for all acting OSDs that the PG cannot do without.
func (rec *recovery) hasRecoveredActing() bool {
	isRecovering := func(q *peer) bool {
		isAwaited := func(k store.Key) bool { return !rec.canDoWithout(q, k) }
		return !q.target && !rec.isRecovered(&q.missing) && slices.ContainsFunc(q.missing.keys, isAwaited)
	}
	return rec.isRecovered(&rec.own.missing) && !slices.ContainsFunc(rec.group.members(), isRecovering)
}
