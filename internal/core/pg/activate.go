package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// activate activates the local replica and its peers for this interval. In a single transaction, each of these members
// merges the authoritative log and sets its last_epoch_started (info.les) to this interval (5.4, 5.6).
func (p *peering) activate() {
	var t store.Txn
	p.own.noteWhole()
	p.backend.adoptLog(&t)
	p.own.disjoint = false
	p.own.info.LES = p.iv.First
	p.own.confirm()
	p.own.putInfo(&t)
	p.setPhase(activating)
	p.host.submit(&t, func() {
		p.own.resolveUnchecked(func() {
			p.selfActivated = true
			p.advance()
		})
	})
	lease := p.startFirstLease()
	for _, q := range p.group.peers {
		act := p.iv.isActing(q.id)
		mayBeTarget := p.iv.isUp(q.id) && !q.failed
		if act || (mayBeTarget && p.backend.admitTarget(q)) {
			q.target = !act
			p.prepareActivation(q)
			if act {
				q.activation.Lease = lease
			} else {
				p.staggerActivation(q)
			}
		}
	}
	p.sendActivations()
}

// mergeAuthoritative merges the authoritative log and history into the local replica's.
func (p *peering) mergeAuthoritative(t *store.Txn) {
	if !p.own.merge(t, &p.auth.log) {
		panic("pg: activate: the logs do not overlap, although that was checked")
	}
	p.own.mergeHistory(&p.auth.info)
	p.auth.log = pglog{} // or this copy would stay in memory for the whole interval
}

// startFirstLease starts the first lease round and returns the lease request, which is piggybacked on the activation
// messages. If the PG is below min_size, no round starts and the request is empty.
func (p *peering) startFirstLease() wire.PGLease {
	if p.iv.isBelowMinSize() {
		return wire.PGLease{}
	}
	return p.lease.newRound()
}

// prepareActivation makes a peer a member of the interval and builds the message that activates it. If the
// authoritative log contains the peer's last entry, the message carries all later entries. Otherwise it carries the
// whole log, so that the peer can find the last common entry. The peer is backfilled from scratch if the logs do not
// overlap, if it was left out of the acting set because it is behind (5.13), or if its shard number changes (23.2).
func (p *peering) prepareActivation(q *peer) {
	a := &wire.PGActivate{Info: p.own.describe(), Target: q.target, Shard: q.shard, Number: 1}
	if q.isMember() {
		a.Number = q.activation.Number + 1
	}
	last := q.info.LastUpdate
	if q.hasNoReplica {
		last = wire.PGVersion{}
	}
	leftOut := q.target && !q.info.Incomplete && p.isBehind(q.info, q.degraded(), p.own.log.head())
	renumbered := q.info.Shard != 0 && q.info.Shard != q.shard
	needsTrimmed := last.Compare(p.own.log.tail) < 0 || (q.hasNoReplica && !p.own.log.tail.IsZero())
	tail := p.tailForTarget(q)
	needsTooMuch := q.info.Incomplete && last.Compare(tail) < 0
	switch {
	case renumbered, leftOut, needsTrimmed, needsTooMuch, slices.Contains(p.disjoint, q.id):
		p.host.sometimes("pg backfills a member from the start")
		a.Restart, a.Full, a.Since = true, true, p.own.log.tail
		a.Dups = slices.Clone(p.own.results.trimmed)
		p.own.shortenActivation(a, tail)
		info := *q.info
		info.Incomplete, info.Cursor = true, wire.Cursor{}
		// Record the info that the peer will have once activated. Its backfill cursor determines whether the peer
		// applies a write in full or only logs it.
		q.info = &info
	case p.own.log.has(last):
		a.Since = last
	default:
		a.Full, a.Since = true, p.own.log.tail
	}
	a.Entries = slices.Clone(p.own.log.entries[p.own.log.after(a.Since):])
	q.activation, q.activationSent, q.listed = a, unsent, nil
}

// heavyPageRepeats is how much later a long page of an activation is resent, as a multiple of Settings.Repeat.
const heavyPageRepeats = 5

// sendActivations sends every unacknowledged activation that is due to be sent or resent (2.3).
func (p *peering) sendActivations() {
	for _, q := range p.group.members() {
		if q.activated || p.now.Mono < q.postponedUntil || !p.host.attempt(&q.activationSent, q.id) {
			continue
		}
		a := p.activationPage(q)
		if p.host.weightOf(a) > 0 { // the page may wait behind those of all other PGs, and resends would add to them
			q.activationSent.sent += heavyPageRepeats * p.settings.Repeat
		}
		a.Bounds = p.bounds.remaining()
		p.group.sendTo(q.id, wire.Data, wire.TypePGActivate, a, nil)
	}
}

// handleActivated handles a member's acknowledgement that its activation is durable.
func (p *peering) handleActivated(id osdmap.OSDID, a *wire.PGActivated) {
	q := p.group.peerOf(id)
	if q == nil || !q.isMember() || q.activated {
		return
	}
	p.bounds.merge(a.Bounds)
	if a.Apart {
		p.noteDisjoint(id)
		if q.target {
			p.prepareActivation(q)
			p.sendActivations()
		}
		return
	}
	if !p.assembleReply(q, a) {
		return
	}
	q.activated = true
	// The member has adopted the authoritative log.
	p.disjoint = slices.DeleteFunc(p.disjoint, func(other osdmap.OSDID) bool { return other == id })
	q.info, q.hasNoReplica = &a.Info, false
	for _, m := range q.listed {
		q.missing.set(p.host.keyOf(m.Object), m)
	}
	q.listed = nil
	q.missing.interrupted = a.Info.Interrupted
	q.bundles, q.probes = a.Bundles, a.Probes
	q.logShare = a.Info.LogShare
	q.acked = a.Info.LastUpdate
	q.complete = completeUpto(q.acked, &q.missing)
	p.space.SetPeer(id, q.gid, StoreSpace{Used: a.Used, Size: a.Size, Coming: a.Coming, Spare: a.Spare, At: a.At})
	if a.Lease.Ack {
		p.lease.handleAck(id, a.Lease)
	}
	p.writes.addMember(q)
	p.advance()
}

// awaitActivation waits for all acting members to activate. The PG then becomes active, or peered if it is below
// min_size (5.4).
func (p *peering) awaitActivation() {
	if !p.selfActivated {
		return
	}
	p.blocked = nil
	for _, q := range p.group.members() {
		if !q.target && !q.activated {
			p.blocked = append(p.blocked, q.id)
		}
	}
	if len(p.disjoint) > 0 {
		p.reviewActing()
	}
	if len(p.blocked) > 0 {
		p.why = "waiting for other OSDs to activate their replicas"
		return
	}
	p.why = ""
	p.setPhase(active)
	// While writes are in doubt, the settler raises history.les instead, once it has recovered their objects.
	if !p.iv.isBelowMinSize() && p.own.info.HistoryLES < p.iv.First && !p.group.inDoubt {
		p.own.info.HistoryLES = p.iv.First
		var t store.Txn
		p.own.putInfo(&t)
		p.host.submit(&t, nil)
	}
	p.host.logInfo("pg active", "acting", osdsOf(p.iv.Acting), "version", p.own.info.LastUpdate.String())
}
