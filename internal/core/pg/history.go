package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// history persists two epochs of the PG and sends them to the members: last_epoch_started (history.les) once the PG is
// active, and last_epoch_clean once it is clean. When all acting members have stored these epochs, the past intervals
// are cleared and stray replicas are removed (11.2).
type history struct {
	*env
	own   *localReplica
	group *group

	durableLEC     osdmap.Epoch // the last_epoch_clean that is durable in the store
	durableCleared osdmap.Epoch // past intervals before this epoch have been durably cleared
	saving         bool         // a transaction that updates the history is in flight
}

// proceed persists any advance in an active PG's last_epoch_started or last_epoch_clean, and sends it to the members.
func (hi *history) proceed(clean bool) {
	first := hi.iv.First
	if clean && !hi.saving {
		switch {
		case hi.own.info.LEC < first:
			hi.own.info.LEC = hi.Epoch()
			hi.save()
		case hi.own.info.Cleared < first && hi.durableLEC >= first && hi.allActingAcked(func(a wire.PGHistoryAck) bool { return a.LEC >= first }):
			hi.own.info.Cleared = first
			hi.own.info.Past = nil
			hi.save()
		}
	}
	for _, q := range hi.group.members() {
		if hi.isKnownTo(q) || !q.activated || !hi.host.attempt(&q.historySent, q.id) {
			continue
		}
		hi.group.sendTo(q.id, wire.Control, wire.TypePGHistory, &wire.PGHistory{
			HistoryLES: hi.own.info.HistoryLES, LEC: hi.own.info.LEC, Cleared: hi.own.info.Cleared,
			Scrubbed: hi.own.info.Scrubbed, DeepScrubbed: hi.own.info.DeepScrubbed, Inconsistent: hi.own.info.Inconsistent,
			ScrubLead: hi.own.info.ScrubLead, DeepLead: hi.own.info.DeepLead, Settled: hi.group.settled,
			Audited: q.audited, Trim: hi.group.trimmed,
		}, nil)
	}
	if clean && hi.durableCleared >= first {
		hi.removeStrays()
	}
}

// isKnownTo reports whether a member has stored the current history.
func (hi *history) isKnownTo(q *peer) bool {
	h := &q.historyAcked
	hasTrimmed := q.logShare == 0 || h.Trim.Compare(hi.group.trimmed) >= 0 // without a budget, trimming can wait
	return h.HistoryLES >= hi.own.info.HistoryLES && h.LEC >= hi.own.info.LEC && h.Cleared >= hi.own.info.Cleared &&
		h.Scrubbed >= hi.own.info.Scrubbed && h.DeepScrubbed >= hi.own.info.DeepScrubbed &&
		h.Settled.Compare(hi.group.settled) >= 0 && hasTrimmed
}

// isStartKnownToActing reports whether all other acting OSDs have stored this interval as history.les.
func (hi *history) isStartKnownToActing() bool {
	return hi.allActingAcked(func(a wire.PGHistoryAck) bool { return a.HistoryLES >= hi.iv.First })
}

// allActingAcked reports whether every acting member has acknowledged a history that satisfies the predicate.
func (hi *history) allActingAcked(has func(wire.PGHistoryAck) bool) bool {
	return !slices.ContainsFunc(hi.group.members(), func(q *peer) bool { return !q.target && !has(q.historyAcked) })
}

// save persists the history and then resends it to the members.
func (hi *history) save() {
	var t store.Txn
	hi.own.putInfo(&t)
	hi.saving = true
	lec, cleared := hi.own.info.LEC, hi.own.info.Cleared
	hi.host.submit(&t, func() {
		hi.durableLEC, hi.durableCleared, hi.saving = lec, cleared, false
		hi.group.historyChanged()
	})
}

// handleAck records the history that a member has stored.
func (hi *history) handleAck(id osdmap.OSDID, a *wire.PGHistoryAck) {
	if q := hi.group.peerOf(id); q != nil {
		if q.historyAcked != *a { // the member made progress, so send any newer history without delay
			q.historySent = unsent
		}
		q.historyAcked = *a
	}
}

// removeStrays tells strays to remove their replicas. If the message is lost, the stray announces itself again.
func (hi *history) removeStrays() {
	if hi.group.needsAudit() {
		return
	}
	for _, q := range hi.group.peers {
		if q.isMember() || q.info == nil || q.hasNoReplica || q.toldToRemove || !hi.iv.isStray(q.id) {
			continue
		}
		q.toldToRemove = true
		hi.group.sendTo(q.id, wire.Control, wire.TypePGRemove, &wire.PGRemove{Audited: q.audited}, nil)
	}
}
