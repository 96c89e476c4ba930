package sim

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/workload"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// load runs the workload of a scenario with scenario.Scenario.LoadKeys, in place of the usual one. All of its data is
// the same byte, so its checkers go by versions: no read is older than a write that was acknowledged before it, and
// every object is there in the end.
type load struct {
	c        *Cluster
	set      *clientSet
	findings *findings
	plan     *workload.Plan

	objects    []loadObject
	index      map[objectID]int // position in objects; never iterated
	shardBytes map[[2]int]byte  // see shardByte; never iterated

	stopArrivals []func()    // one for each open loop
	inFlight     int         // requests of the preload
	tracesLeft   int         // number of traces that have more requests
	replayed     []*replayed // one for each trace
}

// loadObject is the newest acknowledged write to an object.
type loadObject struct {
	objectID
	version wire.PGVersion
	at      time.Duration
	by      *client
	// deletes counts the deletes that clients have started, and ended counts those with a known outcome.
	deletes, ended int
	mayBeGone      bool // a delete may have followed the write, or its loss has been reported
}

const (
	fillByte      = 0xa5             // not zero, which recovery would take for holes
	clientTimeout = 30 * time.Second // as in the client library
	preloadWindow = 128              // number of objects that are preloaded at once
)

// preload writes the objects that exist before the first step, and reports whether it succeeded. It sends real
// requests, so that the logs are what they would be in a lab, but neither the hardware nor the trace sees them.
func (l *load) preload(progress func(Progress)) bool {
	c, w := l.c, l.c.w
	trace, onEffect := w.trace, w.onEffect
	w.trace, w.onEffect = nil, l.fill
	defer func() { w.trace, w.onEffect = trace, onEffect }()
	done := 0
	await := func(most int) bool {
		for l.inFlight > most && !w.halted {
			w.Run(w.now + time.Millisecond)
			progress(Progress{Phase: Preloading, Objects: done})
		}
		return len(l.findings.violations) == 0 && !w.halted
	}
	for _, o := range l.byPG(l.plan.Preloaded()) {
		write := objecter.Write{
			Object:  objecter.Object{Pool: objecter.Pool{ID: c.pools[o.Pool].id}, Name: o.Name},
			Steps:   []wire.Step{{Op: wire.StepCreate}, {Op: wire.StepTruncate, Offset: uint64(o.Size)}},
			Timeout: clientTimeout,
		}
		sum, n := l.sumSteps(o.Pool, o.Size)
		write.Steps, write.Bulk = append(write.Steps, sum...), w.filler.Bytes(fillByte, n)
		l.inFlight++
		l.set.admin.submit(func(t core.Token) core.Event { write.Token = t; return write }, func(d objecter.Done) {
			l.inFlight, done = l.inFlight-1, done+1
			if d.Err != nil {
				l.findings.violation("the cluster does not start", fmt.Sprintf("preloading %s: %v", o.Name, d.Err))
			}
			l.noteWrite(l.set.admin, objectID{write.Object.Pool.ID, o.Name}, &d)
		})
		if l.inFlight == preloadWindow && !await(preloadWindow/2) {
			return false
		}
	}
	if await(0) && done > 0 {
		w.Run(w.now + 6*time.Second) // until the OSDs count as idle, and the monitors have their statistics
	}
	return len(l.findings.violations) == 0
}

// byPG orders objects so that only a few PGs are written at a time, which then share commits and the processor's
// caches.
func (l *load) byPG(objects iter.Seq[workload.Object]) []workload.Object {
	c, m := l.c, l.c.state().Map()
	const together = 16
	groups := make([][]workload.Object, c.pgCount()/together+1)
	for o := range objects {
		pool, _ := m.Pool(c.pools[o.Pool].id)
		i := c.pgIndex(pool.PGOf(placement.Object{Name: o.Name}.Hash(&pool))) / together
		groups[i] = append(groups[i], o)
	}
	return slices.Concat(groups...)
}

// fill adds the data to the transaction that creates a preloaded object. The request only sets the object's size,
// because payloads would run into the throttles, and encoding a terabyte would take minutes.
func (l *load) fill(_ *Node, e core.Effect) {
	submit, ok := e.(core.Submit)
	if !ok {
		return
	}
	t, size := submit.Txn, uint64(0)
	for _, op := range t.Ops {
		if op.Kind == store.OpTruncate {
			size = op.Len
		}
		if op.Kind != store.OpSetVersion || op.Key.Pool == 0 {
			continue
		}
		if op.Shard == 0 {
			t.Write(op.Key, 0, l.c.w.filler.Bytes(fillByte, int(size)))
			continue
		}
		pool, _ := l.c.state().Map().Pool(op.Key.Pool)
		k, shard, filler := int(pool.K), int(op.Shard), l.c.w.filler
		stripes, rest := int(size)/(k*store.BlockSize), int(size)%(k*store.BlockSize)
		t.Write(op.Key, 0, filler.Bytes(l.shardByte(k, shard), stripes*store.BlockSize))
		last := shardOf(filler.Bytes(fillByte, rest), k, shard)[:erasure.Code{K: k}.Length(shard, uint64(rest))]
		t.Write(op.Key, uint64(stripes*store.BlockSize), last)
	}
}

