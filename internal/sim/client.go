package sim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// client simulates an application. It runs several concurrent lanes and records every result in the history. A lane is
// a loop that issues one operation at a time.
type client struct {
	c               *Cluster
	set             *clientSet
	n               *Node
	next            uint64
	open            map[uint64]*request // in-flight requests by token; never iterated
	lanes           int                 // number of concurrent operations
	idleLanes       int                 // number of lanes that are waiting for the workload to be turned on
	readsPerMillion int                 // reads per million operations
	longestPause    time.Duration       // longest pause between two operations in a lane
	silence         time.Duration       // see objecter.Config
	stopped         bool                // whether the client has stopped issuing operations
	ops             int                 // number of operations so far, used to number them
	valueNumber     int                 // number embedded in the values that the current operation writes
	epoch           osdmap.Epoch        // newest map epoch seen by the client's current incarnation
	lastSeen        map[string]string   // last value read or written, by object; swaps use it as the expected value
	process         int                 // incarnation number, incremented by each crash
	tenant          *tenant             // nil if the client's caps allow everything
	onStart         func()              // starts the client's other work in each incarnation; may be nil
	// Highest epoch among the object versions that this incarnation has seen. Used only in runs with snapshots.
	seenEpoch osdmap.Epoch
	referrals []*referral // oldest first; those beyond objecter.MaxReferrals are waiting
}

// request is an in-flight operation or command.
type request struct {
	op   history.Operation
	done func(objecter.Done)
	lane bool
	cut  osdmap.Epoch // see cutBefore

	offer   *objecter.Read // the read, while the primary may reply to it with a referral
	watched *watchedWrite  // nil unless it writes to an object of the workload
}

// execute executes the effects that are specific to the objecter.
func (cl *client) execute(_ *Node, e core.Effect) {
	switch e := e.(type) {
	case objecter.Done:
		r := cl.open[e.Token.N]
		if r == nil {
			panic(fmt.Sprintf("sim: %s: operation %v ended twice", cl.n.name, e.Token))
		}
		if cl.followReferral(r, e) {
			return
		}
		delete(cl.open, e.Token.N)
		cl.set.once.noteDone(r.watched, e)
		newest := cl.c.highestEpoch()
		wentBack := e.Epoch < cl.epoch && cl.epoch > cl.c.highestLost
		if wentBack || e.Epoch > newest {
			cl.set.violation("a map went back (I6)", fmt.Sprintf("%s: e%d after e%d, the newest is e%d", cl.n.name, e.Epoch, cl.epoch, newest))
		}
		cl.epoch = e.Epoch
		if r.done != nil {
			r.done(e)
		} else {
			cl.operationEnded(r, e)
		}
		if r.lane {
			cl.scheduleNext()
		}
	case objecter.Waiting, objecter.NewMap:
	default:
		panic(fmt.Sprintf("sim: %s: unknown effect %T", cl.n.name, e))
	}
}

// start starts issuing operations in every lane. If Options.Ops lists the operations explicitly, they are scheduled
// only on the first call, because their timers survive a client crash.
func (cl *client) start() {
	if cl.onStart != nil {
		cl.onStart()
	}
	if cl.c.opt.Ops != nil {
		if cl.ops == 0 {
			cl.scheduleGivenOperations()
		}
		return
	}
	for range cl.lanes {
		cl.scheduleNext()
	}
}

// scheduleNext schedules the next operation of a lane, after a pause.
func (cl *client) scheduleNext() {
	cl.ops++
	number, incarnation := cl.ops, cl.process
	r := cl.randOf(number)
	cl.c.w.After(randomDuration(r, 0, cl.longestPause), func() {
		switch {
		case cl.process != incarnation:
		case cl.set.idle:
			cl.idleLanes++
		default:
			cl.beginRandom(number, r, true)
		}
	})
}

