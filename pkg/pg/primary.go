package pg

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// primary is this OSD as the primary of one interval, or of one round of peering in it. It connects the parts, and passes each
// event to them in the right order.
type primary struct {
	*host
	own   *localCopy
	group *group

	peering  peering
	lease    lease
	history  history
	queue    queue
	recovery recovery
	scrub    scrubber

	counted bool // the objects were counted in the store while none was missing
}

// newPrimary returns a primary at the beginning of a round of peering, with its parts connected.
func newPrimary(own *localCopy, bounds *leaseBounds, pg restarter, round uint64) *primary {
	h := own.host
	g := &group{host: h, own: own, round: round}
	p := &primary{host: h, own: own, group: g}
	p.peering = peering{host: h, own: own, group: g, bounds: bounds, lease: &p.lease, writes: &p.queue.writer, recovery: &p.recovery}
	p.lease = lease{host: h, group: g, clients: &p.queue, lastUse: h.now.Mono}
	p.history = history{host: h, own: own, group: g}
	p.queue.init(g, &p.peering, &p.lease, &p.recovery, &p.scrub, pg)
	p.recovery.init(g, &p.queue, &p.queue.writer, &p.scrub)
	p.scrub = scrubber{
		host: h, own: own, group: g, peering: &p.peering, clients: &p.queue, recovery: &p.recovery,
		reservations: newReservations(g, forScrub),
	}
	return p
}

// handle passes a message of another OSD to the part that it is for. Messages of other rounds are dropped (4.5).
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
	case *wire.PGScanned:
		p.recovery.backfill.handleScanned(from, body)
	case *wire.PGCursorAck:
		if p.recovery.backfill.handleCursorAck(from, body) {
			p.peering.advance() // a complete target may become acting
		}
	case *wire.PGScrubbed:
		p.scrub.handleScrubbed(from, body)
	case *wire.PGRepaired:
		p.scrub.handleRepaired(from, body)
	}
}

// afterEvent continues work that the event may have made possible.
func (p *primary) afterEvent() {
	if p.peering.wantsLease() {
		p.lease.renew()
	}
	p.peering.awaitOlderLeases()
	p.queue.afterEvent()
	if p.peering.isActive() {
		p.recovery.proceed()
		p.history.proceed(p.peering.clean())
	}
}

// tick repeats everything that waits for an answer. A late tick only delays it (16.2).
func (p *primary) tick() {
	p.queue.expireWaiting()
	p.queue.writer.resendWrites()
	p.queue.writer.completeWrites()
	p.peering.advance()
	p.peering.sendActivations()
	p.recovery.tick()
	p.readStats()
	p.queue.runAll()
	p.scrub.tick()
}

// due returns the time from which on the primary needs ticks.
func (p *primary) due() time.Duration {
	if !p.isIdle() {
		return 0
	}
	return min(p.lease.due(), p.statsDue(), p.scrub.due())
}

// isIdle reports whether a primary has nothing to do except renewing its lease: no operation waits, no message has to be
// repeated, nothing is missing, all members have the newest history, and no older lease runs.
func (p *primary) isIdle() bool {
	if p.queue.isWaiting() || !p.peering.isIdle() || !p.recovery.isIdle() || !p.scrub.isIdle() {
		return false
	}
	for _, q := range p.group.peers {
		if q.isMember() && !p.needsNothing(q) || !q.isMember() && q.info != nil && !q.hasNoCopy {
			return false
		}
	}
	return true
}

// needsNothing reports whether an acting member has everything: its activation, all objects and the newest history. Then
// nothing has to be sent to it or repeated.
func (p *primary) needsNothing(q *peer) bool {
	return q.activated && !q.target && !q.stalled && q.missing.len() == 0 && p.history.isKnownTo(q)
}

// stop answers everything that waits with an error, because the interval or round ends.
func (p *primary) stop(reason *wire.Error) {
	p.queue.dropClients(reason)
	p.recovery.failCommands(reason)
	p.queue.writer.clearAllUnacked()
}
