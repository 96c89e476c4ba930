package objecter

import (
	"cmp"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// op is a pending operation.
type op struct {
	token core.Token
	kind  kind
	trace uint32 // see Traced; 0 if not traced
	what  string // name of the operation, used in error and status messages

	obstacle string // as last reported; see Objecter.obstacle

	pool  Pool // target pool; the id is filled in once resolved
	obj   placement.Object
	pg    osdmap.PGID // target PG; filled in once resolved
	osd   osdmap.OSDID
	only  string // name of the monitor that a QueryMon goes to
	steps []wire.Step
	body  any // request body; reads and writes build a new one for each attempt
	bulk  []byte
	reply int // maximum bytes of data in the reply
	spare int // the part of reply for attributes, omap entries and listings, which are usually far below their limits

	snap       osdmap.Epoch // see Object.Snap
	verifies   bool         // see wire.Read
	direct     bool         // see wire.Read
	shard      uint8        // see Read.Shard; the holder is in the osd field
	byPosition bool         // for ListPool: route the request to the PG that contains the cursor

	prefersShards, isReferred bool // see Read

	watch       *WatchState   // set for a Watch
	repliedSend time.Duration // send time of the most recently completed attempt

	begun     time.Duration
	deadline  time.Duration
	notBefore time.Duration // earliest time of the next attempt; 0 means now
	tries     int           // consecutive failed attempts, which lengthen the backoff
	needEpoch osdmap.Epoch  // the next attempt waits until the client has this epoch
	atLeast   osdmap.Epoch  // minimum epoch; see GetMap.AtLeast
	fresh     bool
	stretch   stretch

	id          uint64
	floor       wire.PGVersion
	floorPG     osdmap.PGID  // the PG for which the floor field was computed
	floorEpoch  osdmap.Epoch // the client's epoch when the floor field was computed
	interval    pgInterval   // the PG's interval at the last attempt
	lastCall    uint64       // call number of the last attempt
	sentTo      core.Dest
	mon         int         // index of the monitor for a command's next attempt; -1 if not chosen yet
	leaderThen  string      // name of the leader when op.mon was chosen; used to detect a leader change
	calledPeers []core.Peer // OSD or monitor incarnations with an attempt in flight
	openSends   int         // attempts that may have been executed: unanswered, or with an ambiguous reply
	// the peer that received all attempts counted in openSends; zero if they went to several peers
	onlyPeer core.Peer
	sends    int
	late     lateReplies
	// An OSD has replied "forgotten", which it also does if it has executed a write but cannot complete it.
	wasForgotten bool
	// The client has jumped to a full map since the operation started, so it has not seen why a pool is absent.
	skippedMaps bool

	why         string
	whyCode     wire.Code   // error code for the wait reason in why, if there is one
	noOSD       bool        // the operation is waiting because no OSD of its PG is up
	lastError   *wire.Error // the last retryable error
	lastErrorBy wire.Entity // sender of lastError; the next attempt may go to another daemon
	loggedOut   bool        // the last reply said that the client's ticket is no longer valid
	charged     bool        // the operation is charged to the budget
	queued      bool
	ended       bool
	heapIndex   int // index in the wakes heap
	prev, next  *op
}

// kind is the kind of an operation.
type kind uint8

const (
	write kind = iota
	read
	list
	monCommand
	osdCommand
	lookUp
	getMap
	askMons
	watch
	notify
	listWatchers
	queryMon
)

// changes reports whether an operation of this kind may modify state, and so must not be executed twice.
func (k kind) changes() bool { return k == write || k == notify || k == monCommand || k == osdCommand }

// forMons reports whether an operation is executed by the monitors, in which case it needs no osdmap.
func (k kind) forMons() bool { return k == monCommand || k == askMons || k == queryMon }

// begin starts an operation.
func (o *Objecter) begin(ev core.Event) {
	op, timeout := newOp(ev)
	if o.byToken[op.token] != nil {
		panic(fmt.Sprintf("objecter: token %v is in use", op.token))
	}
	op.stretch = o.newStretch(op, timeout)
	timeout, paused := o.beginShardRead(op, cmp.Or(timeout, o.cfg.Timeout))
	if err := cmp.Or(o.replaced, op.check(), paused); err != nil {
		o.emit(o.endShardRead(op, Done{Token: op.token, Err: err, Epoch: o.epoch()}))
		return
	}
	if o.ops.len >= o.cfg.MaxQueue+o.cfg.MaxOps {
		o.emit(o.endShardRead(op, Done{Token: op.token, Err: core.ErrQueueFull, Epoch: o.epoch()}))
		return
	}
	o.lastID++
	op.id = o.lastID
	op.begun = o.now.Mono
	op.deadline = o.now.Mono + timeout
	op.mon, op.needEpoch = -1, o.madeEpoch
	o.beginWatchOp(op)
	o.byToken[op.token] = op
	o.ops.add(op)
	o.wakes.add(op)
	o.attempt(op)
}

// newOp returns the operation for an event, and its timeout.
func newOp(ev core.Event) (*op, time.Duration) {
	switch ev := ev.(type) {
	case Traced:
		op, timeout := newOp(ev.Op)
		op.trace = ev.ID
		return op, timeout
	case Write:
		return &op{token: ev.Token, kind: write, what: "write", pool: ev.Object.Pool, obj: ev.Object.placed(),
			snap: ev.Object.Snap, steps: ev.Steps, bulk: ev.Bulk}, ev.Timeout
	case Read:
		reply, spare := ev.Expect, 0
		if reply == 0 {
			reply, spare = expect(ev.Steps)
		}
		return &op{token: ev.Token, kind: read, what: "read", pool: ev.Object.Pool, obj: ev.Object.placed(),
			snap: ev.Object.Snap, direct: ev.Direct, shard: ev.Shard, osd: ev.Holder,
			prefersShards: ev.PreferShards, isReferred: ev.isReferred,
			steps: ev.Steps, bulk: ev.Bulk, verifies: ev.Verifies, reply: reply, spare: spare}, ev.Timeout
	case List:
		const page = 256 << 10
		return &op{token: ev.Token, kind: list, what: "list", pool: Pool{ID: ev.PG.Pool}, pg: ev.PG, reply: page, spare: page,
			body: &wire.List{Namespace: ev.Namespace, All: ev.All, From: ev.From, Max: ev.Max, Corrupt: true}}, ev.Timeout
	case ListPool:
		op, _ := newOp(List{Token: ev.Token, Namespace: ev.Namespace, All: ev.All, From: ev.From, Max: ev.Max})
		op.pool, op.byPosition, op.snap = ev.Pool, true, ev.Snap
		body := op.body.(*wire.List)
		body.Omap = ev.Omap
		if len(ev.Prefix) <= store.MaxName && utf8.ValidString(ev.Prefix) { // or the OSD might reject the request
			body.Prefix = ev.Prefix
		}
		return op, ev.Timeout
	case Watch, Notify, ListWatchers:
		return newWatchOp(ev)
	case MonCommand:
		return &op{token: ev.Token, kind: monCommand, what: ev.Name,
			body: &wire.Command{Name: ev.Name, Args: ev.Args}, reply: maxPart}, ev.Timeout
	case QueryMon:
		return &op{token: ev.Token, kind: queryMon, what: ev.Name, only: ev.Mon,
			body: &wire.Command{Name: ev.Name, Args: ev.Args}, reply: maxPart}, ev.Timeout
	case GetOldMaps:
		return &op{token: ev.Token, kind: askMons, what: "get old maps", body: &ev.Ask, reply: maxPart}, ev.Timeout
	case OSDCommand:
		return &op{token: ev.Token, kind: osdCommand, what: ev.Name, pool: Pool{ID: ev.PG.Pool}, pg: ev.PG, osd: ev.OSD,
			body: &wire.Command{Name: ev.Name, Args: ev.Args}, reply: maxPart}, ev.Timeout
	case LookUp:
		return &op{token: ev.Token, kind: lookUp, what: "look up", pool: ev.Pool}, ev.Timeout
	case GetMap:
		return &op{token: ev.Token, kind: getMap, what: "get map", atLeast: ev.AtLeast, fresh: ev.Fresh}, ev.Timeout
	}
	panic(fmt.Sprintf("objecter: event %T does not start an operation", ev))
}

func (o Object) placed() placement.Object {
	return placement.Object{Name: o.Name, Namespace: o.Namespace, Key: o.Key}
}

// check returns an error for an operation that any OSD would reject.
func (op *op) check() error {
	if op.snap != 0 && op.kind.isAboutWatchers() {
		return wire.Denied.Errorf("a snapshot never changes and has no watchers; use the pool itself")
	}
	switch op.kind {
	case write:
		if op.snap != 0 {
			return wire.Denied.Errorf("a snapshot is read-only")
		}
		if err := wire.CheckSteps(op.steps, wire.InWrite, len(op.bulk)); err != nil {
			return err
		}
	case read:
		if err := wire.CheckSteps(op.steps, wire.InRead, len(op.bulk)); err != nil {
			return err
		}
	case notify:
		if err := wire.CheckNotifyPayload(len(op.bulk)); err != nil {
			return err
		}
	default:
		return nil
	}
	if op.obj.Name == "" {
		return wire.Malformed.Errorf("the object name is empty")
	}
	return nil
}

// expect returns the maximum size of a read's reply, in bytes, and how much of that is not for an object's data.
func expect(steps []wire.Step) (reply, spare int) {
	// Estimated reply sizes in bytes. "value" is the estimate for one xattr, one omap value or a list of all xattrs,
	// and "page" is the estimate for one page of an omap listing.
	const value, page = 64 << 10, 1 << 20
	data, n := 0, 0
	for _, s := range steps {
		switch {
		case s.Op == wire.StepRead && s.Length > 0:
			data += int(min(s.Length, wire.MaxDataFrame))
		case s.Op == wire.StepRead:
			data += wire.MaxDataFrame
		case s.Op == wire.StepGetXattr || s.Op == wire.StepGetOmap:
			n += value
		case s.Op == wire.StepListXattrs:
			n += value + value/4 // allow for the encoded name and value lengths
		case s.Op == wire.StepListOmap && s.Length > 0 && s.Length < page/value:
			n += int(s.Length) * (value + 2*store.MaxRowKey) // allow for the key and the encoded lengths
		case s.Op == wire.StepScanOmap && s.Offset > 0:
			n += int(min(s.Offset, wire.MaxDataFrame)) + value + 2*store.MaxRowKey // the last entry may exceed the size
		case s.Op.Uses()&wire.GetsBulk != 0:
			n += page + value
		}
	}
	reply = min(data+n, wire.MaxDataFrame-wire.HeaderSize-wire.ReplyAllowance)
	return reply, max(0, reply-data)
}

// mayTakeEffect reports whether some attempt may have changed something, or may still do so.
func (op *op) mayTakeEffect() bool { return op.kind.changes() && (op.openSends > 0 || op.wasForgotten) }

// cost returns the number of bytes that the operation is likely to move.
func (op *op) cost() int { return len(op.bulk) + op.reply - op.spare }

// finish completes an operation.
func (o *Objecter) finish(op *op, d Done) {
	op.ended = true
	o.ops.remove(op)
	o.wakes.remove(op)
	delete(o.byToken, op.token)
	if d.Err == nil {
		o.adaptWindow(op, len(d.Bulk))
	}
	o.release(op)
	op.queued = false
	if op.kind.isAboutWatchers() {
		d = o.finishWatchOp(op, d)
	}
	d.Token, d.PG, d.Sends, d.Epoch = op.token, op.pg, op.sends, o.epoch()
	o.emit(o.endShardRead(op, d))
}

// giveUp fails an operation that got no reply. The error includes the reason and what the operation was waiting for.
func (o *Objecter) giveUp(op *op, reason error) {
	var detail error = op.whyCode.Errorf("%s", o.describe(op))
	if op.whyCode == 0 {
		detail = errors.New(o.describe(op))
	}
	detail = o.withRejection(detail)
	switch {
	case op.mayTakeEffect():
		o.finish(op, Done{Err: fmt.Errorf("%w: %w; %w", ErrUnknown, reason, detail)})
		return
	case op.loggedOut && len(op.calledPeers) == 0 && reason == ErrTimeout:
		o.finish(op, Done{Err: wire.NoAccess.Errorf("no new ticket arrived in time, and %v replied: %v", op.lastErrorBy, op.lastError)})
		return
	}
	o.finish(op, Done{Err: fmt.Errorf("%w: %w", reason, detail)})
}

// describe returns a description of what an operation is waiting for.
func (o *Objecter) describe(op *op) string {
	switch {
	case op.why != "":
		return "waits: " + op.why
	case op.queued:
		return "queued: too many operations are in flight"
	case op.obstacle != "" && o.obstacle(op) != "":
		return "waits: " + o.obstacle(op)
	case op.sends > 0 && len(op.calledPeers) == 0 && op.lastError != nil:
		return fmt.Sprintf("%v replied: %v", op.lastErrorBy, op.lastError)
	case op.sends > 0 && o.maps.doubt != "":
		return fmt.Sprintf("no answer from %v; %s", op.sentTo.Entity, o.maps.doubt)
	case op.sends > 0 && op.kind.forMons():
		return fmt.Sprintf("no answer from %v", op.sentTo.Entity)
	case op.sends > 0:
		return fmt.Sprintf("no answer from %v, primary of pg %v, acting %v%s", op.sentTo.Entity, op.pg, op.interval.Acting, o.unreachedText(op.sentTo))
	}
	return "it was not sent"
}

// opList is a list of the pending operations, oldest first.
type opList struct {
	first, last *op
	len         int
}

func (l *opList) add(op *op) {
	op.prev = l.last
	if l.last != nil {
		l.last.next = op
	} else {
		l.first = op
	}
	l.last = op
	l.len++
}

// remove unlinks an operation. It leaves op.next intact, so remove is safe to call while iterating over the list.
func (l *opList) remove(op *op) {
	if op.prev != nil {
		op.prev.next = op.next
	} else {
		l.first = op.next
	}
	if op.next != nil {
		op.next.prev = op.prev
	} else {
		l.last = op.prev
	}
	l.len--
}