// crash kills the client's process. Its in-flight operations may already have taken effect, or may do so later.
func (cl *client) crash() {
	cl.n.Crash(false)
	cl.process++
	cl.epoch, cl.seenEpoch, cl.idleLanes = 0, 0, 0
	for _, op := range cl.operations() {
		op.Outcome = history.Unknown
		cl.set.ledger.count(op)
		cl.set.ledger.history = append(cl.set.ledger.history, *op)
	}
	for _, token := range slices.Sorted(maps.Keys(cl.open)) {
		if op := cl.open[token].op; cl.set.load != nil && op.Client != "" { // otherwise a stalled request would vanish
			op.End, op.Outcome = cl.c.w.now, history.Unknown
			cl.set.onEnd(0, &op)
		}
	}
	clear(cl.open)
	cl.referrals = nil
}

// restart starts the client again, if it has crashed.
func (cl *client) restart() {
	if !cl.n.Up() {
		cl.n.Start()
		cl.start()
	}
}

// operations returns the workload's operations that the client has in flight, oldest first.
func (cl *client) operations() (ops []*history.Operation) {
	for _, token := range slices.Sorted(maps.Keys(cl.open)) {
		if r := cl.open[token]; r.done == nil {
			ops = append(ops, &r.op)
		}
	}
	return ops
}

// beginRandom starts a random operation on a random object.
func (cl *client) beginRandom(number int, r *core.Rand, lane bool) {
	if cl.stopped || !cl.n.Up() {
		return
	}
	if l := cl.set.load; l != nil {
		l.begin(cl, l.plan.Next(r, max(0, slices.Index(cl.set.all, cl))), lane)
		return
	}
	cl.valueNumber = number
	objects := cl.c.cfg.Workload.Objects
	mix := &cl.c.cfg.Workload
	object := fmt.Sprint("reg.", mix.Pick(r, objects))
	appends := r.IntN(4) == 0
	if mix.Append > 0 || cl.c.cfg.SetsZero("workload.append") {
		appends = r.IntN(100_00) < int(mix.Append)
	}
	if appends {
		object = fmt.Sprint("log.", mix.Pick(r, max(1, objects/4)))
	}
	kind := history.Read
	if !r.Chance(cl.readsPerMillion) {
		swap, remove := cl.c.cfg.WriteShares()
		switch n := scenario.Percent(r.IntN(20) * 5_00); { // in steps of 5 %
		case appends:
			kind = history.Append
		case n < 100_00-swap-remove:
			kind = history.Write
		case n < 100_00-remove:
			kind = history.Swap
		default:
			kind = history.Remove
		}
	}
	cl.set.ledger.started = append(cl.set.ledger.started, Op{cl.n.name[len("client."):], number, cl.c.w.now - cl.c.began, kind.String(), object})
	cl.begin(kind, object, lane, 0)
}

// newValue returns a unique value.
func (cl *client) newValue() string {
	end := ";"
	if cl.set.useLarge && cl.valueNumber%2 == 0 {
		end = largeValue
	}
	return fmt.Sprint(strings.TrimPrefix(cl.n.name, "client."), ".", cl.valueNumber, end)
}

// largeValue ends the values whose objects always span several blocks, and so can be recovered in several parts.
const largeValue = "+;"

// repeats returns how many extra times a value is repeated in an object's data, so that some objects span several
// blocks. The count depends only on the value.
func repeats(value string) int {
	h := uint32(2166136261)
	for i := range len(value) {
		h = (h ^ uint32(value[i])) * 16777619
	}
	if strings.HasSuffix(value, largeValue) {
		return 700 + int(h>>8%1300)
	}
	if h%8 != 0 {
		return 0
	}
	return int(h >> 8 % 2000)
}

// isRepeated reports whether data consists of value followed by exactly repeats(value) repetitions.
func isRepeated(data []byte, value string) bool {
	if len(data) != len(value)*(1+repeats(value)) {
		return false
	}
	for len(data) > 0 {
		if string(data[:len(value)]) != value {
			return false
		}
		data = data[len(value):]
	}
	return true
}

// valueAttr names the xattr and the omap entry that hold an object's value.
const valueAttr = "v"

