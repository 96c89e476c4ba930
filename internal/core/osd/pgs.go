package osd

import (
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func (c *Core) addPG(id osdmap.PGID, at osdmap.Epoch) *localPG {
	s := &localPG{id: id, pg: pg.New(c.pgConfig(id)), epoch: at}
	c.pgs.add(s)
	c.divideLogBudget()
	return s
}

// divideLogBudget must be called whenever the number of PGs changes.
func (c *Core) divideLogBudget() { c.logs = pg.LogBudget{Bytes: c.cfg.LogBytes, PGs: len(c.pgs.order)} }

func (c *Core) pgConfig(id osdmap.PGID) pg.Config {
	return pg.Config{
		PG: id, OSD: c.cfg.ID, GID: c.gid, Store: c.super.Store, Seed: c.cfg.Seed, Space: c.space, Rare: c.cfg.Rare,
		Shards: c.shards, Attrs: &c.attrs, Buffer: c.cfg.Buffer, UncleanStops: c.stats.UncleanStops, ARM64: c.cfg.ARM64,
		Watches: &c.watches, Txns: &c.txnPool, Trim: &c.trim, Parts: &c.parts, Links: &c.links, Gaps: &c.gaps.record,
		Sched: c.sched, Disk: &c.disk, Unlogged: &c.unlogged, Logs: &c.logs, Copied: &c.beacons.copied,
		Scale: &c.scale, Settings: c.pgSettings(),
	}
}

// give passes an event to a PG. It first feeds the PG every epoch that the PG has not processed yet, so that the event
// is never handled with an older osdmap than the OSD's.
func (c *Core) give(s *localPG, ev any) {
	c.catchUp(s)
	c.feed(s, ev)
}

// feed passes an event to a PG and handles the effects.
func (c *Core) feed(s *localPG, ev any) {
	c.pgs.given++
	s.given = c.pgs.given
	c.handlePGEffects(s.pg.Step(c.now, ev))
}

// catchUp passes a PG all epochs up to the current one, one by one (protocol 3.1, hazard 30).
func (c *Core) catchUp(s *localPG) { c.catchUpTo(s, c.epoch()) }

// catchUpTo is like catchUp, but stops after the given epoch.
func (c *Core) catchUpTo(s *localPG, last osdmap.Epoch) {
	if s.epoch >= last {
		return
	}
	for _, t := range c.maps.since(s.epoch + 1) {
		if t.Map().Epoch() > last {
			return
		}
		s.epoch = t.Map().Epoch()
		c.feed(s, pg.NewMap{View: view(t, s.id)})
	}
}

// view returns the mapping of a PG in an osdmap.
func view(t *placement.Table, id osdmap.PGID) pg.View {
	m, _ := t.PG(id)
	return pg.View{Map: t.Map(), Mapping: m}
}

// slice is the batch size for per-PG work: the number of PGs to process before yielding to other events.
const slice = 128

// catchUpSome brings one batch of lagging PGs up to the current epoch, and defers the remaining PGs to a later step.
func (c *Core) catchUpSome() {
	n := 0
	for _, s := range c.pgs.order {
		if s.epoch >= c.epoch() {
			continue
		}
		if n++; n > slice {
			c.goOnLater(c.catchUpSome)
			return
		}
		c.catchUp(s)
	}
	c.maps.dropProcessed()
	c.beats.gatherPeers()
	c.maps.trim(c.pgs.slowest(c.epoch()))
}

// catchUpAll brings all PGs up to the current epoch. It is used when the OSD is marked down, because no PG may remain
// in an old interval after that.
func (c *Core) catchUpAll() {
	for _, s := range c.pgs.order {
		c.catchUp(s)
	}
}

// tickSome ticks the PGs that are due, starting at index from. It yields to other events after each batch of PGs (see
// the slice constant).
func (c *Core) tickSome(from int) {
	if !c.ticking {
		c.ticking, c.rest.pgsDue = true, never
	}
	to := min(from+slice, len(c.pgs.order))
	for _, s := range c.pgs.order[min(from, to):to] {
		if s.epoch < c.epoch() || c.now.After(s.pg.Due()) {
			c.give(s, pg.Tick{})
		}
		c.rest.pgsDue = min(c.rest.pgsDue, s.pg.Due())
	}
	if to < len(c.pgs.order) {
		c.goOnLater(func() { c.tickSome(to) })
		return
	}
	c.ticking = false
}
