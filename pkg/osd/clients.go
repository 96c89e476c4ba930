package osd

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// op is a request that a PG has not answered yet.
type op struct {
	since  time.Duration // when it was passed to the PG
	pg     osdmap.PGID
	from   core.Peer
	typ    wire.Type
	on     *wire.Target // the object; nil: the request is not about one
	bytes  uint64       // bytes that it writes
	client bool         // a client sent it; otherwise an OSD or an operator
}

// ops has the requests in progress. Only those of clients are limited. The requests of another OSD are bounded by its own limit for clients (protocol
// 16.4).
type ops struct {
	running map[core.Request]op
	clients uint64 // operations of clients in running
	bytes   uint64 // bytes that these operations write
	done    uint64 // operations of clients that ended, since the start
	refused uint64 // operations of clients that were refused, because too many were in progress
	served  served

	// Updated once a second by updateBusy.
	look time.Duration // when the next update is due
	seen uint64        // value of done at the last update
	busy bool          // clients had operations in progress since the update before
	slow uint32        // number of operations that take too long
}

func (o *ops) begin(r core.Request, op op) {
	o.running[r] = op
	if op.client {
		o.clients++
		o.bytes += op.bytes
	}
}

func (o *ops) has(r core.Request) bool {
	_, ok := o.running[r]
	return ok
}

// ended removes a request that a PG has answered, and returns it. If the request is not in progress, the result is empty.
func (c *Core) ended(r core.Request) op {
	op, ok := c.ops.running[r]
	if !ok {
		return op
	}
	delete(c.ops.running, r)
	if op.client {
		c.ops.clients--
		c.ops.bytes -= op.bytes
		c.ops.done++
		c.ops.served.ended(c.now.Mono - op.since)
	}
	return op
}

// isSlow reports whether an operation of a client takes too long.
func (c *Core) isSlow(op *op) bool { return op.client && c.now.Mono-op.since > c.set.SlowOp }

// slowOps returns the number of clients' operations that take too long.
func (c *Core) slowOps() uint32 {
	var n uint32
	for _, op := range c.ops.running {
		if c.isSlow(&op) {
			n++
		}
	}
	return n
}

// fromClient passes a client's operation to its PG. It refuses an operation that belongs to another OSD according to the osdmap here, and one that
// exceeds the limits.
func (c *Core) fromClient(m core.Received, id osdmap.PGID, on *wire.Target, bytes uint64) {
	if m.Request == 0 {
		return // sent as a one-way message: no answer would end the operation
	}
	if what := c.beyondCaps(&m); what != "" {
		c.noAccess(&m, what)
		return
	}
	if err := c.checkTarget(id, on); err != nil {
		c.fail(m.Request, err)
		return
	}
	if c.ops.clients >= c.set.ClientOps || c.ops.clients > 0 && c.ops.bytes+bytes > c.set.ClientBytes {
		c.ops.refused++
		c.fail(m.Request, wire.Busy.Errorf("osd.%d has %d operations of %d bytes in progress", int32(c.cfg.ID), c.ops.clients, c.ops.bytes))
		return
	}
	c.countUse(&m, id.Pool)
	c.ops.begin(m.Request, op{since: c.now.Mono, pg: id, from: m.From, typ: m.Type, on: on, bytes: bytes, client: true})
	c.give(c.pgs.get(id), m)
}

// checkTarget returns an error if an operation was sent to the wrong PG or OSD.
func (c *Core) checkTarget(id osdmap.PGID, on *wire.Target) *wire.Error {
	m := c.cur.Map()
	pool, ok := m.Pool(id.Pool)
	if !ok {
		return wire.NoPool.Errorf("pool %d", id.Pool)
	}
	if !m.HasPG(id) {
		return wire.Denied.Errorf("pool %q has no pg %v", pool.Name, id)
	}
	if on != nil {
		o := placement.Object{Name: on.Object, Namespace: on.Namespace, Key: on.Key}
		if at := o.PG(&pool); at != id {
			return wire.Denied.Errorf("object %q belongs to pg %v, not %v", on.Object, at, id)
		}
	}
	at, _ := c.cur.PG(id)
	if c.phase != up || at.ActingPrimary != c.cfg.ID || c.pgs.get(id) == nil {
		return wire.WrongPrimary.Errorf("pg %v in epoch %d: its primary is %v", id, m.Epoch(), at.ActingPrimary)
	}
	return nil
}

// pgSettings returns the current settings for all PGs.
func (c *Core) pgSettings() pg.Settings {
	s := c.set.PG
	s.Busy = c.ops.busy
	return s
}

// updateBusy records once a second whether clients are sending operations, and logs slow ones. All PGs get that state, because the recovery of one PG
// slows down the clients of another (protocol 10.4).
func (c *Core) updateBusy() {
	o := &c.ops
	if !c.now.After(o.look) {
		return
	}
	busy := o.done != o.seen || o.clients > 0
	o.look, o.seen = c.nextDue(time.Second), o.done
	if busy != o.busy {
		o.busy = busy
		c.passBusy()
	}
	slow := c.slowOps()
	if slow > 0 && slow != o.slow {
		oldest := c.slowestOps(1)[0]
		c.log(core.Warn, "slow operations", "count", slow, "longer", c.set.SlowOp, "oldest", oldest.Type.String()+" "+oldest.Object, "waits", oldest.Waits)
	}
	o.slow = slow
}

// passBusy passes to all PGs whether clients are sending operations. Idle PGs need no event for that.
func (c *Core) passBusy() {
	for _, s := range slices.Clone(c.pgs.order) {
		idle := s.epoch == c.epoch() && s.pg.SetBusy(c.now, c.ops.busy)
		if !idle && c.phase != stopping {
			c.give(s, c.pgSettings())
		}
	}
}