// begin starts an operation.
func (cl *client) begin(kind history.Kind, object string, lane bool, timeout time.Duration) {
	op := history.Operation{Client: cl.n.name, Object: object, Kind: kind, Begin: cl.c.w.Now()}
	if kind.Expects() {
		op.Expected = cmp.Or(cl.lastSeen[object], "nothing;")
	}
	switch {
	case kind.Removes():
		cl.set.ledger.lastRemove[object] = cl.c.w.now
	case kind.Changes():
		op.Value = cl.newValue()
	}
	cl.next++
	cl.open[cl.next] = &request{op: op, lane: lane, cut: cl.cutBefore()}
	cl.c.w.trace.begin(cl.c.w.now, cl.n.name, kind.String()).str("object", object).str("value", op.Value).end(nil)
	cl.put(cl.eventFor(&op, core.Token{N: cl.next}, timeout))
}

// eventFor returns the objecter event that executes an operation.
func (cl *client) eventFor(op *history.Operation, token core.Token, timeout time.Duration) core.Event {
	at := cl.c.objectNamed(op.Object)
	if op.Kind == history.Read {
		steps := []wire.Step{cl.readStep(op)}
		if strings.HasPrefix(op.Object, "reg.") {
			steps = append(steps, wire.Step{Op: wire.StepGetXattr, Name: valueAttr})
			if cl.set.useOmap {
				steps = append(steps, wire.Step{Op: wire.StepGetOmap, Name: valueAttr})
			}
		}
		read := objecter.Read{Token: token, Object: at, Steps: steps, Expect: 64 << 10, Timeout: timeout}
		if len(steps) > 1 && cl.offersShards(op.Object) {
			read.Steps, read.PreferShards = slices.Concat(steps[1:], steps[:1]), true
		}
		return read
	}
	write := objecter.Write{Token: token, Object: at, Timeout: timeout}
	switch op.Kind {
	case history.Append:
		write.Bulk = cl.set.appended(op)
		write.Steps = []wire.Step{{Op: wire.StepAppend, Length: uint64(len(write.Bulk))}}
	case history.Remove, history.RemoveIf:
		write.Steps, write.Bulk = conditionOf(op)
		write.Steps = append(write.Steps, wire.Step{Op: wire.StepRemove})
	case history.Compare:
		write.Steps, write.Bulk = conditionOf(op)
	default:
		write.Steps, write.Bulk = cl.stepsToSet(op)
	}
	return write
}

// conditionOf returns the steps that check an operation's condition, if it has one, and their payload.
func conditionOf(op *history.Operation) ([]wire.Step, []byte) {
	switch {
	case op.Kind.Expects():
		hasValue := wire.Step{Op: wire.StepIsXattr, Name: valueAttr, Length: uint64(len(op.Expected))}
		return []wire.Step{{Op: wire.StepExists}, hasValue}, []byte(op.Expected)
	case op.Kind == history.Remove:
		return []wire.Step{{Op: wire.StepExists}}, nil
	case op.Kind == history.Create:
		return []wire.Step{{Op: wire.StepAbsent}}, nil
	}
	return nil, nil
}

// stepsToSet returns the steps and payload for a write, create or swap. The steps store the same value in the object's
// data, in an xattr and, in some runs, in an omap entry.
func (cl *client) stepsToSet(op *history.Operation) (steps []wire.Step, bulk []byte) {
	steps, bulk = conditionOf(op)
	if cl.c.poolOf(op.Object).K > 0 {
		edits, payload := cl.set.stepsToEdit(op)
		steps, bulk = append(steps, edits...), append(bulk, payload...)
	} else {
		data := strings.Repeat(op.Value, 1+repeats(op.Value))
		steps, bulk = append(steps, wire.Step{Op: wire.StepWriteFull, Length: uint64(len(data))}), append(bulk, data...)
	}
	steps = append(steps, wire.Step{Op: wire.StepSetXattr, Name: valueAttr, Length: uint64(len(op.Value))})
	bulk = append(bulk, op.Value...)
	if cl.offersShards(op.Object) { // any checksum will do, because nothing verifies it
		steps, bulk = append(steps, wire.Step{Op: wire.StepSetXattr, Name: wire.SumAttr, Length: 1}), append(bulk, '0')
	}
	if cl.set.useOmap {
		steps = append(steps, wire.Step{Op: wire.StepSetOmap, Name: valueAttr, Length: uint64(len(op.Value))})
		steps, bulk = append(steps, cl.c.cfg.extraOmapSteps()...), append(bulk, op.Value...)
	}
	return steps, bulk
}

