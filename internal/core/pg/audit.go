package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// On arm64, releases up to 0.7 listed the last PG of each pool as empty, so backfill left replicas that are marked
// complete but are missing objects. Any other replica may then hold the last copy of an object. Before such a PG
// backfills or removes a replica, it therefore runs an audit: a repair scrub that also restores objects from strays and
// backfill targets (10.21).

// isLast reports whether the PG covers the end of its pool's hash range.
func (c *localReplica) isLast() bool {
	return c.span().Has(store.Key{Pool: c.cfg.PG.Pool, Hash: ^uint32(0)})
}

// noteOlderImage decides whether a replica that a release up to 0.7 has stored needs an audit.
func (c *localReplica) noteOlderImage(img *Image) {
	switch {
	case c.isLast() && (c.cfg.ARM64 || img.mislisted):
		c.info.Audit = wire.AuditSuspect
	case c.isLast() || c.cfg.ARM64 || img.mislisted: // the PG may have been split off the last one
		c.info.Audit = wire.AuditDue
	default:
		c.info.Audit = wire.AuditDone
	}
	if c.info.Audit == wire.AuditSuspect {
		c.info.BeingRemoved = false // the replica announces itself again, so it is audited before it is removed
	}
}

// liveObjects returns the objects of a span that exist according to a log.
func liveObjects(span store.Span, log []wire.PGEntry) map[store.Key]bool {
	live := map[store.Key]bool{}
	for i := range log {
		switch k := keyIn(span.PG.Pool, log[i].Object); {
		case log[i].Delete:
			delete(live, k)
		case span.Has(k) && !isMarker(&log[i]):
			live[k] = true
		}
	}
	return live
}

// expectedObjects returns the objects that an older release must have stored according to the replica's log.
func (img *Image) expectedObjects() map[store.Key]bool {
	if img.Info.Audit != wire.AuditUnknown {
		return nil
	}
	live := liveObjects(img.Span, img.Log)
	for _, m := range img.Missing {
		delete(live, keyIn(img.PG.Pool, m.Object))
	}
	return live
}

// needsAudit reports whether a peer's replica is waiting for an audit.
func (q *peer) needsAudit() bool {
	return q.info != nil && q.info.Audit >= wire.AuditDue && !q.audited && !q.failed && q.hasReplica()
}

// needsAudit reports whether any replica is waiting for an audit.
func (g *group) needsAudit() bool {
	return g.own.info.Audit >= wire.AuditDue || slices.ContainsFunc(g.peers, (*peer).needsAudit)
}

// isSuspect reports whether a replica that is waiting for an audit has evidence of the bug.
func (g *group) isSuspect() bool {
	isSuspect := func(q *peer) bool { return q.needsAudit() && q.info.Audit == wire.AuditSuspect }
	return g.own.info.Audit == wire.AuditSuspect || slices.ContainsFunc(g.peers, isSuspect)
}

// awaitsAudit reports whether backfill must wait for an audit. An object that cannot be recovered keeps the audit from
// starting until an operator acts, so only a suspect PG waits in that case.
func (f *backfill) awaitsAudit() bool {
	if f.group.recounting {
		return true
	}
	isStuck := f.recovery.hasUnrecoverable()
	return f.group.needsAudit() && (!isStuck || f.group.isSuspect())
}

// startAudit makes the scrub that is starting an audit. It consults all targets, since they may need repairs too.
func (s *scrubber) startAudit() {
	s.audits, s.consulted = true, nil
	for _, q := range s.group.peers {
		isTarget := q.isMember() && q.target && !q.failed
		if isTarget || (q.needsAudit() && !s.iv.isActing(q.id)) {
			s.consulted = append(s.consulted, q.id)
		}
	}
}

