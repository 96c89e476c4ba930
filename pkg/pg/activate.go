package pg

import (
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// activate makes this copy and its peers members of the interval. Each merges the authoritative log and sets info.les to the
// interval, in one transaction (5.4, 5.6).
func (pg *PG) activate() {
	p := pg.pri
	var t store.Txn
	if !pg.own.merge(&t, &p.auth.log) {
		panic("pg: activate: the logs do not overlap, although that was checked")
	}
	pg.own.mergeHistory(&p.auth.info)
	pg.own.info.LES = pg.iv.First
	pg.own.putInfo(&t)
	pg.setPhase(activating)
	pg.submit(&t, func() {
		pg.pri.selfActivated = true
		pg.advance()
	})
	lease := pg.beginFirstLease()
	for _, q := range p.group.peers {
		if act, up := pg.iv.isActing(q.id), pg.iv.isUp(q.id); act || up {
			q.target = !act
			pg.prepareActivation(q)
			if act {
				q.activation.Lease = lease
			}
		}
	}
	pg.sendActivations()
}

// beginFirstLease begins the first round of leases, and returns the request, which is sent with the activations. If the PG is
// too small to serve, there is no round, and the request is empty.
func (pg *PG) beginFirstLease() wire.PGLease {
	if pg.iv.isBelowMinSize() {
		return wire.PGLease{}
	}
	return pg.pri.lease.newRound()
}

// prepareActivation makes a peer a member, and creates the message that activates it. If the log has the member's last entry,
// the message contains the entries after that one. Otherwise it contains the whole log, so that the member can find the last
// common entry. If the logs do not overlap, the member is backfilled from the start.
func (pg *PG) prepareActivation(q *peer) {
	a := &wire.PGActivate{Info: pg.own.describe(), Target: q.target}
	last := q.info.LastUpdate
	if q.hasNoCopy {
		last = wire.PGVersion{}
	}
	switch {
	case slices.Contains(pg.pri.disjoint, q.id) || last.Compare(pg.own.log.tail) < 0 || q.hasNoCopy && !pg.own.log.tail.IsZero():
		pg.sometimes("pg backfills a member from the start")
		a.Restart, a.Full, a.Since = true, true, pg.own.log.tail
		a.Dups = slices.Clone(pg.own.results.trimmed)
		info := *q.info
		info.Incomplete, info.Cursor = true, wire.Cursor{}
		q.info = &info // which parts of a write the member gets depends on its state after the activation
	case pg.own.log.has(last):
		a.Since = last
	default:
		a.Full, a.Since = true, pg.own.log.tail
	}
	a.Entries = slices.Clone(pg.own.log.entries[pg.own.log.after(a.Since):])
	q.activation, q.activationSent = a, never
}

// sendActivations sends the activations that have no answer yet, and repeats them (2.3).
func (pg *PG) sendActivations() {
	for _, q := range pg.pri.group.members() {
		if q.activated || !pg.shouldRepeat(q.activationSent) {
			continue
		}
		q.activationSent = pg.now.Mono
		a := *q.activation
		a.Bounds = pg.bounds.remaining()
		pg.pri.group.sendTo(q.id, wire.Data, wire.TypePGActivate, &a, nil)
	}
}

// handleActivated receives a member's acknowledgement: it has stored the activation.
func (pg *PG) handleActivated(r core.Received, a *wire.PGActivated) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round {
		return
	}
	q := pg.pri.group.peerOf(id)
	if q == nil || !q.isMember() || q.activated {
		return
	}
	pg.bounds.merge(a.Bounds)
	if a.Apart {
		pg.noteDisjoint(id)
		if q.target {
			pg.prepareActivation(q)
			pg.sendActivations()
		}
		return
	}
	q.activated = true
	q.info, q.hasNoCopy = &a.Info, false
	for _, m := range a.Missing {
		q.missing.set(pg.keyOf(m.Object), m)
	}
	q.acked = a.Info.LastUpdate
	q.complete = completeUpto(q.acked, &q.missing)
	pg.space.SetPeer(id, r.From.GID, StoreSpace{Used: a.Used, Size: a.Size, Coming: a.Coming, At: a.At})
	if a.Lease.Ack {
		pg.pri.lease.handleAck(id, a.Lease)
	}
	pg.pri.queue.writer.addMember(q)
	pg.advance()
}

// awaitActivation waits for all acting members. Then the PG is active, or peered if there are fewer than min_size (5.4).
func (pg *PG) awaitActivation() {
	if !pg.pri.selfActivated {
		return
	}
	pg.pri.blocked = nil
	for _, q := range pg.pri.group.members() {
		if !q.target && !q.activated {
			pg.pri.blocked = append(pg.pri.blocked, q.id)
		}
	}
	if len(pg.pri.disjoint) > 0 {
		pg.reviewActing()
	}
	if len(pg.pri.blocked) > 0 {
		pg.pri.why = "waiting for other OSDs to activate their copies"
		return
	}
	pg.pri.why = ""
	pg.setPhase(active)
	if !pg.iv.isBelowMinSize() && pg.own.info.HistoryLES < pg.iv.First {
		pg.own.info.HistoryLES = pg.iv.First
		var t store.Txn
		pg.own.putInfo(&t)
		pg.submit(&t, nil)
	}
	pg.logInfo("pg active", "acting", osdsOf(pg.iv.Acting), "version", pg.own.info.LastUpdate.String())
}

