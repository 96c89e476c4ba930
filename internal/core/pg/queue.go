package pg

import (
	"io"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// queue tracks client reads and writes on the primary from arrival to reply, and starts each operation once it can lock
// its object. Its writer component orders and replicates writes, and its lister component serves listings.
type queue struct {
	*env
	own      *localReplica
	group    *group
	peering  progress
	lease    readLease
	recovery healing
	observer writeObserver
	backend  ioBackend

	writer   writer
	lister   lister
	trimmer  trimmer
	restorer restorer

	ops        []*operation              // all unanswered operations, in arrival order
	byAsker    map[wire.Asker]*operation // the writes in ops, by client and request id
	objects    map[store.Key]*object     // per-object lock and queue, for objects with operations
	attrBytes  int                       // the sum of the objects' attrBytes
	wasServing bool                      // the PG was serving after the last event
	hadLease   bool                      // the PG held the lease after the last event

	servingSince time.Duration // when the PG last started serving
}

// init wires the queue, its writer and its lister to the primary's other parts.
func (qu *queue) init(g *group, peering progress, lease readLease, recovery healing, scrub findingKeeper,
	backend ioBackend, pg restarter) {
	*qu = queue{
		env: g.env, own: g.own, group: g, peering: peering, lease: lease, recovery: recovery, backend: backend,
		writer:  writer{env: g.env, own: g.own, group: g, queue: qu, recovery: recovery, scrub: scrub, backend: backend, pg: pg},
		lister:  lister{env: g.env, own: g.own, group: g, queue: qu},
		trimmer: trimmer{env: g.env, own: g.own, group: g, queue: qu},
		byAsker: map[wire.Asker]*operation{}, objects: map[store.Key]*object{},
	}
	qu.restorer = restorer{env: g.env, own: g.own, group: g, queue: qu}
}

// object is the lock and FIFO queue of an object that has client operations. Several reads or several writes may be
// active concurrently, but reads never overlap with writes (7.1).
type object struct {
	key     store.Key
	queue   []*operation // operations that have not started
	readers int          // active reads
	writers int          // active writes
	known   bool         // proj holds the object's current projected state
	loading bool         // the object's state is being read from the store into proj
	proj    projected    // projected state once all in-flight writes are applied
	clone   *cloneState  // clone state read by loadClone; nil except while it reruns the queue

	attrBytes int // what proj counts against AttrMemory

	awaitsDisk bool // the write at the head of the queue waits for room in the store's queue
	needsHurry bool // a client's read has started since the last core.Hurry

	restoring *restoring // the object's unfinished rollback, which all of its operations wait for; nil if none is known
}

// operation is a client read or write.
type operation struct {
	key      store.Key
	write    *wire.Write // nil for a read
	read     *wire.Read  // nil for a write
	bulk     []byte
	asker    wire.Asker
	requests []core.Request // more than one if the client has resent the operation
	since    time.Duration  // arrival time
	deadline time.Duration  // 0 if there is none
	// asRead is set for a write that fails or changes nothing. Its reply reveals the object's state, so it is handled
	// like a read (8.2).
	asRead   bool
	compares bool // the write has comparison steps that queue.load has not yet evaluated against the stored content
	started  bool
	done     bool // every request in requests has been answered
	traced   *traced
	then     func(any, *wire.Error) // receives the result of an internal read, which has no requests
	sections []*io.SectionReader    // the rest of the reply's bulk data; see core.Reply
	encoding *encoding              // nil unless this is a write to an erasure-coded pool
	omap     *measuredOmap          // nil unless checkOmap has needed it

	clonedRows uint64 // Minimum number of omap entries in the clone if the last copy step made progress; see preserve.
	recloned   bool   // cloning was restarted because a copy step made no progress

	source  *rollbackSource // what a rollback has read from the store; nil until then
	remains *remains        // what is left of an object that is corrupt everywhere; nil until it is needed
}

// handleWrite adds a client write to its object's queue.
func (qu *queue) handleWrite(r core.Received, w *wire.Write) {
	k, err := qu.check(&w.Target, w.Steps, wire.InWrite, len(r.Bulk))
	if err == nil {
		err = checkRollback(w.Steps)
	}
	if err != nil {
		qu.host.fail(r.Request, err)
		return
	}
	asker := wire.Asker{GID: r.From.GID, Request: r.ID}
	if same := qu.byAsker[asker]; same != nil { // a resend of a write that is still queued or running (9.2)
		same.requests = append(same.requests, r.Request)
		return
	}
	o := &operation{key: k, write: w, bulk: r.Bulk, asker: asker, compares: comparesContent(w.Steps)}
	qu.byAsker[asker] = o
	qu.enqueue(r, o, w.Timeout)
}

// handleRead adds a client read to its object's queue.
func (qu *queue) handleRead(r core.Received, rd *wire.Read) {
	k, err := qu.check(&rd.Target, rd.Steps, wire.InRead, len(r.Bulk))
	if err != nil {
		qu.host.fail(r.Request, err)
		return
	}
	qu.enqueue(r, &operation{key: k, read: rd, bulk: r.Bulk}, rd.Timeout)
}

// handleList accepts a client's listing request.
func (qu *queue) handleList(r core.Received, l *wire.List) {
	qu.lease.noteUse()
	qu.cfg.Trim.noteClient(qu.now.Mono)
	qu.lister.add(r, l)
}

// check validates an operation and returns the key of its object.
func (qu *queue) check(t *wire.Target, steps []wire.Step, in wire.Uses, bulk int) (store.Key, *wire.Error) {
	k, err := qu.checkTarget(t)
	if err != nil {
		return k, err
	}
	return k, checkSteps(steps, in, bulk)
}

// checkTarget validates the name of an object and returns its key.
func (qu *queue) checkTarget(t *wire.Target) (store.Key, *wire.Error) {
	if t.Object == "" || len(t.Object) > store.MaxName || len(t.Namespace) > store.MaxNamespace {
		return store.Key{}, wire.Denied.Errorf("name or namespace too long: %d and %d bytes, the limits are %d and %d", len(t.Object), len(t.Namespace), store.MaxName, store.MaxNamespace)
	}
	k, ok := qu.own.keyFor(t)
	if !ok {
		return k, wire.Denied.Errorf("object %q does not belong to pg %v", t.Object, qu.cfg.PG)
	}
	return k, nil
}

// enqueue appends an operation to the queue of its object.
func (qu *queue) enqueue(r core.Received, o *operation, timeout wire.Millis) {
	o.requests, o.since, o.traced = []core.Request{r.Request}, qu.now.Mono, newTraced(r.Trace)
	if timeout > 0 {
		o.deadline = qu.now.Mono + timeout.Duration()
	}
	qu.ops = append(qu.ops, o)
	qu.lease.noteUse()
	qu.cfg.Trim.noteClient(qu.now.Mono)
	obj := qu.object(o.key)
	obj.queue = append(obj.queue, o)
	qu.run(obj)
}

// object returns an object's lock and queue, creating them if necessary.
func (qu *queue) object(k store.Key) *object {
	o := qu.objects[k]
	if o == nil {
		o = &object{key: k}
		qu.objects[k] = o
	}
	return o
}

// outcome is the result of an attempt to start the operation at the head of a queue, or of one step of that attempt.
type outcome uint8

const (
	undecided outcome = iota // a step has no objection, so the next one decides
	waiting                  // the operation stays at the head, and is tried again later
	started                  // it is in flight
	finished                 // it has been replied to, or merged with an earlier attempt
	onlyReads                // it is a write that fails or changes nothing; see operation.asRead
	mustWrite                // it was such a write, but the object has changed since
)

// run starts an object's queued operations until one has to wait. Nothing else removes operations from the queue.
func (qu *queue) run(o *object) {
	if o.restoring != nil && !qu.restorer.proceed(o) {
		return
	}
	for len(o.queue) > 0 {
		op := o.queue[0]
		if op.done || op.started {
			o.queue = o.queue[1:]
			continue
		}
		if !qu.peering.serving() {
			return
		}
		switch out := qu.start(o, op); out {
		case waiting:
			if op.write != nil {
				qu.hurryReads(o)
			}
			return
		case started:
			op.started = true
		case finished:
			op.done = true
		case onlyReads, mustWrite:
			op.asRead = out == onlyReads
		default:
			panic("pg: no step has decided what to do with an operation")
		}
	}
	if o.readers == 0 && o.writers == 0 && !o.loading {
		qu.releaseAttrs(o)
		delete(qu.objects, o.key)
	}
}

// retry puts a read that has to be repeated back at the head of the queue.
func (o *object) retry(op *operation) {
	op.started = false
	o.queue = append([]*operation{op}, o.queue...)
}

// start starts the operation at the head of a queue.
func (qu *queue) start(o *object, op *operation) outcome {
	switch {
	// In a pool of size 1, the intact parts of a corrupt object stay usable unless it is also marked missing (8.6).
	// Ordinary writes leave those parts alone, and clone them for snapshots.
	case qu.recovery.isCorruptEverywhere(o.key) && (qu.iv.Size > 1 || qu.own.missing.has(o.key)):
		return replacer{&qu.writer}.start(o, op)
	case qu.isRejectedHere(o.key):
		return qu.startRejected(o, op)
	case qu.own.missing.has(o.key):
		return qu.startMissing(o, op)
	case qu.recovery.isRepairing(o.key), qu.recovery.isUnfound(o.key):
		return waiting
	case op.read != nil && qu.recovery.awaitsSecondReplica(o.key):
		return qu.awaitRecovery(op)
	}
	if op.read != nil && op.read.Snap != 0 {
		return qu.startSnapRead(o, op)
	}
	if op.read != nil {
		return qu.startRead(o, op)
	}
	if op.asRead {
		return qu.replyAsRead(o, op)
	}
	return qu.writer.startWrite(o, op)
}

// load reads an object's state from the store into object.proj, so that the queued writes can be planned.
func (qu *queue) load(o *object) {
	if o.loading {
		return
	}
	o.loading = true
	o.queue[0].traced.waited(qu.now)
	qu.host.measure(o.queue[0].traced)
	type loaded struct {
		p        projected
		err      error
		resolved *wire.Write
	}
	head, compared := o.queue[0], (*wire.Write)(nil)
	if head.compares {
		compared = head.write
	}
	bulk := head.bulk
	k, span := o.key, qu.own.span()
	removes := qu.iv.Size == 1 && head.write != nil && !head.compares && startsWithRemoval(head.write.Steps)
	var pool *osdmap.Pool
	if removes {
		pool = new(qu.pool) // a copy, because the read runs on another goroutine
	}
	qu.backend.readObject(k, core.Read{Do: func(r store.Reader) any {
		p, err := project(r, k)
		if removes && isCorruptRecord(err) {
			p.misplaced = findMisplaced(r, span, pool, k)
		}
		got := loaded{p: p, err: err}
		if err == nil && compared != nil {
			got.resolved, got.err = p.resolve(r, k, compared, bulk)
		}
		return got
	}}, func(res any) {
		got, ok := res.(loaded)
		if len(o.queue) > 0 {
			qu.host.hasRead(o.queue[0].traced)
		}
		o.loading = false
		if ok && got.err == nil {
			got.err = qu.group.checkAgainstLog(k, got.p.version)
		}
		var noRoom *wire.Error
		isAwaited := len(o.queue) > 0 && o.queue[0] == head && !head.done
		if ok && got.err == nil && isAwaited && head.then == nil {
			noRoom = qu.chargeAttrs(o, &got.p)
		}
		switch {
		case !ok: // the data that the write compares is unavailable
		case noRoom != nil:
			qu.endOp(head, nil, nil, noRoom)
		case got.err == nil:
			o.proj, o.known = got.p, true
			if got.resolved != nil {
				head.write, head.compares = got.resolved, false
			}
		case qu.handleReadError(k, got.err):
		case removes && isCorruptRecord(got.err):
			o.proj, o.known = projected{exists: true, corrupt: true, misplaced: got.p.misplaced}, true
		case len(o.queue) > 0 && !o.queue[0].done:
			qu.endOp(o.queue[0], nil, nil, wire.Damaged.Errorf("object %v: %v", k, got.err))
		}
		qu.run(o)
	})
}

// endOp completes an operation by replying to all of its requests.
func (qu *queue) endOp(op *operation, body any, bulk []byte, err *wire.Error) {
	op.done = true
	qu.host.stampSnap(body)
	if qu.byAsker[op.asker] == op {
		delete(qu.byAsker, op.asker)
	}
	if op.then != nil {
		op.then(body, err)
	}
	for _, r := range op.requests {
		if err != nil {
			qu.host.fail(r, err)
		} else {
			qu.host.emit(core.Reply{To: r, Epoch: qu.Epoch(), Body: body, Bulk: bulk, Sections: op.sections})
		}
	}
}

// failOp completes an operation with an error.
func (qu *queue) failOp(op *operation, err *wire.Error) outcome {
	qu.endOp(op, nil, nil, err)
	return finished
}

// runAll starts every operation that is ready, in arrival order.
func (qu *queue) runAll() {
	qu.restorer.runAll()
	if len(qu.ops) == 0 {
		qu.lister.serveLists()
		return
	}
	seen := map[store.Key]bool{}
	for _, o := range slices.Clone(qu.ops) {
		if obj := qu.objects[o.key]; obj != nil && !o.started && !seen[o.key] {
			seen[o.key] = true
			qu.run(obj)
		}
	}
	qu.lister.serveLists()
}

// runKey starts the operations on one object that are ready.
func (qu *queue) runKey(k store.Key) {
	if o := qu.objects[k.Head()]; o != nil {
		qu.run(o)
	}
}

// isQueued reports whether an operation on an object has yet to start.
func (qu *queue) isQueued(k store.Key) bool {
	o := qu.objects[k.Head()]
	return o != nil && len(o.queue) > 0
}

// isQueuedIn reports whether a write to the range has yet to start.
func (qu *queue) isQueuedIn(keys keyRange) bool {
	return slices.ContainsFunc(qu.ops, func(o *operation) bool {
		return o.write != nil && !o.started && !o.done && keys.holds(o.key)
	})
}

// invalidate forces the next write to an object to reload its state from the store.
func (qu *queue) invalidate(k store.Key) {
	if o := qu.objects[k]; o != nil {
		o.known = false
	}
}

// isWaiting reports whether an operation, listing or rollback is unfinished. A completed operation still counts until
// the next tick.
func (qu *queue) isWaiting() bool {
	return len(qu.ops) > 0 || qu.lister.isWaiting() || len(qu.restorer.open) > 0
}

// afterEvent starts any operations that the last event has unblocked. An event can unblock operations by letting the PG
// start serving, by granting the lease, or by freeing space.
func (qu *queue) afterEvent() {
	served, leased := qu.peering.serving(), qu.lease.isHeld()
	startedServing := served && !qu.wasServing
	if startedServing {
		qu.servingSince = qu.now.Mono
	}
	gotLease := leased && !qu.hadLease
	if startedServing || gotLease || qu.writer.mayContinue() {
		qu.writer.unthrottle()
		qu.runAll()
	}
	qu.wasServing, qu.hadLease = served, leased
	qu.lister.afterEvent()
	qu.trimmer.afterEvent()
}

// isWritingTo reports whether a write to the range is in flight, meaning that not all members have stored it.
func (qu *queue) isWritingTo(keys keyRange) bool { return qu.writer.isWritingTo(keys) }

// count returns the number of unanswered operations, and the number of writes that not all members have stored.
func (qu *queue) count() (waiting, inFlight int) {
	for _, o := range qu.ops {
		if !o.done {
			waiting++
		}
	}
	return waiting, qu.writer.count()
}
