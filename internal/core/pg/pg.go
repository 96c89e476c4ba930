package pg

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// PG keeps one replica of a placement group consistent with the others. It does no I/O and has no clock or goroutine:
// Step takes events in order and returns effects, which the caller must execute in order.
//
// The PG type itself processes each osdmap and detects interval changes. It dispatches every other event to its current
// role, either primary (pri) or replica (rep).
type PG struct {
	*env
	own    localReplica // the local replica
	bounds leaseBounds  // leases that other incarnations may hold

	steps     uint64 // number of calls to Step, plus one
	cachedDue dueCache

	pri *primary // set while this OSD is the primary
	rep *replica // set while this OSD is not the primary

	removing  *removal // non-nil while the replica is being removed
	lastState states   // state after the last step
	cause     string   // description of the map change that triggered data movement
	removed   bool     // the PG is completely gone from the store
	kept      bool     // see IsKept

	steppedAside time.Duration // when this replica, having failed, last asked to be left out
}

// New returns an uninitialized PG. Its first event must be Open or Create.
func New(cfg Config) *PG {
	pg := &PG{steps: 1}
	pg.env = newEnv(cfg, &pg.own.info.Interval)
	pg.own = localReplica{env: pg.env, missing: newMissing()}
	pg.bounds = leaseBounds{env: pg.env}
	pg.setPool(osdmap.Pool{}) // until a map names the pool
	return pg
}

// Step processes one event and returns the effects to execute. The slice is valid until the next call.
func (pg *PG) Step(now core.Time, ev any) []core.Effect {
	clear(pg.host.effects)
	pg.now, pg.host.effects = now, pg.host.effects[:0]
	pg.steps++
	pg.handle(ev)
	if !pg.removed {
		pg.afterEvent()
		if pg.rejection != nil {
			pg.takeDown()
		}
		s := pg.states()
		pg.logRecovered(s)
		if s != pg.lastState {
			pg.lastState = s
			pg.host.emit(core.Log{Level: core.Debug, Message: "pg state", Args: []any{"pg", pg.cfg.PG, "epoch", pg.Epoch(), "state", s.String()}})
			pg.host.emit(Changed{PG: pg.cfg.PG})
		}
	}
	return pg.host.effects
}

// handle passes an event to its handler.
func (pg *PG) handle(ev any) {
	switch ev := ev.(type) {
	case Open:
		pg.open(ev)
	case Create:
		pg.create(ev)
	case Split:
		pg.split(ev.Child)
	case NewMap:
		pg.newMap(ev.View)
	case core.Received:
		pg.handleMessage(ev)
	case core.Durable:
		pg.host.transactionDurable(ev)
	case core.ReadDone:
		pg.host.readDone(ev)
	case core.Answered:
		pg.host.callAnswered(ev)
	case sched.Waiter:
		ev.Resume()
	case LeaseReceived:
		pg.handleLease(ev)
	case ReservationGranted:
		pg.reservationGranted(ev)
	case ReservationRevoked:
		if ev.Remote && pg.rep != nil {
			pg.rep.recoveryGrant.revoke()
		} else if !ev.Remote && pg.pri != nil {
			pg.pri.recovery.handleLocalRevocation()
		}
	case Settings:
		pg.settings = ev.withDefaults()
	case GapsChanged:
		pg.reviewKept()
	case NewGID:
		pg.cfg.GID = ev.GID
	case core.StoreStats:
		pg.space.SetOwn(ev.Stats)
	case Tick:
		pg.tick()
	case core.Fired:
		if pg.pri != nil {
			pg.pri.queue.writer.resendWrites()
		}
	case core.Continue: // nothing to do here; afterEvent resumes the deferred work
	default:
		panic(fmt.Sprintf("pg %v: Step: unknown event %T", pg.cfg.PG, ev))
	}
}

// tick resends every unanswered request.
func (pg *PG) tick() {
	switch {
	case pg.removed || pg.m == nil:
	case pg.rejection != nil:
		if pg.now.After(pg.nextStepAside()) {
			pg.stepAside()
		}
	case pg.pri != nil:
		pg.own.expireResults()
		pg.pri.tick()
	case pg.rep != nil:
		pg.own.expireResults()
		pg.rep.tick()
	}
}

// afterEvent resumes any work that the event may have unblocked.
func (pg *PG) afterEvent() {
	if pg.m == nil || pg.rejection != nil {
		return
	}
	pg.bounds.prune()
	if pg.pri != nil {
		pg.pri.backend.reviewLog() // may replace pg.pri
		pg.pri.afterEvent()
	}
}

