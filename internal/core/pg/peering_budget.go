package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A log may be far over its budget when peering starts, because an older release wrote it, or because the memory limit
// was lowered. It cannot be trimmed until the PG is active, and all PGs of an OSD peer at once, so peering avoids
// copying such a log (9.11).

// exceedsShare reports whether the writes between two versions are more than a log within a share can hold. Unlike
// limitsWithin, it does not depend on the local replica, so successive primaries agree.
func (p *peering) exceedsShare(from, to wire.PGVersion, share uint64) bool {
	entries := uint64(p.settings.MinLog) + share/(logEntryBytes+missingBytes)
	return share > 0 && to.Seq > from.Seq+entries+max(2, entries/5)
}

// isTooFarBehind reports whether a member of the up set should be backfilled although the log reaches it. The other
// replicas must have every object without it, which only an audit proves for those of a release up to 0.7 (10.21).
func (p *peering) isTooFarBehind(id osdmap.OSDID, auth candidate) bool {
	info, share := &p.own.info, p.cfg.Logs.share()
	if id != p.cfg.OSD {
		q := p.group.peerOf(id)
		if q == nil || q.info == nil {
			return false
		}
		info, share = q.info, q.logShare
	}
	if !p.isFarBehind(candidate{id, info}, share, auth) {
		return false
	}
	if !p.servesWithoutFarMembers(auth) && fitsInMemory(info, auth.info, smallerShare(share, auth.info.LogShare)) {
		return false
	}
	var whole []osdmap.OSDID
	for _, c := range p.replicas() {
		if c.info.Audit != wire.AuditDone {
			return false
		}
		isCurrent := wasActive(c.info.LES, p.own.info.HistoryLES) && !p.group.hasFailed(c.osd)
		if isCurrent && isWhole(c.info) {
			whole = append(whole, c.osd)
		}
	}
	return len(p.backend.distinct(whole)) >= int(p.pool.ReadsNeed())
}

// isFarBehind reports whether a member of the up set has missed more writes than its share allows.
func (p *peering) isFarBehind(c candidate, share uint64, auth candidate) bool {
	head := auth.info.LastUpdate
	isFar := p.exceedsShare(c.info.LastUpdate, head, smallerShare(share, auth.info.LogShare))
	return isFar && p.iv.isUp(c.osd) && p.isBehind(c.info, 0, head)
}

// servesWithoutFarMembers reports whether the PG reaches min_size while the members that are far behind are backfilled.
func (p *peering) servesWithoutFarMembers(auth candidate) bool {
	var able []osdmap.OSDID
	for _, c := range p.replicas() {
		isAvailable := p.m.IsUp(c.osd) && !p.group.hasFailed(c.osd) && !slices.Contains(p.disjoint, c.osd)
		isNear := c.info.LastUpdate.Compare(auth.info.LogTail) >= 0 && !p.isFarBehind(c, c.info.LogShare, auth)
		q := p.group.peerOf(c.osd)
		isCurrent := q != nil && q.activated // its info is from before the activation
		if isAvailable && !c.info.Incomplete && (isNear || isCurrent) {
			able = append(able, c.osd)
		}
	}
	return len(p.backend.distinct(able)) >= int(p.pool.MinSize)
}

// overdraft is how many shares a PG may take for a recovery without which it could not serve. Logs have a third of an
// OSD's memory, so the OSD stays within its limit even if all its PGs do that at once.
const overdraft = 2

// fitsInMemory reports whether the overdraft covers the entries that a replica has missed, and its missing objects.
func fitsInMemory(info, auth *wire.PGInfo, share uint64) bool {
	writes := auth.LastUpdate.Seq - info.LastUpdate.Seq
	missing := min(writes, auth.Objects+auth.Missing+info.Objects)
	return writes*logEntryBytes+missing*missingBytes <= overdraft*share
}

// tailForTarget returns the tail of the log that a peer receives if its backfill starts over.
func (p *peering) tailForTarget(q *peer) wire.PGVersion {
	log, last := &p.own.log, q.info.LastUpdate
	limits := p.own.limitsWithin(smallerShare(p.cfg.Logs.share(), q.logShare))
	isDivergent := last.Compare(log.tail) > 0 && !log.has(last)
	mustUndo := isDivergent && !p.own.backend.storesCopies() // which takes an entry that both logs have
	if !q.target || !limits.isLowered || len(log.entries) <= limits.most || mustUndo {
		return log.tail
	}
	return later(log.tail, p.own.sparingUnsettled(log.tailKeeping(limits.degraded)))
}

// shortenActivation gives an activation the log tail and the results that this replica would have after a trim.
func (c *localReplica) shortenActivation(a *wire.PGActivate, tail wire.PGVersion) {
	n := c.log.after(tail)
	if n == 0 {
		return
	}
	short := localReplica{env: c.env, info: a.Info, results: results{trimmed: a.Dups}}
	short.log = pglog{c.log.entries[n-1].Version, c.log.entries[n:]}
	short.keepTrimmedResults(new(store.Txn), c.log.entries[:n])
	a.Info, a.Dups, a.Since = short.info, short.results.trimmed, short.log.tail
}

// fetchFrom returns the version after which the primary asks for the authoritative log, or zero for all of it.
// The end of that log is enough if no other replica needs entries that the local log does not have.
func (p *peering) fetchFrom() wire.PGVersion {
	log, auth := &p.own.log, &p.auth.info
	if !p.exceedsShare(auth.LogTail, auth.LastUpdate, p.cfg.Logs.share()) || p.own.info.Incomplete {
		return wire.PGVersion{}
	}
	needsOlder := func(q *peer) bool {
		return p.iv.isActing(q.id) && (q.info == nil || !reachesBack(log, q.info.LastUpdate))
	}
	isShorter := log.tail.Compare(auth.LogTail) > 0
	if isShorter && (p.group.needsAudit() || slices.ContainsFunc(p.group.peers, needsOlder)) {
		return wire.PGVersion{}
	}
	// The reply starts with this entry, unless the logs diverge even earlier. In that case, this replica is backfilled.
	anchor := log.after(p.own.sparingUnsettled(earlier(log.tailKeeping(p.settings.MinLog), p.auth.end))) - 1
	if anchor < 1 || isMarker(&log.entries[anchor]) || log.entries[anchor].Version.Compare(auth.LogTail) <= 0 {
		return wire.PGVersion{}
	}
	return log.entries[anchor-1].Version
}

// reachesBack reports whether a log contains a version, or ends before it.
func reachesBack(log *pglog, v wire.PGVersion) bool { return log.has(v) || v.Compare(log.head()) > 0 }
