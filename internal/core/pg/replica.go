package pg

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// replica is this OSD's role for one interval in which it is not the primary: it is an acting member, a backfill target
// or a stray. It handles peering messages itself and dispatches all other messages to its components.
type replica struct {
	*env
	own    *localReplica
	bounds *leaseBounds

	activated     bool          // the transaction that activates this replica has been submitted to the store
	round         uint64        // peering round of the activation
	lease         wire.PGLease  // lease acknowledgement to send with the activation's reply
	lastAnnounced time.Duration // when this replica, as a stray, last announced itself to the primary

	pages  wire.PGActivate  // the pages of an activation that have arrived so far
	queued *wire.PGActivate // a complete activation that is waiting for the disk; nil if there is none

	writer        subWriter
	recovery      recoveryReplica
	scrub         scrubReplica
	recoveryGrant grant
	scrubGrant    grant
	backend       replicaBackend
}

// newReplica returns a replica whose components are initialized, but which is not yet activated.
func newReplica(pg *PG) *replica {
	e, own := pg.env, &pg.own
	rep := &replica{env: e, own: own, bounds: &pg.bounds, backend: pg.poolType.forReplica(pg)}
	rep.writer = subWriter{env: e, own: own, scrub: &rep.scrub}
	rep.recovery = recoveryReplica{env: e, own: own, incoming: map[store.Key]*incoming{}, pulls: map[wire.PGPull]bool{}}
	rep.scrub = scrubReplica{env: e, own: own, recovery: &rep.recovery}
	rep.recoveryGrant = grant{env: e, policy: forRecovery}
	rep.scrubGrant = grant{env: e, policy: forScrub}
	return rep
}

// handle handles a message from the interval's primary.
func (rep *replica) handle(r core.Received, round uint64) {
	switch body := r.Body.(type) {
	case *wire.PGQuery:
		rep.handleQuery(body)
	case *wire.PGActivate:
		rep.handleActivate(r.From, body)
	case *wire.PGHistory:
		rep.handleHistory(body)
	case *wire.PGPull: // the primary pulls from strays too
		if !rep.activated {
			rep.own.backend.uncover(rep.host.keyOf(body.Object), body.Need, func() { rep.recovery.handlePull(body) })
			return
		}
		rep.recovery.handlePull(body)
	case *wire.PGScrub:
		if !rep.activated { // an unsure primary consults strays too
			rep.scrub.sendListing(body)
		} else if round == rep.round {
			rep.scrub.handleScrub(body)
		}
	default:
		if rep.activated && round == rep.round {
			rep.handleAsMember(r)
		}
	}
}

// handleAsMember dispatches a message that belongs to the peering round in which this replica was activated.
func (rep *replica) handleAsMember(r core.Received) {
	switch body := r.Body.(type) {
	case *wire.PGReserve:
		rep.grantFor(body.Scrub).handleReserve(body)
	case *wire.PGPush:
		rep.recovery.handlePush(body, r.Bulk)
	case *wire.PGBundle:
		rep.recovery.handleBundle(body, r.Bulk)
	case *wire.PGDescribe:
		rep.recovery.handleDescribe(body)
	case *wire.PGScan:
		rep.recovery.handleScan(body)
	case *wire.PGCursor:
		rep.recovery.handleCursor(body)
	case *wire.PGRepair:
		rep.scrub.handleRepair(body)
	}
}

// tick resends a stray's announcement and releases reservations that the primary has not renewed.
func (rep *replica) tick() {
	if rep.now.Mono >= rep.nextAnnouncement() {
		rep.announce()
	}
	rep.scrubGrant.expire()
	if rep.recoveryGrant.expire() {
		rep.host.sometimes("pg releases a reservation that is not renewed")
	}
}

// due returns the earliest time at which the replica needs a tick.
func (rep *replica) due() time.Duration {
	return min(rep.nextAnnouncement(), rep.recoveryGrant.expiry(), rep.scrubGrant.expiry())
}

// grantFor returns the scrub reservation if scrub is set, and the recovery reservation otherwise.
func (rep *replica) grantFor(scrub bool) *grant {
	if scrub {
		return &rep.scrubGrant
	}
	return &rep.recoveryGrant
}

