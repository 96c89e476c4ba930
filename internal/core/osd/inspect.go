package osd

import (
	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
)

// Read-only access to the OSD's state, for tests and the simulator's checkers.

// Epoch returns the epoch of the current osdmap.
func (c *Core) Epoch() osdmap.Epoch { return c.epoch() }

// Map returns the current osdmap, or nil.
func (c *Core) Map() *osdmap.Map {
	if c.cur == nil {
		return nil
	}
	return c.cur.Map()
}

// PG returns a PG's state machine, or nil if the PG is not on this OSD.
func (c *Core) PG(id osdmap.PGID) *pg.PG {
	if s := c.pgs.get(id); s != nil {
		return s.pg
	}
	return nil
}

// PGState returns a PG's state as text, or false if the PG is not on this OSD.
func (c *Core) PGState(id osdmap.PGID) (string, bool) {
	if p := c.PG(id); p != nil {
		return p.State(), true
	}
	return "", false
}

// Serves reports whether a local PG would serve a client read at the given time.
func (c *Core) Serves(id osdmap.PGID, now core.Time) bool {
	p := c.PG(id)
	return p != nil && c.phase == up && p.Serves(now)
}

// Each calls yield for each local PG, in order.
func (c *Core) Each(yield func(osdmap.PGID, *pg.PG)) {
	for _, s := range c.pgs.order {
		yield(s.id, s.pg)
	}
}

// Given returns the number of events that the local PGs have handled. A PG only changes when it handles an event.
func (c *Core) Given() uint64 { return c.pgs.given }

// EachSince calls yield, in order, for each PG that has handled an event since an earlier call to Given. Pass the
// result of that call as the first argument.
func (c *Core) EachSince(given uint64, yield func(osdmap.PGID, *pg.PG)) {
	for _, s := range c.pgs.order {
		if s.given > given {
			yield(s.id, s.pg)
		}
	}
}

// Dropped returns the number of PGs that this OSD has removed since it started.
func (c *Core) Dropped() uint64 { return c.pgs.dropped }

// EachLed calls yield for each PG whose primary is this OSD, in order.
func (c *Core) EachLed(yield func(osdmap.PGID, *pg.PG)) {
	for _, s := range c.pgs.order {
		if s.pg.IsPrimary() {
			yield(s.id, s.pg)
		}
	}
}

// IsUp reports whether the OSD is up, according to its osdmap.
func (c *Core) IsUp() bool { return c.phase == up }
