package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// replica is the state of a copy in one interval in which this OSD is not the primary. The copy is acting, a target of
// backfill, or a stray.
type replica struct {
	round                     uint64        // peering round of the activation
	activated                 bool          // the activation was submitted
	lease                     wire.PGLease  // lease that is acknowledged together with the activation
	lastAnnounced             time.Duration // when a stray last sent its info
	scrub                     scrubReplica
	writer                    subWriter
	recovery                  recoveryReplica
	recoveryGrant, scrubGrant grant
}

// newReplica returns a replica that is not activated yet, with its parts connected.
func newReplica(own *localCopy) *replica {
	rep := &replica{recoveryGrant: grant{host: own.host, policy: forRecovery}, scrubGrant: grant{host: own.host, policy: forScrub}}
	rep.recovery = recoveryReplica{host: own.host, own: own}
	rep.scrub = scrubReplica{host: own.host, own: own, recovery: &rep.recovery}
	rep.writer = subWriter{host: own.host, own: own, scrub: &rep.scrub}
	return rep
}

// grantFor returns the reservation for scrubs, or that for recovery.
func (rep *replica) grantFor(scrub bool) *grant {
	if scrub {
		return &rep.scrubGrant
	}
	return &rep.recoveryGrant
}

// handleAsMember passes a message of the primary that has activated this copy to the part that it is for.
func (rep *replica) handleAsMember(r core.Received) {
	switch body := r.Body.(type) {
	case *wire.PGReserve:
		rep.grantFor(body.Scrub).handleReserve(body)
	case *wire.PGPush:
		rep.recovery.handlePush(body, r.Bulk)
	case *wire.PGScan:
		rep.recovery.handleScan(body)
	case *wire.PGCursor:
		rep.recovery.handleCursor(body)
	case *wire.PGScrub:
		rep.scrub.handleScrub(body)
	case *wire.PGRepair:
		rep.scrub.handleRepair(body)
	}
}

// announceRepeats is the time between announcements of a stray, as a multiple of Settings.Repeat.
const announceRepeats = 4

// announce sends the info of a stray to the primary, which may not know this copy (11.2). It is repeated as long as the copy is
// a stray.
func (pg *PG) announce() {
	if pg.rep == nil || !pg.iv.isStray(pg.cfg.OSD) || pg.removing != nil || pg.iv.Primary == osdmap.NoOSD {
		return
	}
	pg.rep.lastAnnounced = pg.now.Mono
	pg.afterDurable(func() { pg.sendNotify(0) })
}

// sendNotify sends this copy's info to the primary. Round 0 stands for an announcement.
func (pg *PG) sendNotify(round uint64) {
	pg.send(pg.iv.Primary, wire.Control, wire.TypePGNotify, round, &wire.PGNotify{Info: pg.own.describe(), Bounds: pg.bounds.remaining()}, nil)
}

// handleQuery answers the primary with this copy's info or log, when everything submitted so far is durable. Otherwise a
// primary that is cut off could still get acknowledgements for writes that the new one does not know (5.2).
func (pg *PG) handleQuery(r core.Received, q *wire.PGQuery) {
	id, _ := pg.osdOf(r.From)
	if id != pg.iv.Primary {
		return
	}
	pg.afterDurable(func() {
		if !q.Log {
			pg.sendNotify(q.Round)
			return
		}
		l := &wire.PGLog{Info: pg.own.describe()}
		bytes := 0
		for _, e := range pg.own.log.entries[pg.own.log.after(q.After):] {
			if bytes > maxLogPage {
				l.More = true
				break
			}
			bytes += 128 + len(e.Object.Name) + len(e.Object.Namespace)
			l.Entries = append(l.Entries, e)
		}
		pg.send(id, wire.Data, wire.TypePGLog, q.Round, l, nil)
	})
}

// maxLogPage is the approximate size of the largest message with log entries.
const maxLogPage = 4 << 20

