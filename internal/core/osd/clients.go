package osd

import (
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// fromClient passes a client operation to its PG, unless it reads a shard. It rejects operations that the local osdmap
// maps to another OSD, and operations that exceed the limits.
func (c *Core) fromClient(m core.Received, id osdmap.PGID, on *wire.Target, bytes uint64) {
	if !c.admitClient(&m, id, on) {
		return
	}
	if err := c.ops.checkLimits(bytes); err != nil {
		c.ops.refuse(m.Request, err)
		return
	}
	c.gate.countUse(&m, id.Pool)
	shard := isShardRead(m.Body)
	c.ops.begin(m.Request, op{
		since: c.now.Mono, pg: id, from: m.From, typ: m.Type, on: on, bytes: bytes, client: true, shard: shard,
		class: wire.Data,
	})
	if shard {
		c.readShard(m.Request, m.Body.(*wire.Read), len(m.Bulk))
		return
	}
	c.give(c.pgs.get(id), m)
}

// admitClient reports whether a client's request is permitted and was sent to the right OSD. If not, it rejects the
// request.
func (c *Core) admitClient(m *core.Received, id osdmap.PGID, on *wire.Target) bool {
	if m.Request == 0 {
		return false // a one-way message cannot be answered, so ignore the operation
	}
	what := c.gate.beyondCaps(m)
	if what != "" && setInsteadOfComparing(m.Body) {
		what = c.gate.beyondCaps(m)
	}
	if what != "" {
		c.gate.noAccess(m, what)
		return false
	}
	err := c.checkTarget(id, on, m)
	if err != nil {
		c.fail(m.Request, err)
	}
	return err == nil
}

// checkTarget returns an error if an operation was sent to the wrong PG or OSD.
func (c *Core) checkTarget(id osdmap.PGID, on *wire.Target, request *core.Received) *wire.Error {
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
			code := wire.Denied
			if request.Epoch < pool.LastChange { // the PG may have split since the sender's epoch
				code = wire.WrongPrimary
			}
			return code.Errorf("object %q belongs to pg %v, not %v", on.Object, at, id)
		}
	}
	at, _ := c.cur.PG(id)
	mayServe := at.ActingPrimary == c.cfg.ID || isShardRead(request.Body)
	if c.phase != up || !mayServe || c.pgs.get(id) == nil {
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

// passBusy tells every PG whether this OSD is serving client I/O. Even PGs without clients need this, because it
// postpones their light scrubs and slows a fixed pace (see pg.Settings.Busy). Idle PGs are updated directly instead of
// through an event.
func (c *Core) passBusy() {
	for _, s := range slices.Clone(c.pgs.order) {
		idle := s.epoch == c.epoch() && s.pg.SetBusy(c.now, c.ops.busy)
		if !idle && c.phase != stopping {
			c.give(s, c.pgSettings())
		}
	}
}