// auditChunk schedules the repairs of an audit. acting holds the objects that any acting replica lists.
func (s *scrubber) auditChunk(others []chunkListing, acting map[store.Key]bool) {
	elsewhere := map[store.Key]wire.PGVersion{}
	for _, c := range others {
		for k, o := range c.objects {
			if s.isWorthKeeping(c.osd, k, o.Version) {
				elsewhere[k] = later(elsewhere[k], o.Version)
			}
		}
	}
	for _, k := range sortedKeys(elsewhere) {
		need, _ := s.authoritativeVersion(k)
		if s.own.lastLogged(k) == nil {
			need = later(need, elsewhere[k])
		}
		if need.Compare(s.awaited[k].need) <= 0 { // recovery is already looking for it
			continue
		}
		if !slices.ContainsFunc(s.replicas, func(c chunkListing) bool { return c.objects[k].Version == need }) {
			s.host.logWarn("pg restores an object that only a former member has", "object", k.String())
			s.restoreToActing(k, need)
			delete(acting, k)
		}
	}
	for _, k := range sortedKeys(acting) {
		if !s.compareAwaited(k) {
			s.compareReplicas(k)
		}
	}
	for _, o := range slices.Clone(s.orders) {
		if o.osd == s.cfg.OSD && !o.delete {
			s.repairTargets(o.key, o.need, others)
		}
	}
}

// isWorthKeeping reports whether an object on a consulted OSD may still exist. If the log does not go back far enough
// to tell, a suspect PG keeps the object: an operator can remove it again, but could not bring it back.
func (s *scrubber) isWorthKeeping(id osdmap.OSDID, k store.Key, v wire.PGVersion) bool {
	q := s.group.peerOf(id)
	isUnusedClone := k.IsClone() && !s.host.isInSnapshot(k, v)
	if !q.needsAudit() || v.IsZero() || isUnusedClone {
		return false
	}
	if e := s.own.lastLogged(k); e != nil {
		return !e.Delete
	}
	if v.Compare(s.own.log.tail) > 0 { // a divergent write, or the log would have it
		return false
	}
	whole := wholeAt(q.info)
	logWouldShowRemoval := !whole.IsZero() && s.own.log.has(whole)
	return logWouldShowRemoval || s.group.isSuspect()
}

// restoreToActing marks an object as missing on all acting OSDs, so that recovery pulls it from wherever it is.
func (s *scrubber) restoreToActing(k store.Key, need wire.PGVersion) {
	in := Inconsistency{Object: k.String(), key: k, Version: need.String(), Repaired: true}
	for _, c := range s.replicas {
		in.Wrong = append(in.Wrong, WrongCopy{OSD: c.osd, What: "missing"})
		s.orders = append(s.orders, &repairOrder{osd: c.osd, key: k, need: need, sent: never})
	}
	s.found = append(s.found, in)
}

// searchVanished makes a deep repair search for the objects that the log names, but no acting replica lists. Otherwise
// they would become unfound only one by one, as clients use them. It adds them to listed.
func (s *scrubber) searchVanished(listed map[store.Key]bool) {
	if !s.repair || !s.deep || len(s.replicas) < 2 {
		return
	}
	for i := range s.own.log.entries {
		e := &s.own.log.entries[i]
		k := s.host.keyOf(e.Object)
		isExpected := !e.Delete && !isMarker(e) && s.keys.holds(k)
		if isExpected && !listed[k] && s.own.lastLogged(k) == e {
			listed[k] = true
			s.restoreToActing(k, e.Version)
		}
	}
}

// finishAudit makes the store recount, and records which replicas the audit has covered. The members learn that with
// the next history.
func (s *scrubber) finishAudit() {
	if !s.own.unsure || s.iv.Size == 1 { // otherwise the wrong count is evidence, until clearUnsure corrects it
		var t store.Txn
		t.MakePG(s.cfg.PG, s.own.info.PGNum)
		s.group.recounting = true
		s.host.submit(&t, func() { s.group.recounting = false })
	}
	s.own.info.Audit = wire.AuditDone
	for _, q := range s.group.peers {
		q.audited = q.audited || s.iv.isActing(q.id) || slices.Contains(s.consulted, q.id)
	}
}
