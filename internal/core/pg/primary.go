package pg

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// primary is this OSD's role as primary for one interval, or for one round of peering within it. It wires the parts
// together and dispatches each event to them in the right order.
type primary struct {
	*env
	own   *localReplica
	group *group

	peering  peering
	lease    lease
	history  history
	queue    queue
	recovery recovery
	scrub    scrubber
	watchers watchers
	backend  primaryBackend

	counted bool // the store's object count has been read with no objects missing, so it is complete
	// number of objects that were missing when the active PG last read its object count
	missingAtCount uint64
}

// newPrimary returns a fully wired primary that is ready to start a round of peering.
func newPrimary(pg *PG, round uint64) *primary {
	e, own := pg.env, &pg.own
	g := &group{env: e, own: own, round: round}
	p := &primary{env: e, own: own, group: g}
	b := pg.poolType.forPrimary(pg, p)
	p.backend = b.primary
	p.peering = peering{
		env: e, own: own, group: g, bounds: &pg.bounds, lease: &p.lease, writes: &p.queue.writer, recovery: &p.recovery,
		backend: b.peering,
	}
	p.lease = lease{env: e, group: g, clients: &p.queue, lastUse: never}
	p.lease.notePeering()
	p.history = history{env: e, own: own, group: g}
	p.queue.init(g, &p.peering, &p.lease, &p.recovery, &p.scrub, b.io, pg)
	p.recovery.init(g, &p.queue, &p.queue.writer, &p.scrub, b.recovery)
	p.watchers = newWatchers(e, &p.peering, &p.lease, &p.queue, round == 1 && e.iv.First == own.info.Created)
	p.queue.reportWritesTo(&p.watchers)
	p.scrub = scrubber{
		env: e, own: own, group: g, peering: &p.peering, clients: &p.queue, recovery: &p.recovery,
		reservations: newReservations(g, forScrub), turns: turns{env: e, group: g}, backend: b.scrub,
	}
	return p
}

// handle dispatches a message from another OSD to the appropriate part. Messages from other rounds are dropped (4.5).
func (p *primary) handle(from osdmap.OSDID, r core.Received, round uint64) {
	_, isInfo := r.Body.(*wire.PGNotify)
	if unasked := isInfo && round == 0; round != p.group.round && !unasked {
		return
	}
	switch body := r.Body.(type) {
	case *wire.PGNotify:
		p.peering.handleNotify(from, body)
	case *wire.PGLog:
		p.peering.handleLog(from, body)
	case *wire.PGActivated:
		p.peering.handleActivated(from, body)
	case *wire.PGHistoryAck:
		p.history.handleAck(from, body)
	case *wire.PGReserve:
		if body.Scrub {
			p.scrub.handleReserve(from, body)
		} else {
			p.recovery.handleReserve(from, body)
		}
	case *wire.PGPush:
		p.recovery.handlePulledPart(from, body, r.Bulk)
	case *wire.PGPushed:
		p.recovery.handlePushed(from, body)
	case *wire.PGBundle:
		p.recovery.handleBundle(from, body, r.Bulk)
	case *wire.PGDescribed:
		p.queue.lister.handleDescribed(from, body)
	case *wire.PGScanned:
		p.recovery.backfill.handleScanned(from, body)
	case *wire.PGCursorAck:
		if p.recovery.backfill.handleCursorAck(from, body) {
			p.peering.advance() // a target whose backfill has finished may now join the acting set
		}
	case *wire.PGScrubbed:
		p.scrub.handleScrubbed(from, body)
	case *wire.PGRepaired:
		p.scrub.handleRepaired(from, body)
	}
}

// afterEvent resumes any work that the event may have unblocked.
func (p *primary) afterEvent() {
	if p.peering.wantsLease() {
		p.lease.renew()
	}
	p.peering.awaitOlderLeases()
	if p.peering.isActive() {
		p.backend.resolveDoubts()
	}
	p.queue.afterEvent()
	p.watchers.afterEvent()
	if p.peering.serving() {
		p.recovery.reverter.proceed()
	}
	if p.peering.isActive() {
		p.recovery.proceed()
		p.recovery.resumeTransfers()
		p.recovery.sendBundles()
		p.scrub.proceed()
		p.history.proceed(p.peering.clean())
	}
	p.backend.afterEvent()
	p.reviewPostponed()
}

// tick resends every unanswered request. A late tick only delays the resend (16.2).
func (p *primary) tick() {
	p.queue.expireWaiting()
	p.queue.writer.resendWrites()
	p.queue.writer.completeWrites()
	p.peering.advance()
	p.testLinksForClients()
	p.peering.sendActivations()
	p.backend.tick()
	p.recovery.tick()
	p.queue.writer.trimExcess()
	p.readStats()
	p.queue.runAll()
	p.queue.trimmer.tick()
	p.scrub.tick()
	p.watchers.tick()
}

// due returns the earliest time at which the primary needs a tick.
func (p *primary) due() time.Duration {
	if !p.isIdle() {
		return 0
	}
	return min(p.lease.due(), p.watchers.due(), p.statsDue(), p.scrub.due(), p.backend.due())
}

// isIdle reports whether the primary has nothing to do but renew its lease: no operation is waiting, no message needs
// resending, nothing is missing, all members have the latest history, and no older lease is still valid.
func (p *primary) isIdle() bool {
	if !p.queue.trimmer.isIdle() || p.queue.writer.hasExcess() {
		return false
	}
	if p.queue.isWaiting() || !p.peering.isIdle() || !p.recovery.isIdle() || !p.scrub.isIdle() {
		return false
	}
	for _, q := range p.group.peers {
		needsWork := q.isMember() && !p.needsNothing(q)
		isStray := !q.isMember() && q.info != nil && !q.hasNoReplica
		if needsWork || isStray {
			return false
		}
	}
	return true
}

// needsNothing reports whether an acting member is fully up to date, meaning that it is activated and has all objects
// and the latest history.
func (p *primary) needsNothing(q *peer) bool {
	return q.activated && !q.target && !q.stalled && q.missing.len() == 0 && p.history.isKnownTo(q)
}

// stop fails every pending request because the interval or round is ending.
func (p *primary) stop(reason *wire.Error) {
	p.watchers.stop(reason)
	p.queue.releaseAllAttrs()
	p.queue.dropClients(reason)
	p.recovery.reverter.stop(reason)
	p.queue.writer.stop()
	p.scrub.stop()
	p.backend.stop(reason)
}