// shardByte returns the byte that a shard repeats in the whole stripes of an object.
func (l *load) shardByte(k, shard int) byte {
	value, known := l.shardBytes[[2]int{k, shard}]
	for column := 0; !known && column < k; column++ {
		value ^= multiples(fillByte)[coefficient(k, shard-1, column)]
	}
	l.shardBytes[[2]int{k, shard}] = value
	return value
}

// startArrivals starts the workloads that are open loops.
func (l *load) startArrivals() {
	if l == nil {
		return
	}
	for _, part := range l.plan.Parts() {
		if part.IsOpen() {
			l.startOpenLoop(part)
		}
	}
}

func (l *load) startOpenLoop(part *workload.Plan) {
	c := l.c
	next, stop := iter.Pull2(part.Arrivals())
	l.stopArrivals = append(l.stopArrivals, stop)
	tally := &replayed{label: part.Label()}
	if part.IsTrace() {
		l.tracesLeft++
		l.replayed = append(l.replayed, tally)
	}
	var schedule func()
	schedule = func() {
		req, err, ok := next()
		if err != nil {
			l.findings.violation("the workload cannot continue", err.Error())
		}
		if !ok || err != nil {
			if part.IsTrace() {
				l.tracesLeft--
			}
			return
		}
		c.w.After(c.began+req.Due-c.w.now, func() {
			cl := l.set.all[req.Client]
			isSent := !l.set.idle && cl.n.Up()
			if isSent {
				l.begin(cl, req, false)
			}
			if req.Due >= c.cfg.Workload.Warmup {
				tally.count(isSent)
			}
			schedule()
		})
	}
	schedule()
}

// event returns the objecter event for a request, without a token.
func (l *load) event(req workload.Request) core.Event {
	object := objecter.Object{Pool: objecter.Pool{ID: l.c.pools[req.Pool].id}, Name: req.Object}
	step := wire.Step{Offset: uint64(req.Offset), Length: uint64(req.Size)}
	var sum []wire.Step
	var sumBytes int
	switch req.Op {
	case workload.Read:
		step.Op = wire.StepRead
		offers := req.Offset == 0 && l.set.hasSums && l.c.pools[req.Pool].K > 0
		return objecter.Read{Object: object, Steps: []wire.Step{step}, Timeout: clientTimeout, PreferShards: offers}
	case workload.Stat:
		return objecter.Read{Object: object, Steps: []wire.Step{{Op: wire.StepStat}}, Timeout: clientTimeout}
	case workload.Write:
		step.Op = wire.StepWrite
		sum, sumBytes = l.sumSteps(req.Pool, 0)
	case workload.Replace:
		step.Op = wire.StepWriteFull
		sum, sumBytes = l.sumSteps(req.Pool, int(req.Size))
	case workload.Delete:
		step = wire.Step{Op: wire.StepRemove}
	}
	bulk := l.c.w.filler.Bytes(fillByte, int(step.Length)+sumBytes)
	return objecter.Write{Object: object, Steps: append([]wire.Step{step}, sum...), Bulk: bulk, Timeout: clientTimeout}
}

// begin starts a request. If it belongs to a lane, the next one follows when it ends.
func (l *load) begin(cl *client, req workload.Request, lane bool) {
	pool, chunks := l.c.pools[req.Pool].id, req.Chunks()
	if chunks == 1 {
		l.send(cl, req.Chunk(0), func(op *history.Operation) { l.set.onEnd(pool, op) }).lane = lane
		return
	}
	// Only a trace has such requests, so there is no lane. The measurements see one operation, which has a token of its
	// own and lasts until its last chunk has ended.
	whole := &request{op: l.operation(cl, req), done: func(objecter.Done) {}}
	whole.op.Outcome = history.Done
	cl.next++
	token, sent, inFlight := cl.next, 0, 0
	cl.open[token] = whole
	var fill func()
	fill = func() {
		for ; sent < chunks && inFlight < workload.ChunkWindow && whole.op.Outcome == history.Done && !cl.stopped; sent++ {
			inFlight++
			l.send(cl, req.Chunk(sent), func(op *history.Operation) {
				inFlight--
				if outcomeOf(op) != measure.Done {
					whole.op.Outcome = op.Outcome
				}
				fill()
			}).op.Client = ""
		}
		if inFlight == 0 {
			delete(cl.open, token)
			whole.op.End = l.c.w.now
			l.set.onEnd(pool, &whole.op)
		}
	}
	fill()
}

// operation describes a request that starts now.
func (l *load) operation(cl *client, req workload.Request) history.Operation {
	op := history.Operation{Client: cl.n.name, Object: req.Object, Kind: history.Write, Begin: l.c.w.now}
	if !req.Op.Writes() {
		op.Kind = history.Read
	} else if req.Op == workload.Delete {
		op.Kind = history.Remove
	}
	return op
}