// AnswerWithoutCopy answers a message about a PG that is not on this OSD, and is not mapped to it. The answer to a query is
// "none", and that to a pull is "absent", so that the primary does not wait. The OSD has not checked interval, round and gids
// of the message.
func AnswerWithoutCopy(cfg Config, view View, r core.Received) []core.Effect {
	pg := New(cfg)
	pg.m = view.Map
	switch b := r.Body.(type) {
	case *wire.PGQuery:
		pg.sendAbsent(r, &b.PGHead, wire.Control, wire.TypePGNotify, &wire.PGNotify{None: true})
	case *wire.PGPull:
		pg.sendAbsent(r, &b.PGHead, wire.Bulk, wire.TypePGPush, &wire.PGPush{
			Object: b.Object, Version: b.Need, Pulled: true, Part: b.Part, Absent: true,
		})
	default:
		if r.Request != 0 {
			pg.emit(core.Drop{To: r.Request})
		}
	}
	return pg.effects
}

// sendAbsent sends an answer in the interval and round of the request.
func (pg *PG) sendAbsent(r core.Received, asked *wire.PGHead, class wire.Class, t wire.Type, body interface{ Head() *wire.PGHead }) {
	if id, ok := pg.osdOf(r.From); ok && asked.To == pg.cfg.GID {
		pg.iv.First = asked.Interval
		pg.send(id, class, t, asked.Round, body, nil)
	}
}

// handleActivate makes this copy a member of the interval. It acknowledges a repeated activation again.
func (pg *PG) handleActivate(r core.Received, a *wire.PGActivate) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || id != pg.iv.Primary || pg.iv.isStray(pg.cfg.OSD) {
		return
	}
	pg.bounds.merge(a.Bounds)
	if pg.rep.activated {
		pg.ackActivation(a.Round)
		return
	}
	var t store.Txn
	auth := &pglog{tail: a.Since, entries: a.Entries}
	pg.own.mergeHistory(&a.Info)
	switch {
	case a.Restart:
		pg.own.replaceLog(&t, auth, a.Dups, a.Info.DupTail)
	case !pg.own.merge(&t, auth):
		pg.send(id, wire.Data, wire.TypePGActivated, a.Round, &wire.PGActivated{Apart: true, Info: pg.own.describe()}, nil)
		return
	}
	pg.own.info.LES = pg.iv.First
	pg.own.putInfo(&t)
	pg.submit(&t, nil)
	pg.rep.activated, pg.rep.round = true, a.Round
	pg.rep.lease = pg.bounds.grant(r.From, a.Lease) // the bound is recorded now, and acknowledged with the activation
	pg.ackActivation(a.Round)
	pg.rep.writer.activate(a.Round)
}

// ackActivation acknowledges the activation when it is durable.
func (pg *PG) ackActivation(round uint64) {
	info, list, lease := pg.own.describe(), pg.own.missing.list(), pg.rep.lease
	pg.afterDurable(func() {
		s := pg.ownSpace()
		pg.send(pg.iv.Primary, wire.Data, wire.TypePGActivated, round, &wire.PGActivated{
			Info: info, Missing: slices.Clone(list), Bounds: pg.bounds.remaining(), Lease: lease,
			Used: s.Used, Size: s.Size, Coming: s.Coming, At: s.At,
		}, nil)
	})
}

// handleHistory stores what the PG has reached, and acknowledges it when it is durable.
func (pg *PG) handleHistory(r core.Received, h *wire.PGHistory) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || id != pg.iv.Primary || !pg.rep.activated {
		return
	}
	newer := h.HistoryLES > pg.own.info.HistoryLES || h.LEC > pg.own.info.LEC || h.Cleared > pg.own.info.Cleared
	compared := h.Scrubbed > pg.own.info.Scrubbed && h.Inconsistent == 0
	if newer || h.Scrubbed > pg.own.info.Scrubbed || h.DeepScrubbed > pg.own.info.DeepScrubbed {
		pg.own.mergeHistory(&wire.PGInfo{
			HistoryLES: h.HistoryLES, LEC: h.LEC, Cleared: h.Cleared,
			Scrubbed: h.Scrubbed, DeepScrubbed: h.DeepScrubbed, Inconsistent: h.Inconsistent,
		})
		var t store.Txn
		if compared {
			pg.own.clearUnsure(&t)
		}
		pg.own.putInfo(&t)
		pg.submit(&t, nil)
	}
	ack := wire.PGHistoryAck{
		HistoryLES: pg.own.info.HistoryLES, LEC: pg.own.info.LEC, Cleared: pg.own.info.Cleared,
		Scrubbed: pg.own.info.Scrubbed, DeepScrubbed: pg.own.info.DeepScrubbed,
	}
	pg.afterDurable(func() { pg.send(id, wire.Control, wire.TypePGHistoryAck, h.Round, &ack, nil) })
}