// outcomeFor returns the outcome of an operation that ended with the given error, or 0 if it failed without effect.
func outcomeFor(err error) history.Outcome {
	switch {
	case err == nil:
		return history.Done
	case errors.Is(err, wire.NotFound):
		return history.Missing
	case errors.Is(err, wire.Mismatch):
		return history.Differs
	case errors.Is(err, objecter.ErrUnknown):
		return history.Unknown
	}
	return 0
}

// operationEnded records the result of an operation and runs the checkers on it.
func (cl *client) operationEnded(r *request, d objecter.Done) {
	op := r.op
	op.End, op.Outcome = cl.c.w.Now(), outcomeFor(d.Err)
	if op.Kind == history.Create && errors.Is(d.Err, wire.Exists) {
		op.Outcome = history.Differs
	}
	if d.Err == nil && op.Kind == history.Read {
		op.Value = cl.parseValue(&op, d)
	}
	cl.c.w.trace.begin(cl.c.w.now, cl.n.name, "ended").str("type", op.Kind.String()).str("object", op.Object).str("value", op.Value).num("outcome", uint64(op.Outcome)).text("error", errorText(d.Err)).end(nil)
	cl.set.ledger.count(&op)
	if op.Kind == history.Read {
		cl.set.ledger.noteRead(op.Object, d.Err)
	}
	cl.set.onEnd(cl.c.poolOf(op.Object).id, &op)
	if (cl.tenant != nil && !cl.set.checkAccess(cl.tenant, &op, d.Err)) || op.Outcome == 0 {
		return // the operation definitely had no effect, so leave it out of the history
	}
	cl.set.primaries.checkSinglePrimary(op.Object)
	cl.set.ledger.noteSeen(&op, &d)
	cl.set.ledger.noteComparison(&op)
	if op.Kind == history.Compare { // its reply has the version of another write
		cl.set.ledger.history = append(cl.set.ledger.history, op)
		return
	}
	cl.checkCut(r, &op, &d)
	if op.Outcome == history.Done && !op.Kind.Removes() {
		cl.lastSeen[op.Object] = op.Value
	}
	if reply, ok := d.Body.(*wire.WriteReply); ok && op.Outcome == history.Done && reply.Version.Compare(cl.set.ledger.acked[op.Object].version) > 0 {
		cl.set.ledger.acked[op.Object] = ackedWrite{reply.Version, op.Kind.Removes(), op.Begin, cl.c.intervalOf(op.Object)}
		cl.set.budget.noteAcked(op, reply.Version)
		cl.set.durability.checkDurability(&op, reply.Version, d.Epoch)
		cl.set.writes.complete(op.Object, op.End-op.Begin, &d)
	}
	cl.set.ledger.history = append(cl.set.ledger.history, op)
}

// parseValue extracts the value from a read reply and checks that data, xattr and omap agree.
func (cl *client) parseValue(op *history.Operation, d objecter.Done) string {
	reply := d.Body.(*wire.ReadReply)
	if len(reply.Results) < 2 && cl.set.padsAppends(op.Object) {
		return cl.parseLog(op, d.Bulk)
	}
	if len(reply.Results) < 2 {
		return string(d.Bulk)
	}
	if cl.offersShards(op.Object) {
		reply, d.Bulk = withDataFirst(*reply, d.Bulk)
	}
	n := min(uint64(len(d.Bulk)), reply.Results[0].Length)
	data, attr := d.Bulk[:n], string(d.Bulk[n:])
	if len(reply.Results) > 2 { // the omap entry must hold the same value
		at := min(uint64(len(attr)), reply.Results[1].Length)
		row := attr[at:]
		if attr = attr[:at]; row != attr {
			cl.set.wrongData("torn object", fmt.Sprintf("%s read %s: the omap has %q, the attribute %q, version %v", cl.n.name, op.Object, row, attr, reply.Version), cl.c.objectSubject(op.Object))
		}
	}
	if !cl.isDataOf(op, data, attr) {
		cl.set.wrongData("torn object", fmt.Sprintf("%s read %s: %d bytes starting with %.40q do not match the attribute %q, version %v",
			cl.n.name, op.Object, len(data), data, attr, reply.Version), cl.c.objectSubject(op.Object))
	}
	return attr
}

