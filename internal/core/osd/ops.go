package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// op is a request that a PG has not replied to yet.
type op struct {
	since  time.Duration // when it was passed to the PG
	pg     osdmap.PGID
	from   core.Peer
	typ    wire.Type
	on     *wire.Target // the target object; nil if the request has none
	bytes  uint64       // size of the data to write, in bytes
	client bool         // sent by a client, as opposed to an OSD or an operator
	shard  bool         // a client's read of a shard, which bypasses the PG
	class  wire.Class
}

// servesClient reports whether a client is waiting for the request, either directly or through its primary.
func (op *op) servesClient() bool {
	isSubOp := op.class == wire.Data && (op.typ == wire.TypeSubWrite || op.typ == wire.TypeSubRead)
	return op.client || isSubOp
}

// ops tracks the requests in progress. Only client requests are limited, because requests from another OSD are already
// bounded by that OSD's client limit (protocol 16.4).
type ops struct {
	*env
	pgs *pgSet
	top *topReports

	running map[core.Request]op
	clients uint64 // number of entries in running that are client operations
	bytes   uint64 // bytes being written by the client operations in progress
	done    uint64 // client operations completed since startup
	refused uint64 // client operations rejected because too many were in progress
	served  served

	// These fields are refreshed once a second by ops.update.
	look time.Duration // when the next update is due
	seen uint64        // number of completed client operations (ops.done) at the last update
	busy bool          // clients were active between the last two updates
	slow uint32        // number of slow operations
}

func (o *ops) begin(r core.Request, op op) {
	o.running[r] = op
	if op.servesClient() {
		o.sched.Begin(o.now.Mono, int(op.bytes))
	}
	if op.client {
		o.clients++
		o.bytes += op.bytes
	}
}

func (o *ops) has(r core.Request) bool {
	_, ok := o.running[r]
	return ok
}

// checkLimits returns an error if admitting another client operation with the given write size would exceed the limits.
func (o *ops) checkLimits(bytes uint64) *wire.Error {
	overBytes := o.clients > 0 && o.bytes+bytes > o.set.ClientBytes
	if o.clients >= o.set.ClientOps || overBytes {
		return wire.Busy.Errorf("osd.%d has %s with %s in progress", int32(o.cfg.ID),
			units.CountText(int(o.clients), "operation"), units.CountText(int(o.bytes), "byte"))
	}
	return nil
}

// refuse rejects an operation with the error from checkLimits.
func (o *ops) refuse(r core.Request, err *wire.Error) {
	o.refused++
	o.fail(r, err)
}

// end removes and returns a request that a PG has replied to. It returns the zero value if the request is not in
// progress.
func (o *ops) end(r core.Request) op {
	op, ok := o.running[r]
	if !ok {
		return op
	}
	delete(o.running, r)
	if op.servesClient() {
		o.sched.End(op.since, o.now.Mono)
	}
	if op.client {
		o.clients--
		o.bytes -= op.bytes
		o.done++
		o.served.ended(o.now.Mono - op.since)
	}
	return op
}

// replied removes a successfully completed request and adds its bytes to the statistics.
func (o *ops) replied(answer core.Reply) {
	op, before := o.end(answer.To), o.served.read
	o.served.answered(op, answer)
	if op.class == wire.Bulk {
		o.sched.Background(o.now.Mono, len(answer.Bulk))
	} else if op.servesClient() {
		o.sched.Sent(o.now.Mono, max(len(answer.Bulk), int(o.served.read-before)))
	}
	o.top.record(&op, o.served.read-before)
}

// endAll aborts all requests in progress. Clients resend them, and the next primary determines whether each write was
// executed.
func (o *ops) endAll() {
	var all []core.Request
	for r := range o.running {
		all = append(all, r)
	}
	slices.Sort(all)
	for _, r := range all {
		if o.running[r].client {
			o.fail(r, wire.Interrupted.Errorf("osd.%d is stopping", int32(o.cfg.ID)))
		} else {
			o.drop(r)
		}
		o.end(r)
	}
}

// isSlow reports whether op is a client operation that is taking too long.
func (o *ops) isSlow(op *op) bool { return op.client && o.now.Mono-op.since > o.set.SlowOp }

// countSlow returns the number of slow client operations.
func (o *ops) countSlow() uint32 {
	var n uint32
	for _, op := range o.running {
		if o.isSlow(&op) {
			n++
		}
	}
	return n
}

// update runs once a second to record whether clients are active and to log slow operations. It calls onBusy when the
// busy state changes.
func (o *ops) update(onBusy func()) {
	if !o.now.After(o.look) {
		return
	}
	busy := o.done != o.seen || o.clients > 0
	o.look, o.seen = o.nextDue(time.Second), o.done
	if busy != o.busy {
		o.busy = busy
		onBusy()
	}
	slow := o.countSlow()
	if slow > 0 && slow != o.slow {
		oldest := o.slowest(1)[0]
		o.log(core.Warn, "slow operations", "count", slow, "longer", o.set.SlowOp, "oldest", oldest.Type.String()+" "+oldest.Object, "waits", oldest.Waits)
	}
	o.slow = slow
}