// handleMessage dispatches a message to the appropriate role. Messages are never from a newer epoch than the PG's,
// because the OSD holds those back until it has the map.
func (pg *PG) handleMessage(r core.Received) {
	if pg.rejection != nil {
		pg.replyAsFailed(r)
		return
	}
	switch body := r.Body.(type) {
	case *wire.Write:
		if pg.admit(r) {
			pg.pri.queue.handleWrite(r, body)
		}
	case *wire.Read:
		if pg.admit(r) {
			pg.pri.queue.handleRead(r, body)
		}
	case *wire.List:
		if pg.admit(r) {
			pg.pri.queue.handleList(r, body)
		}
	case *wire.Watch, *wire.Notify, *wire.Watchers:
		if pg.admit(r) {
			pg.pri.watchers.handle(r)
		}
	case *wire.SubWrite:
		if pg.isDiscarded() || pg.m == nil || pg.rep == nil {
			pg.host.emit(core.Drop{To: r.Request})
			return
		}
		if !pg.rejectMalformed(r) {
			pg.rep.writer.handleSubWrite(r, body, pg.now.Mono)
		}
	case *wire.SubRead: // sent only in erasure-coded pools
		pg.handleSubRead(r, body)
	case *wire.Command:
		pg.handleCommand(r, body)
	default:
		pg.handlePeerMessage(r)
	}
}

// handlePeerMessage dispatches a peering, recovery or scrub message. It drops messages from other intervals, and
// messages from or to other incarnations (4.5).
func (pg *PG) handlePeerMessage(r core.Received) {
	if pg.isDiscarded() {
		pg.host.sometimes("pg receives a message after its pool was removed")
		return
	}
	pg.adoptIntervalStart(r)
	if !pg.isCurrent(r) {
		return
	}
	pg.bounds.noteParticipant(r.From)
	if pg.rejectMalformed(r) {
		return
	}
	head, from, _ := pg.headFor(r)
	remove, isRemove := r.Body.(*wire.PGRemove)
	switch {
	case pg.pri != nil:
		pg.pri.handle(from, r, head.Round)
	case pg.rep == nil || from != pg.iv.Primary: // replicas accept messages only from the primary
	case !pg.rep.backend.enterRound(head.Round):
	case isRemove && !remove.Audited && pg.own.info.Audit == wire.AuditSuspect: // wait for an audit that covers it (10.21)
	case isRemove:
		pg.handleRemove()
	default:
		pg.rep.handle(r, head.Round)
	}
}

// admit reports whether this OSD is the correct primary for a client request. If not, it rejects the request.
func (pg *PG) admit(r core.Received) bool {
	switch {
	case r.Request == 0:
	case pg.removed || pg.m == nil || !pg.m.HasPG(pg.cfg.PG):
		pg.host.fail(r.Request, wire.NoPool.Errorf("pool %d", pg.cfg.PG.Pool))
	case pg.pri == nil:
		pg.failNotPrimary(r.Request)
	case r.Epoch < pg.iv.First: // see 9.3
		pg.host.fail(r.Request, wire.WrongPrimary.Errorf("pg %v: the interval started in epoch %d, but the operation is from epoch %d", pg.cfg.PG, pg.iv.First, r.Epoch))
	default:
		return true
	}
	return false
}

// failNotPrimary rejects a request that only the primary can execute.
func (pg *PG) failNotPrimary(r core.Request) {
	pg.host.fail(r, wire.WrongPrimary.Errorf("pg %v: in epoch %d the primary is %v",
		pg.cfg.PG, pg.Epoch(), pg.iv.Primary))
}

// handleLease handles a lease request or acknowledgement.
func (pg *PG) handleLease(ev LeaseReceived) {
	id, ok := osdmap.OSDID(0), false
	if pg.m != nil && !pg.removed {
		id, ok = pg.host.osdOf(ev.From)
	}
	l := ev.Lease
	if !ok || l.Interval != pg.iv.First {
		return
	}
	if l.Ack {
		if pg.pri != nil {
			pg.pri.lease.handleAck(id, l)
		}
		return
	}
	if ack := pg.bounds.grant(ev.From, l); ack.Number != 0 {
		if to, ok := pg.host.dest(id); ok {
			pg.host.emit(SendLease{To: to, Lease: ack})
		}
	}
}

// reservationGranted hands a local reservation to the part that requested it, or releases it if it is no longer wanted.
func (pg *PG) reservationGranted(ev ReservationGranted) {
	wanted := false
	switch {
	case ev.Remote && pg.rep != nil:
		wanted = pg.rep.grantFor(ev.Scrub).handleLocalGrant()
	case !ev.Remote && pg.pri != nil && ev.Scrub:
		wanted = pg.pri.scrub.handleLocalGrant()
	case !ev.Remote && pg.pri != nil:
		wanted = pg.pri.recovery.handleLocalGrant()
	}
	if !wanted {
		pg.host.emit(ReleaseReservation{PG: pg.cfg.PG, Remote: ev.Remote, Scrub: ev.Scrub})
	}
}

// IsPrimary reports whether this OSD is the primary of the PG.
func (pg *PG) IsPrimary() bool { return pg.pri != nil || pg.isFailedPrimary() }