// commandPG sends a command to the primary of a placement group.
func (cl *client) commandPG(pg osdmap.PGID, name string) {
	cl.commandPGThen(pg, name, func(objecter.Done) {})
}

// commandPGThen is like commandPG, and passes the result to the then callback.
func (cl *client) commandPGThen(pg osdmap.PGID, name string, then func(objecter.Done), args ...wire.Setting) {
	cl.c.w.trace.begin(cl.c.w.now, cl.n.name, "command").str("text", name).pg(pg).end(nil)
	cl.submit(func(token core.Token) core.Event {
		return objecter.OSDCommand{Token: token, PG: pg, Name: name, Timeout: 5 * time.Second,
			Args: append([]wire.Setting{{Name: "pg", Value: pg.String()}}, args...)}
	}, then)
}

// command sends a command to the monitors, as an operator does.
func (cl *client) command(then func(objecter.Done), name string, args ...string) {
	ev := objecter.MonCommand{Name: name, Timeout: 5 * time.Second}
	for i := 0; i+1 < len(args); i += 2 {
		ev.Args = append(ev.Args, wire.Setting{Name: args[i], Value: args[i+1]})
	}
	before, recoveries := cl.set.mons.newestEpoch, cl.c.recoveries
	cl.c.w.Note(cl.n.name, "command", name+" "+strings.Join(args, " "))
	cl.submit(func(t core.Token) core.Event { ev.Token = t; return ev }, func(d objecter.Done) {
		if cl.c.recoveries == recoveries { // otherwise other monitors have replied, whose state may be older
			cl.set.mons.checkReply(cl.n.name, name, before, &d)
		}
		text := fmt.Sprint(d.Err)
		if reply, ok := d.Body.(*wire.CommandReply); ok && d.Err == nil {
			text = reply.Text
		}
		cl.c.w.trace.begin(cl.c.w.now, cl.n.name, "command ended").text("text", name+": "+text).end(nil)
		if then != nil {
			then(d)
		}
	})
}

// write writes one byte to an object and passes the result to the then callback. The write is not recorded in the
// history.
func (cl *client) write(pool, object string, then func(objecter.Done)) {
	cl.submit(func(t core.Token) core.Event {
		return objecter.Write{Token: t, Object: objecter.Object{Pool: objecter.Pool{Name: pool}, Name: object}, Timeout: 5 * time.Second,
			Steps: []wire.Step{{Op: wire.StepWriteFull, Length: 1}}, Bulk: []byte("x")}
	}, then)
}

// read reads an object and passes the result to the then callback. The read is not recorded in the history.
func (cl *client) read(pool, object string, then func(objecter.Done)) {
	cl.submit(func(t core.Token) core.Event {
		return objecter.Read{Token: t, Object: objecter.Object{Pool: objecter.Pool{Name: pool}, Name: object}, Timeout: 5 * time.Second,
			Steps: []wire.Step{{Op: wire.StepRead}}, Expect: 1 << 10}
	}, then)
}

// submit sends an event with a new token to the objecter, and passes the result to the then callback.
func (cl *client) submit(event func(core.Token) core.Event, then func(objecter.Done)) {
	cl.next++
	ev := event(core.Token{N: cl.next})
	if cmd, ok := ev.(objecter.MonCommand); ok {
		then = cl.set.ledger.orders.note(&cmd, then)
	}
	cl.open[cl.next] = &request{done: then}
	cl.put(ev)
}

// after calls do after a delay, unless the client crashes first.
func (cl *client) after(delay time.Duration, do func()) {
	incarnation := cl.process
	cl.c.w.After(delay, func() {
		if cl.process == incarnation {
			do()
		}
	})
}