// announceRepeats is the time between announcements of a stray, as a multiple of Settings.Repeat.
const announceRepeats = 4

// nextAnnouncement returns when this replica should announce itself again, or notDue if it is not a stray.
func (rep *replica) nextAnnouncement() time.Duration {
	if !rep.iv.isStray(rep.cfg.OSD) {
		return notDue
	}
	return rep.lastAnnounced + announceRepeats*rep.settings.Repeat
}

// announce sends a stray's info to the primary, which may not know that this replica exists (11.2). It is repeated for
// as long as the replica is a stray.
func (rep *replica) announce() {
	if !rep.iv.isStray(rep.cfg.OSD) || rep.own.info.BeingRemoved || rep.iv.Primary == osdmap.NoOSD {
		return
	}
	rep.lastAnnounced = rep.now.Mono
	rep.host.afterDurable(func() { rep.sendNotify(0) })
}

// sendNotify sends this replica's info to the primary. Round 0 marks an unsolicited announcement.
func (rep *replica) sendNotify(round uint64) {
	rep.host.send(rep.iv.Primary, wire.Control, wire.TypePGNotify, round, &wire.PGNotify{
		Info: rep.own.describe(), Bounds: rep.bounds.remaining(), K: uint8(rep.pool.K), Paged: true,
	}, nil)
}

// handleQuery sends the primary this replica's info or log, after waiting for the submitted writes to become
// durable. Without that wait, a partitioned former primary could still receive acknowledgements for writes that the new
// primary does not know about (5.2).
func (rep *replica) handleQuery(q *wire.PGQuery) {
	if uint32(q.K) != rep.pool.K {
		return
	}
	rep.host.afterWrites(func() {
		if !q.Log {
			rep.sendNotify(q.Round)
			return
		}
		rest := rep.own.log.entries[rep.own.log.after(q.After):]
		l := &wire.PGLog{Info: rep.own.describe(), Entries: rep.host.entryPage(rest)}
		if l.More = len(l.Entries) < len(rest); l.More {
			rep.host.sometimes("pg sends its log in pages")
		}
		rep.host.send(rep.iv.Primary, wire.Data, wire.TypePGLog, q.Round, l, nil)
	})
}

// handleActivate makes this replica a member of the interval. A duplicate activation is acknowledged again.
func (rep *replica) handleActivate(from core.Peer, a *wire.PGActivate) {
	if rep.iv.isStray(rep.cfg.OSD) {
		return
	}
	rep.bounds.merge(a.Bounds)
	if rep.activated {
		rep.ackActivation(withoutLog(a))
		return
	}
	if a = rep.assembleActivation(a); a != nil {
		rep.activateInTurn(from, a)
	}
}

// activateInTurn stores an activation once the disk admits it. An OSD that returns receives a log for each of its PGs at
// once, and these take several times as much memory while they are in the store's queue (9.11).
func (rep *replica) activateInTurn(from core.Peer, a *wire.PGActivate) {
	bytes := rep.host.weightOf(a)
	if rep.queued != nil && !isNewerActivation(a, rep.queued) {
		return
	}
	rep.queued = nil
	if rep.host.diskAdmits(bytes) {
		rep.activate(from, a)
		return
	}
	rep.queued = a
	rep.host.awaitDisk(sched.Waiter{Bytes: bytes, Since: rep.now.Mono, Awaited: true, Resume: func() {
		if rep.queued == a && rep.backend.enterRound(a.Round) {
			rep.queued = nil
			rep.activate(from, a)
		}
	}})
}

