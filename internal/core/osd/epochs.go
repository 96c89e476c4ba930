package osd

import (
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// enforce activates the received osdmaps one at a time, up to the given epoch. The maps must already be durable.
func (c *Core) enforce(upTo osdmap.Epoch) {
	if c.phase == stopping {
		return // the PGs have already stopped
	}
	for before := c.cur; c.phase != gone && c.maps.advance(upTo); before = c.cur {
		c.enter(before, c.cur)
	}
	c.catchUpSome()
	c.waiting.release(c.deliverHeld)
	c.life.joinIfCurrent()
	c.fetch.askIfBehind()
}

// enter updates the PGs and the OSD's own state for the osdmap in t, which has just become the current one.
func (c *Core) enter(before, t *placement.Table) {
	c.scale.IsLarge = core.IsLarge(t.Map())
	if c.phase != stopping {
		c.reshape(t)
		c.createPGs(before, t)
	}
	switch c.life.noteOwnState(t.Map()) {
	case markedUp:
		c.beats.rise()
		c.beacons.rise()
	case markedDown:
		c.fall()
	}
	if had := before.Map().Epoch(); c.phase == up && had > 0 && t.Map().Epoch() > had+1 {
		// This OSD skipped some epochs, and a PG's interval may have ended in one of them. The PG's other members have
		// seen those maps and may already be in a newer interval, in which case they would never grant the local
		// replica a lease. Rejoining as a new incarnation starts a new interval for all members.
		c.cfg.Rare.Sometimes("osd skips maps while it is up")
		c.log(core.Warn, "missed osdmaps while up; rejoining", "epoch", t.Map().Epoch(), "had", had)
		c.fall()
	}
}

// fall handles the case where the OSD is marked down while it is running. First, each PG processes the new epochs and
// so enters an interval in which this OSD is not a member. Then the PGs are given the next incarnation's gid, and the
// OSD's other components discard the old incarnation's state.
func (c *Core) fall() {
	c.catchUpAll()
	c.waiting.dropAll()
	c.life.fall()
	for _, s := range c.pgs.order {
		c.feed(s, pg.NewGID{GID: c.gid})
	}
	c.fetch.fall()
	c.beats.fall()
	c.beacons.fall()
	c.asks.fall()
}

// createPGs creates the PGs that a new osdmap maps to this OSD and that do not exist here yet (protocol 11.1). before
// is the previous osdmap.
func (c *Core) createPGs(before, t *placement.Table) {
	var fresh []osdmap.PGID
	for pool := range t.Map().Pools() {
		list := t.Pool(pool.ID)
		if old := before.Pool(pool.ID); len(old) == len(list) && len(list) > 0 && &old[0] == &list[0] {
			continue // the pool's mappings are unchanged
		}
		for seed, m := range list {
			id := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			if has(m, c.cfg.ID) && c.pgs.get(id) == nil {
				fresh = append(fresh, id)
			}
		}
	}
	c.create(fresh, t, false)
}

// has reports whether an OSD is in the up or acting set of a mapping.
func has(m placement.Mapping, id osdmap.OSDID) bool {
	return slices.Contains(m.Up, id) || slices.Contains(m.Acting, id)
}

// create instantiates the given PGs. Each one receives its mapping in every stored osdmap since its pool was created,
// from which it computes the past intervals that may have accepted writes. damaged is set if the PGs are in the store
// but their records are corrupt.
func (c *Core) create(ids []osdmap.PGID, t *placement.Table, damaged bool) {
	if len(ids) == 0 {
		return
	}
	pgs := make([]*localPG, len(ids))
	for i, id := range ids {
		pgs[i] = c.addPG(id, t.Map().Epoch())
	}
	if err := c.maps.replay(pgs, t); err != nil {
		c.exit(err)
		return
	}
	for _, s := range pgs {
		c.log(core.Debug, "pg created", "pg", s.id, "epoch", t.Map().Epoch())
		c.feed(s, pg.Create{Views: []pg.View{view(t, s.id)}, Damaged: damaged})
	}
}

// removed drops a PG whose data has been deleted, and recreates it if the osdmap maps it to this OSD again.
func (c *Core) removed(id osdmap.PGID) {
	c.log(core.Info, "pg removed", "pg", id, "epoch", c.epoch())
	c.pgs.remove(id)
	c.divideLogBudget()
	c.beacons.forget(id)
	c.reservations.freeAll(id)
	if m, ok := c.cur.PG(id); ok && has(m, c.cfg.ID) && c.phase != stopping {
		c.create([]osdmap.PGID{id}, c.cur, false)
	}
}
