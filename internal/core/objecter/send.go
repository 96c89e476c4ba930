package objecter

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// call is a request in flight. Its op is nil for a map request.
type call struct {
	op   *op
	n    uint64
	to   core.Dest
	sent time.Duration

	isResend bool // an earlier attempt was open when this one was sent
	isFence  bool // see fence.go

	span store.Span // for ListPool: the PG's hash range at the time the request was sent
}

// attempt sends an operation if the current map allows it. Otherwise the operation fails or waits.
func (o *Objecter) attempt(op *op) {
	if op.ended || op.queued || op.notBefore > o.now.Mono {
		return
	}
	if o.now.After(op.deadline) {
		o.giveUp(op, ErrTimeout)
		return
	}
	o.resolve(op)
	switch op.kind {
	case monCommand, askMons:
		o.attemptMon(op)
		return
	case queryMon:
		o.attemptQuery(op)
		return
	case lookUp, getMap:
		o.answerFromMap(op)
		return
	}
	r := o.route(op)
	op.stretch.osd = r.to.Entity
	switch {
	case r.err != nil && op.mayTakeEffect() && (op.skippedMaps || op.kind == notify):
		// Monitors that have lost epochs may lack a pool that still exists, with this write in it. And unlike a
		// write, a notify has effects that outlast its pool.
		o.finish(op, Done{Err: fmt.Errorf("%w: %w", ErrUnknown, r.err)})
	case r.err != nil:
		o.finish(op, Done{Err: r.err})
	case r.waitsFor != "":
		o.waitFor(op, r)
	case slices.Contains(op.calledPeers, r.to.Peer):
		// Wait for the attempt that is already in flight to this OSD, because a session rejects a second request with
		// the same id. If a new interval starts before the primary has replied, the primary fails that attempt.
	case o.admit(op):
		o.send(op, r)
	}
}

// attemptMon sends a command or request to a monitor, trying the leader first. It does nothing while the previous
// attempt is in flight.
func (o *Objecter) attemptMon(op *op) {
	if len(op.calledPeers) > 0 {
		return
	}
	if op.mon < 0 {
		op.mon, op.leaderThen = o.maps.commandMon(o), o.maps.leader
	}
	if o.admit(op) {
		o.send(op, route{to: o.cfg.Mons[op.mon]})
	}
}

// attemptQuery sends a QueryMon, unless it has already been sent.
func (o *Objecter) attemptQuery(op *op) {
	i := slices.IndexFunc(o.cfg.Mons, func(d core.Dest) bool { return d.Entity.String() == "mon."+op.only })
	switch {
	case op.sends > 0:
	case i < 0:
		o.finish(op, Done{Err: wire.NotFound.Errorf("mon.%s does not exist", op.only)})
	case o.admit(op):
		o.send(op, route{to: o.cfg.Mons[i]})
	}
}

// answerFromMap completes an operation that can be served from the client's osdmap, without contacting a daemon.
func (o *Objecter) answerFromMap(op *op) {
	if op.kind == lookUp && o.maps.m != nil {
		pool, r := o.findPool(op)
		switch {
		case r == nil:
			o.finish(op, Done{Body: &pool})
		case r.err != nil:
			o.finish(op, Done{Err: r.err})
		default:
			o.waitFor(op, *r)
		}
		return
	}
	if op.kind == getMap && o.epoch() >= max(1, op.atLeast, op.needEpoch) && (!op.fresh || o.maps.confirmedSince(op.begun)) {
		o.finish(op, Done{Body: o.maps.m})
		return
	}
	o.waitFor(op, waiting("an osdmap: %s", o.maps.describeSearch(o)))
}

// waitFor records why an operation cannot be sent, and reports it to the caller.
func (o *Objecter) waitFor(op *op, r route) {
	o.askMapsFor(op)
	op.noOSD = r.noOSD
	if op.why != r.waitsFor {
		op.why, op.whyCode = r.waitsFor, r.code
		o.emit(Waiting{Token: op.token, Why: r.waitsFor})
	}
}

