package osd

import (
	"fmt"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// maps has the osdmaps of the OSD. Each is received, stored, and then put into force:
//
//	received ──▶ tip ──store──▶ durable ──▶ cur ──▶ each PG, epoch by epoch
//
// The OSD does not act on an osdmap before it is durable here (protocol 3.1). Each PG processes every epoch, but may be a few epochs behind cur for a
// moment, see catchUp.
type maps struct {
	hist history          // up to tip
	tip  *placement.Table // newest received map

	coming []*placement.Table // maps after cur up to tip, which are not durable yet
	recent []*placement.Table // maps that some PG has not processed yet; the last one is cur

	mentioned osdmap.Epoch // newest epoch that any message mentioned
	fetch     fetching

	oldest   osdmap.Epoch // oldest epoch that some OSD may still need, according to the leader
	trimming bool         // the last transaction of trim is not durable yet
}

// take applies received changes to the newest osdmap, and stores them. It skips changes that are here already, and stops at a gap. The missing
// changes are fetched then.
func (c *Core) take(changes [][]byte, who core.Peer) {
	t := new(store.Txn)
	for _, b := range changes {
		change, err := c.cfg.Atlas.Change(b)
		if err != nil {
			c.log(core.Warn, "bad map", "peer", who.Entity, "err", err)
			break
		}
		if change.Epoch() <= c.maps.tip.Map().Epoch() {
			continue
		}
		if change.Epoch() > c.maps.tip.Map().Epoch()+1 {
			break
		}
		table, err := c.next(c.maps.tip, b)
		if err != nil {
			c.badChange(who, err)
			break
		}
		c.maps.tip = table
		c.maps.hist.add(b, table.Map())
		c.maps.coming = append(c.maps.coming, table)
		putBytes(t, changeKey(change.Epoch()), b)
		if len(t.Ops) >= 256 {
			break
		}
	}
	if len(t.Ops) > 0 {
		c.storeMaps(t)
	}
}

// next returns the table of the next epoch.
func (c *Core) next(t *placement.Table, change []byte) (*placement.Table, error) {
	m, err := c.cfg.Atlas.Apply(t.Map(), change)
	if err != nil {
		return nil, err
	}
	return c.cfg.Atlas.Next(t, m)
}

// badChange handles a change that cannot be applied to the newest osdmap here. If a monitor sent it, the monitors have another history of osdmaps
// than this OSD. Then the OSD ends, because it could damage data.
func (c *Core) badChange(who core.Peer, err error) {
	c.log(core.Error, "a change of the osdmap does not apply", "peer", who.Entity, "err", err)
	if who.Entity.Kind() == wire.Mon {
		c.exit(fmt.Errorf("osd.%d: the change from %v does not apply to osdmap %d: %w",
			int32(c.cfg.ID), who.Entity, c.maps.tip.Map().Epoch(), err))
	}
}

// storeMaps adds the superblock to a transaction with new osdmaps, and submits it. When it is durable, the osdmaps come into force.
func (c *Core) storeMaps(t *store.Txn) {
	c.super.Base, c.super.Newest = c.maps.hist.oldest(), c.maps.hist.newest()
	c.super.put(t)
	upTo := c.super.Newest
	c.submit(t, func() { c.enforce(upTo) })
}

// jump continues with a whole osdmap from a monitor, because the changes between the newest osdmap here and that one were deleted everywhere.
func (c *Core) jump(m *osdmap.Map, encoded []byte) {
	table, err := c.cfg.Atlas.Table(m)
	if err != nil {
		c.log(core.Error, "bad map", "err", err)
		return
	}
	if c.maps.tip.Map().Epoch() > 0 {
		c.log(core.Warn, "skips deleted osdmaps", "epoch", c.maps.tip.Map().Epoch(), "next", m.Epoch())
	}
	t := new(store.Txn)
	putBytes(t, wholeKey(m.Epoch()), encoded)
	forget(t, &c.maps.hist, c.maps.hist.newest()+1)
	c.maps.tip = table
	c.maps.hist = history{atlas: c.cfg.Atlas, base: m}
	c.maps.coming = append(c.maps.coming, table)
	c.storeMaps(t)
}

// forget removes the stored osdmaps of a history up to an epoch, as far as they fit into half a transaction.
func forget(t *store.Txn, h *history, upTo osdmap.Epoch) {
	if h.newest() == 0 {
		return
	}
	t.Remove(wholeKey(h.oldest()))
	for e := h.oldest() + 1; e <= h.newest() && e <= upTo && len(t.Ops) < store.MaxTxnOps/2; e++ {
		t.Remove(changeKey(e))
	}
}

// trimAt is the number of unneeded osdmaps that trim waits for before it deletes them, because each time it has to write a whole map.
const trimAt = 64

// trim deletes osdmaps that no OSD needs any more (protocol 3.4).
func (c *Core) trim() {
	h := &c.maps.hist
	to := min(c.maps.oldest, c.pgs.slowest(c.epoch()))
	if c.maps.trimming || to < h.oldest()+trimAt {
		return
	}
	to = min(to, h.oldest()+store.MaxTxnOps/4)
	short, err := h.trimmed(to)
	if err != nil {
		c.exit(fmt.Errorf("osd.%d: trim maps: %w", int32(c.cfg.ID), err))
		return
	}
	whole, err := short.base.Encode()
	if err != nil {
		c.exit(fmt.Errorf("osd.%d: trim maps: %w", int32(c.cfg.ID), err))
		return
	}
	t := new(store.Txn)
	forget(t, h, to)
	putBytes(t, wholeKey(to), whole)
	c.maps.hist = short
	c.super.Base, c.super.Newest = short.oldest(), short.newest()
	c.super.put(t)
	c.maps.trimming = true
	c.submit(t, func() { c.maps.trimming = false })
}