// serving reports whether clients may be served: the PG is active, has at least min_size copies, and no lease of an older
// interval is valid (5.7, 6.5).
func (pg *PG) serving() bool {
	return pg.pri != nil && pg.pri.phase == active && !pg.iv.isBelowMinSize() && pg.bounds.olderLeases() == 0
}

// awaitOlderLeases sets a timer for the end of the leases that keep the PG from serving.
func (pg *PG) awaitOlderLeases() {
	if pg.pri.phase != active || pg.iv.isBelowMinSize() || pg.pri.waitsForLeases {
		return
	}
	if until := pg.bounds.olderLeases(); until > 0 {
		pg.sometimes("pg waits for an older lease to run out")
		pg.pri.waitsForLeases = true
		pg.wakeAt(until)
	}
}

// clean reports whether all copies are complete and where they should be (11.2).
func (pg *PG) clean() bool {
	if pg.pri == nil || pg.pri.phase != active || pg.own.missing.len() > 0 || pg.bounds.olderLeases() > 0 {
		return false
	}
	iv := pg.iv
	if len(iv.Acting) != int(iv.Size) || pg.iv.isRemapped() {
		return false
	}
	for _, q := range pg.pri.group.members() {
		if !q.activated || q.target || q.missing.len() > 0 {
			return false
		}
	}
	return true
}

// ---- History

// historyState is what the primary has stored about the history of the PG.
type historyState struct {
	durableLEC     osdmap.Epoch // last_epoch_clean in the store
	durableCleared osdmap.Epoch // epoch before which past intervals are cleared, in the store
	saving         bool         // a transaction with newer values is under way
}

// sendHistory stores what the PG has reached, and sends it to the members: history.les once the PG is active, and
// last_epoch_clean once it is clean. When all acting members have stored that, past intervals are cleared, and strays are
// removed (11.2).
func (pg *PG) sendHistory() {
	p := pg.pri
	if p.phase != active {
		return
	}
	first := pg.iv.First
	if pg.clean() && !p.history.saving {
		switch {
		case pg.own.info.LEC < first:
			pg.own.info.LEC = pg.Epoch()
			pg.saveHistory()
		case pg.own.info.Cleared < first && p.history.durableLEC >= first && pg.allActingAcked(func(a wire.PGHistoryAck) bool { return a.LEC >= first }):
			pg.own.info.Cleared = first
			pg.own.info.Past = nil
			pg.saveHistory()
		}
	}
	for _, q := range pg.pri.group.members() {
		if pg.knowsHistory(q) || !q.activated || !pg.shouldRepeat(q.historySent) {
			continue
		}
		q.historySent = pg.now.Mono
		pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGHistory, &wire.PGHistory{
			HistoryLES: pg.own.info.HistoryLES, LEC: pg.own.info.LEC, Cleared: pg.own.info.Cleared,
			Scrubbed: pg.own.info.Scrubbed, DeepScrubbed: pg.own.info.DeepScrubbed, Inconsistent: pg.own.info.Inconsistent,
		}, nil)
	}
	if pg.clean() && p.history.durableCleared >= first {
		pg.removeStrays()
	}
}

// knowsHistory reports whether a member has stored the present history.
func (pg *PG) knowsHistory(q *peer) bool {
	h := &q.historyAcked
	return h.HistoryLES >= pg.own.info.HistoryLES && h.LEC >= pg.own.info.LEC && h.Cleared >= pg.own.info.Cleared &&
		h.Scrubbed >= pg.own.info.Scrubbed && h.DeepScrubbed >= pg.own.info.DeepScrubbed
}

// allActingAcked reports whether every acting member has acknowledged history that fulfils a condition.
func (pg *PG) allActingAcked(has func(wire.PGHistoryAck) bool) bool {
	return !slices.ContainsFunc(pg.pri.group.members(), func(q *peer) bool { return !q.target && !has(q.historyAcked) })
}

// saveHistory stores the history, and then sends it to the members again.
func (pg *PG) saveHistory() {
	var t store.Txn
	pg.own.putInfo(&t)
	pg.pri.history.saving = true
	lec, cleared := pg.own.info.LEC, pg.own.info.Cleared
	pg.submit(&t, func() {
		pg.pri.history = historyState{durableLEC: lec, durableCleared: cleared}
		pg.pri.group.historyChanged()
	})
}

// handleHistoryAck notes the history that a member has stored.
func (pg *PG) handleHistoryAck(r core.Received, a *wire.PGHistoryAck) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round {
		return
	}
	if q := pg.pri.group.peerOf(id); q != nil {
		if q.historyAcked != *a { // newer history may be waiting: send it now
			q.historySent = never
		}
		q.historyAcked = *a
	}
}

// removeStrays asks strays to remove their copies. A stray that does not get the message announces itself again.
func (pg *PG) removeStrays() {
	for _, q := range pg.pri.group.peers {
		if q.isMember() || q.info == nil || q.hasNoCopy || !pg.shouldRepeat(q.historySent) || pg.iv.isUp(q.id) || pg.iv.isActing(q.id) {
			continue
		}
		q.historySent = pg.now.Mono
		pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGRemove, &wire.PGRemove{}, nil)
	}
}

// isActive reports whether peering has ended. The PG may still have too few copies to serve.
func (pg *PG) isActive() bool { return pg.pri.phase == active }