// send sends an operation. If no earlier attempt can still take effect, this counts as a first attempt, and a write's
// floor (the lowest version that it can be assigned) is recomputed.
func (o *Objecter) send(op *op, r route) {
	if op.why != "" {
		op.why, op.whyCode = "", 0
		o.emit(Waiting{Token: op.token})
	}
	if op.kind == write && op.late.fenceAt == r.to.Peer {
		o.sendFence(op, r)
		return
	}
	resend := op.openSends > 0
	if op.kind == write && !resend {
		op.floor, op.floorPG, op.floorEpoch = o.newFloor(op.pg), op.pg, o.epoch()
	}
	if op.pg != op.floorPG && op.floor.Epoch > op.floorEpoch {
		// A PG split has moved the write to a child PG. Its floor (the lowest version that it can be assigned) may be a
		// version that the parent assigned after the split. Parent and child assign versions independently, so lower
		// the floor to the start of the epoch in which it was computed (protocol 21.6).
		op.floor = wire.PGVersion{Epoch: op.floorEpoch}
	}
	switch {
	case !resend:
		op.onlyPeer = r.to.Peer
	case op.onlyPeer != r.to.Peer:
		op.onlyPeer = core.Peer{}
	}
	op.openSends++
	op.sends++
	op.interval, op.sentTo = r.interval, r.to
	op.calledPeers = append(op.calledPeers, r.to.Peer)
	class, typ, body := op.message(o, resend)
	op.lastCall = o.call(core.Send{To: r.to, Class: class, Type: typ, Body: body, Bulk: op.bulk, Trace: uint64(op.trace)}, op,
		op.id, op.reply, min(o.answerTimeout(op), o.timeLeft(op)))
	o.calls[op.lastCall].isResend = resend
	if op.byPosition {
		pool, _ := o.maps.m.Pool(op.pg.Pool)
		o.calls[op.lastCall].span = store.SpanOf(op.pg, pool.PGNum)
	}
}

// answerTimeout returns how long to wait for the reply to one attempt.
func (o *Objecter) answerTimeout(op *op) time.Duration {
	if op.kind.forMons() {
		return o.cfg.Silence / 2 // shorter, because the request can be retried on another monitor
	}
	if op.late.wasFenced {
		return never
	}
	return o.cfg.Silence
}

// newFloor returns the lowest version that the PG could assign to a new write.
func (o *Objecter) newFloor(pg osdmap.PGID) wire.PGVersion {
	floor := wire.PGVersion{Epoch: o.epoch()}
	if seen := o.newestVersions[pg]; seen.Compare(floor) > 0 {
		return seen
	}
	return floor
}

// message returns the class, type and body of an operation's request.
func (op *op) message(o *Objecter, resend bool) (wire.Class, wire.Type, any) {
	target := wire.Target{PG: wire.PG(op.pg), Namespace: op.obj.Namespace, Key: op.obj.Key, Object: op.obj.Name}
	left := op.deadline - o.now.Mono
	left -= min(left/8, margin)
	switch op.kind {
	case write:
		return wire.Data, wire.TypeWrite, &wire.Write{Target: target, Timeout: millis(left), Steps: op.steps, Floor: op.floor, Resend: resend}
	case read:
		return wire.Data, wire.TypeRead, &wire.Read{Target: target, Timeout: millis(left), Steps: op.steps,
			Verifies: op.verifies, Snap: op.snap, Direct: op.direct, Shard: op.shard}
	case list:
		body := *op.body.(*wire.List)
		body.PG, body.Timeout, body.Snap = target.PG, millis(left), op.snap
		return wire.Data, wire.TypeList, &body
	case watch, notify, listWatchers:
		typ, body := o.watchMessage(op, target, millis(left))
		return wire.Data, typ, body
	case askMons:
		body := *op.body.(*wire.GetMaps)
		body.Created = o.clusterCreated()
		return wire.Control, wire.TypeGetMaps, &body
	case monCommand, queryMon:
		body := *op.body.(*wire.Command)
		body.Created = o.clusterCreated()
		return wire.Control, wire.TypeCommand, &body
	}
	return wire.Control, wire.TypeCommand, op.body
}

// margin is the maximum time by which a request's deadline on the OSD is set earlier than the client's own deadline.
// This makes the OSD time out first, so that its reply, which explains the delay, arrives while the client is still
// waiting.
const margin = 250 * time.Millisecond

func millis(d time.Duration) wire.Millis { return wire.Millis(max(1, d/time.Millisecond)) }

// call sends a request and returns the call number assigned to it.
func (o *Objecter) call(s core.Send, op *op, id uint64, reply int, timeout time.Duration) uint64 {
	spare := 0
	if op != nil {
		spare = min(op.spare, reply)
	}
	patience := time.Duration(0)
	if op != nil && !op.kind.forMons() { // wait for a busy OSD, but fail over from a slow monitor
		patience = op.deadline - o.now.Mono
	}
	o.lastCall++
	n := o.lastCall
	o.calls[n] = &call{op: op, n: n, to: s.To, sent: o.now.Mono}
	s.Epoch = o.epoch()
	if s.Trace != 0 {
		o.emit(core.Measure{Token: core.Token{N: n}})
	}
	o.emit(core.Call{Send: s, Token: core.Token{N: n}, ID: id, Expect: reply, Spare: spare, Timeout: timeout, Patience: patience})
	return n
}

// pause delays an operation's next attempt, with exponential backoff.
func (o *Objecter) pause(op *op) {
	const least, most = 20 * time.Millisecond, 500 * time.Millisecond
	op.notBefore = o.now.Mono + min(least<<min(op.tries, 10), most)
	op.tries++
	o.wakes.set(op)
}

// sendNow sends an operation without a delay, if the map allows it.
func (o *Objecter) sendNow(op *op) {
	op.notBefore = 0
	o.wakes.set(op)
	o.attempt(op)
}