// send starts a request within one chunk, and calls ended with its outcome.
func (l *load) send(cl *client, req workload.Request, ended func(*history.Operation)) *request {
	c, id, op := l.c, objectID{l.c.pools[req.Pool].id, req.Object}, l.operation(cl, req)
	var before loadObject
	if at, known := l.index[id]; known {
		before = l.objects[at]
	}
	if req.Op == workload.Delete {
		o := l.object(id)
		o.deletes, o.mayBeGone = o.deletes+1, true
	}
	r := &request{op: op, done: func(d objecter.Done) {
		op.End, op.Outcome = c.w.now, outcomeFor(d.Err)
		c.w.trace.begin(c.w.now, cl.n.name, "ended").str("type", op.Kind.String()).str("object", op.Object).
			num("outcome", uint64(op.Outcome)).text("error", errorText(d.Err)).end(nil)
		l.set.ledger.count(&op)
		if reply, ok := d.Body.(*wire.ReadReply); ok && outcomeOf(&op) == measure.Done && before.by != nil {
			l.checkVersion(&before, reply.Version, cl.n.name+" read")
		}
		l.noteWrite(cl, id, &d)
		switch {
		case op.Kind == history.Remove && op.Outcome != history.Unknown:
			l.object(id).ended++
		case op.Kind == history.Write && op.Outcome == history.Done && l.object(id).deletes == before.ended:
			l.object(id).mayBeGone = false // every delete ended before the write started
		}
		ended(&op)
	}}
	cl.next++
	cl.open[cl.next] = r
	c.w.trace.begin(c.w.now, cl.n.name, op.Kind.String()).str("object", op.Object).num("bytes", uint64(req.Size)).end(nil)
	switch e := l.event(req).(type) {
	case objecter.Read:
		e.Token.N = cl.next
		cl.put(e)
	case objecter.Write:
		e.Token.N = cl.next
		cl.n.Put(e)
	}
	return r
}

// object returns the record of an object, which it creates if necessary.
func (l *load) object(id objectID) *loadObject {
	at, known := l.index[id]
	if !known {
		at, l.objects = len(l.objects), append(l.objects, loadObject{objectID: id})
		l.index[id] = at
	}
	return &l.objects[at]
}

// has reports whether there is a load, and it has written an object.
func (l *load) has(k store.Key) bool {
	if l == nil {
		return false
	}
	_, known := l.index[objectID{k.Pool, k.Name}]
	return known
}

// noteWrite records the result of a request, if it is an acknowledged write.
func (l *load) noteWrite(cl *client, id objectID, d *objecter.Done) {
	if reply, ok := d.Body.(*wire.WriteReply); ok && d.Err == nil {
		if o := l.object(id); reply.Version.Compare(o.version) > 0 {
			o.version, o.at, o.by = reply.Version, l.c.w.now, cl
		}
	}
}

// maxLoadLosses limits how many lost objects a report lists.
const maxLoadLosses = 20

// checkVersion checks that the version that somebody found of an object is not older than an acknowledged write.
func (l *load) checkVersion(acked *loadObject, found wire.PGVersion, who string) {
	c, b, o := l.c, l.set.budget, l.object(acked.objectID)
	if found.Compare(acked.version) >= 0 || acked.mayBeGone || o.mayBeGone || o.deletes != acked.deletes {
		return
	}
	o.mayBeGone = true // report each object once
	switch f := b.excuseLoadLoss(c.loadKey(acked.objectID)); {
	case f == nil && len(l.findings.violations) < maxLoadLosses:
		l.findings.wrongData(writeIsGone, fmt.Sprintf("%s %s at %v, but %v was acknowledged", who, acked.name, found, acked.version))
	case f != nil && len(b.lostWrites) < maxLoadLosses:
		b.lostWrites = append(b.lostWrites, LostWrite{Object: acked.name, Client: strings.TrimPrefix(acked.by.n.name, "client."),
			Told: max(0, acked.at-c.began), OSD: f.node.name, At: c.w.now - c.began})
	}
}

// checkObjects checks that every object has survived: on the primary if its PG has recovered, and otherwise on some
// OSD, or in k distinct shards.
func (l *load) checkObjects() {
	if l == nil {
		return
	}
	c := l.c
	survivors := slices.DeleteFunc(slices.Clone(c.osds), func(o *Node) bool { return c.lost >= 0 && o == c.osds[c.lost] })
	for i := range l.objects {
		o := &l.objects[i]
		pool, _ := c.state().Map().Pool(o.pool)
		key := c.loadKey(o.objectID)
		holders, needed := survivors, int(pool.ReadsNeed())
		if id := pool.PGOf(key.Hash); c.standingOf(id).hasAllObjects() {
			holders, needed = c.actingNodes(id)[:1], 1
		}
		var current uint64 // a bit for each shard that has the acknowledged write; replicas are all shard 0
		var older wire.PGVersion
		for _, n := range holders {
			info, _ := n.Store().Stat(key)
			if version := wire.PGVersion(info.Version); version.Compare(o.version) >= 0 {
				current |= 1 << info.Shard
			} else if version.Compare(older) > 0 {
				older = version
			}
		}
		if bits.OnesCount64(current) < needed {
			l.checkVersion(o, older, "the cluster has")
		}
	}
}
