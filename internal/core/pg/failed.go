package pg

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A transaction is rejected, by the store or by the checks in invariant.go, only because of a bug. The replica's memory
// is then ahead of its store, so the replica fails: it behaves as if its OSD had crashed, while the OSD's other PGs
// continue (5.15). It discards nothing, because the same bug may hit every replica of the PG. The next incarnation loads
// what was durable before the rejection.

// rejections lists the errors with which a transaction is rejected because of its content.
var rejections = []error{store.ErrInvalid, store.ErrTooBig, store.ErrConflict, errInvariant}

// rejectionIn returns the member of rejections that err wraps, or nil.
func rejectionIn(err error) error {
	if i := slices.IndexFunc(rejections, func(kind error) bool { return errors.Is(err, kind) }); i >= 0 {
		return rejections[i]
	}
	return nil
}

// Failure returns the kind of error with which one of this replica's transactions was rejected, or nil if the
// replica works. The details may name objects, so they are only logged.
func (pg *PG) Failure() error { return rejectionIn(pg.rejection) }

// reject records a rejected transaction. From then on, no transaction is submitted or reported as durable.
func (h *host) reject(err error) {
	h.rejection, h.submitted, h.durableWaiters = err, nil, nil
	h.emit(core.Log{
		Level: core.Error, Message: "pg replica failed: a transaction was rejected; restart the OSD to reload it",
		Args: []any{"pg", h.cfg.PG, "epoch", h.Epoch(), "err", err},
	})
}

// takeDown ends a failed replica's role. It runs after the event, so that no part is stopped while it is running.
func (pg *PG) takeDown() {
	if pg.pri == nil && pg.rep == nil {
		return
	}
	pg.stop(wire.Interrupted.Errorf("pg %v: the replica on %v has failed", pg.cfg.PG, pg.cfg.OSD))
	pg.host.emit(Changed{PG: pg.cfg.PG})
	pg.stepAside()
}

// isFailedPrimary reports whether the map makes a failed replica the primary.
func (pg *PG) isFailedPrimary() bool {
	return pg.rejection != nil && pg.removing == nil && pg.iv.isPrimaryIncarnation(pg.cfg.GID)
}

// stepAside asks to be left out of the acting set. A failed primary asks the monitors, and any other replica tells the
// primary.
func (pg *PG) stepAside() {
	pg.steppedAside = pg.now.Mono
	if pg.m == nil || pg.isDiscarded() {
		return
	}
	if !pg.iv.isPrimaryIncarnation(pg.cfg.GID) {
		pg.reportFailure(0)
	} else if others := osdsOf(pg.iv.Acting[1:]); len(others) > 0 {
		pg.host.emit(WantTemp{PG: pg.cfg.PG, Interval: pg.iv.First, OSDs: others})
	}
}

// nextStepAside returns when a failed replica has to repeat its request.
func (pg *PG) nextStepAside() time.Duration { return pg.steppedAside + pg.settings.Repeat }

// reportFailure tells the primary that this replica has failed.
func (pg *PG) reportFailure(round uint64) {
	pg.host.send(pg.iv.Primary, wire.Control, wire.TypePGNotify, round, &wire.PGNotify{
		Info: wire.PGInfo{Incomplete: true, Damaged: true}, Bounds: pg.bounds.remaining(), K: uint8(pg.pool.K),
		Paged: true, Failed: true,
	}, nil)
}

// replyAsFailed replies to a message for a failed replica.
func (pg *PG) replyAsFailed(r core.Received) {
	switch body := r.Body.(type) {
	case *wire.PGQuery:
		pg.adoptIntervalStart(r)
		if pg.isCurrent(r) {
			pg.reportFailure(body.Round)
		}
	case *wire.Command:
		pg.host.fail(r.Request, wire.Denied.Errorf("pg %v: %s", pg.cfg.PG, pg.whyFailed()))
	case *wire.Write, *wire.Read, *wire.List, *wire.Watch, *wire.Notify, *wire.Watchers:
		if r.Request != 0 {
			pg.host.fail(r.Request, wire.Busy.Errorf("pg %v: %s", pg.cfg.PG, pg.whyFailed()))
		}
	default:
		pg.host.effects = append(pg.host.effects, AnswerWithoutCopy(pg.cfg, View{Map: pg.m}, r)...)
	}
}

func (pg *PG) whyFailed() string { return failureText(pg.cfg.OSD) }

// failureText explains a failed replica to an operator.
func failureText(id osdmap.OSDID) string {
	return "the replica on " + id.String() + " has failed, because a transaction was rejected: restart that OSD"
}

// noteFailed records that a peer's replica has failed. Peering treats the peer as if it were down.
func (p *peering) noteFailed(q *peer) {
	q.failed = true
	if !q.isMember() {
		q.info, q.hasNoReplica = &wire.PGInfo{}, true
	}
	if p.phase == getLog && p.auth.osd == q.id {
		p.setPhase(getInfo)
	}
	if p.phase == activating {
		p.reviewActing()
	}
	p.advance()
}

// hasFailed reports whether an OSD has reported that its replica has failed.
func (g *group) hasFailed(id osdmap.OSDID) bool {
	q := g.peerOf(id)
	return q != nil && q.failed
}
