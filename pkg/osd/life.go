package osd

import (
	"cmp"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/placement"
)

// begin restores the osdmaps and PGs that were read from the store. Each PG continues from the last epoch that it had processed.
func (c *Core) begin(l *loaded) error {
	hist, err := historyOf(c.cfg.Atlas, &l.maps, &l.super)
	if err != nil {
		return err
	}
	c.maps.hist = hist
	from := hist.newest()
	for _, s := range l.pgs {
		if s.image.Err == nil {
			from = min(from, s.image.Info.Epoch)
		}
	}
	from = max(from, hist.oldest())
	if err := c.computeTables(from); err != nil {
		return err
	}
	c.gid = c.newGID()
	var damaged []osdmap.PGID
	for _, s := range l.pgs {
		switch _, known := c.cur.Map().Pool(s.image.PG.Pool); {
		case s.image.Err == nil:
			c.open(s.image)
		case known:
			c.log(core.Error, "damaged pg: it will be replaced from its other copies", "pg", s.image.PG, "epoch", c.epoch(), "err", s.image.Err)
			damaged = append(damaged, s.image.PG)
		default:
			c.log(core.Error, "damaged pg of a deleted pool: its data stay in the store", "pg", s.image.PG, "epoch", c.epoch(), "err", s.image.Err)
		}
	}
	c.create(damaged, c.cur, true)
	c.catchUpSome()
	return nil
}

// computeTables computes the placement tables of all stored osdmaps from an epoch on.
func (c *Core) computeTables(from osdmap.Epoch) error {
	var table *placement.Table
	var err error
	walk := c.maps.hist.each(from, func(m *osdmap.Map) bool {
		if table == nil {
			table, err = c.cfg.Atlas.Table(m)
		} else {
			table, err = c.cfg.Atlas.Next(table, m)
		}
		c.maps.recent = append(c.maps.recent, table)
		return err == nil
	})
	c.maps.tip, c.cur = table, table
	return cmp.Or(walk, err)
}

// open adds a PG that was read from the store.
func (c *Core) open(image *pg.Image) {
	at := image.Info.Epoch
	s := c.addPG(image.PG, at)
	base := pg.View{}
	for _, t := range c.maps.recent {
		if t.Map().Epoch() == at {
			base = view(t, image.PG)
		}
	}
	c.feed(s, pg.Open{Image: image, Base: base})
}

// enforce puts the received osdmaps up to an epoch into force, one by one. They must be durable.
func (c *Core) enforce(upTo osdmap.Epoch) {
	if c.phase == stopping {
		return // its PGs have stopped
	}
	for len(c.maps.coming) > 0 && c.maps.coming[0].Map().Epoch() <= upTo && c.phase != gone {
		t := c.maps.coming[0]
		c.maps.coming = c.maps.coming[1:]
		c.enter(t)
	}
	c.catchUpSome()
	c.admit()
	c.joinIfCurrent()
	c.fetchMaps()
}

// enter puts one osdmap into force.
func (c *Core) enter(t *placement.Table) {
	before := c.cur
	c.cur = t
	c.maps.recent = append(c.maps.recent, t)
	if c.phase != stopping {
		c.createPGs(before, t)
	}
	c.noteOwnState(t.Map())
	if had := before.Map().Epoch(); c.phase == up && had > 0 && t.Map().Epoch() > had+1 {
		// An interval may have ended in the missed epochs. The other members of a PG have those maps, so they may be in a newer interval than the PG
		// here, and grant it no lease. A new run of this OSD starts a new interval for all members.
		c.log(core.Warn, "missed osdmaps while it was up: joins again", "epoch", t.Map().Epoch(), "had", had)
		c.fall()
	}
}

// createPGs creates the PGs that a new osdmap maps to this OSD, and that are not here yet (protocol 11.1). before is the osdmap of the epoch before.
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

// create creates PGs. Each gets its mappings in all osdmaps since its pool was created, as far as the maps are still stored. From these it computes
// the past intervals in which clients may have written to it. damaged is set if the store has the PGs, but their records are unreadable.
func (c *Core) create(ids []osdmap.PGID, t *placement.Table, damaged bool) {
	if len(ids) == 0 {
		return
	}
	views, err := c.views(ids, t)
	if err != nil {
		c.exit(err)
		return
	}
	for i, id := range ids {
		s := c.addPG(id, t.Map().Epoch())
		c.log(core.Debug, "pg created", "pg", id, "epoch", t.Map().Epoch())
		c.feed(s, pg.Create{Views: views[i], Damaged: damaged})
	}
}

// views returns the mappings of many PGs in all osdmaps up to that of a table. It computes each osdmap once for all PGs.
func (c *Core) views(ids []osdmap.PGID, t *placement.Table) ([][]pg.View, error) {
	views := make([][]pg.View, len(ids))
	since := make([]osdmap.Epoch, len(ids))
	from, to := t.Map().Epoch(), t.Map().Epoch()
	for i, id := range ids {
		pool, _ := t.Map().Pool(id.Pool)
		since[i] = max(pool.Created, c.maps.hist.oldest())
		from = min(from, since[i])
	}
	var failed error
	var s placement.Scratch
	walk := c.maps.hist.each
	if from == to { // the usual case: the pool is new
		walk = func(osdmap.Epoch, func(*osdmap.Map) bool) error { return nil }
	}
	err := walk(from, func(m *osdmap.Map) bool {
		if m.Epoch() >= to {
			return false
		}
		mp, err := c.cfg.Atlas.Mapper(m)
		if err != nil {
			failed = err
			return false
		}
		for i, id := range ids {
			if m.Epoch() < since[i] {
				continue
			}
			v := pg.View{Map: m}
			if pool, ok := m.Pool(id.Pool); ok {
				v.Mapping = mp.Map(&s, &pool, id)
			}
			views[i] = append(views[i], v)
		}
		return true
	})
	for i, id := range ids {
		views[i] = append(views[i], view(t, id))
	}
	return views, cmp.Or(err, failed)
}

// removed drops a PG whose data were deleted. If the osdmap maps it to this OSD again, it is created again.
func (c *Core) removed(id osdmap.PGID) {
	c.log(core.Info, "pg removed", "pg", id, "epoch", c.epoch())
	c.pgs.remove(id)
	delete(c.beacons.sent, id)
	c.local.free(c, id)
	c.remote.free(c, id)
	c.scrubs.local.free(c, id)
	c.scrubs.remote.free(c, id)
	if m, ok := c.cur.PG(id); ok && has(m, c.cfg.ID) && c.phase != stopping {
		c.create([]osdmap.PGID{id}, c.cur, false)
	}
}