// activate merges the log of a complete activation, and acknowledges it.
func (rep *replica) activate(from core.Peer, a *wire.PGActivate) {
	var t store.Txn
	rep.own.mergeHistory(&a.Info)
	rep.own.noteWhole()
	rep.own.disjoint = !rep.own.backend.activate(&t, a)
	if rep.own.disjoint {
		rep.host.send(rep.iv.Primary, wire.Data, wire.TypePGActivated, a.Round, &wire.PGActivated{Apart: true, Info: rep.own.describe()}, nil)
		return
	}
	rep.own.info.LES = rep.iv.First
	rep.own.confirm()
	rep.own.putInfo(&t)
	rep.host.submit(&t, nil)
	rep.host.chargeDisk(rep.host.weightOf(a))
	rep.activated, rep.round, rep.pages = true, a.Round, wire.PGActivate{}
	// Record the lease's expiry bound now. The lease is acknowledged later, in the reply to the activation.
	rep.lease = rep.bounds.grant(from, a.Lease)
	a = withoutLog(a)
	rep.ackActivation(a)
	rep.writer.activate(a.Round)
	// The merge may have appended to a log with an older tail.
	if len(rep.own.log.entries) > rep.own.limitsWithin(rep.cfg.Logs.share()).most {
		rep.own.trimRest(a.Info.LogTail)
	}
}

// ackActivation acknowledges the activation once it is durable.
func (rep *replica) ackActivation(a *wire.PGActivate) {
	if a.MissingAfter != (wire.PGObject{}) { // the missing set was checked before its first page was sent
		rep.sendActivated(a)
		return
	}
	rep.own.resolveUnchecked(func() { rep.sendActivated(a) })
}

func (rep *replica) sendActivated(a *wire.PGActivate) {
	info, lease := rep.own.describe(), rep.lease
	page, more := rep.own.missingPage(a)
	rep.host.afterDurable(func() {
		s := rep.host.ownSpace()
		rep.host.send(rep.iv.Primary, wire.Data, wire.TypePGActivated, a.Round, &wire.PGActivated{
			Info: info, Missing: page, MissingAfter: a.MissingAfter, More: more, Bounds: rep.bounds.remaining(), Lease: lease,
			Used: s.Used, Size: s.Size, Coming: s.Coming, Spare: s.Spare, At: s.At,
			Bundles: rep.settings.Bundles, Probes: rep.settings.isScheduled(), Describes: true,
		}, nil)
	})
}

// handleHistory persists the PG history sent by the primary and acknowledges it once it is durable.
func (rep *replica) handleHistory(h *wire.PGHistory) {
	if !rep.activated {
		return
	}
	newer := h.HistoryLES > rep.own.info.HistoryLES || h.LEC > rep.own.info.LEC || h.Cleared > rep.own.info.Cleared
	compared := h.Scrubbed > rep.own.info.Scrubbed && h.Inconsistent == 0
	newer = newer || h.Settled.Compare(rep.own.info.Settled) > 0
	if h.Audited && rep.own.info.Audit != wire.AuditDone {
		rep.own.info.Audit, newer = wire.AuditDone, true
	}
	if newer || h.Scrubbed > rep.own.info.Scrubbed || h.DeepScrubbed > rep.own.info.DeepScrubbed {
		rep.own.mergeHistory(&wire.PGInfo{
			HistoryLES: h.HistoryLES, LEC: h.LEC, Cleared: h.Cleared,
			Scrubbed: h.Scrubbed, DeepScrubbed: h.DeepScrubbed, Inconsistent: h.Inconsistent,
			ScrubLead: h.ScrubLead, DeepLead: h.DeepLead,
		})
		var t store.Txn
		rep.own.backend.settle(&t, h)
		if compared {
			rep.own.clearUnsure(&t)
		}
		rep.own.putInfo(&t)
		rep.host.submit(&t, nil)
	}
	ack := wire.PGHistoryAck{
		HistoryLES: rep.own.info.HistoryLES, LEC: rep.own.info.LEC, Cleared: rep.own.info.Cleared,
		Scrubbed: rep.own.info.Scrubbed, DeepScrubbed: rep.own.info.DeepScrubbed, Settled: rep.own.info.Settled,
	}
	rep.own.trimRest(rep.own.sparingUnsettled(h.Trim))
	if !rep.own.log.reaches(h.Trim) {
		ack.Trim = h.Trim
	}
	rep.host.afterDurable(func() {
		rep.host.send(rep.iv.Primary, wire.Control, wire.TypePGHistoryAck, h.Round, &ack, nil)
	})
}
