package osd

import (
	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// handlePGEffects forwards most of a PG's effects, and collects the ones that the OSD batches across PGs.
func (c *Core) handlePGEffects(effects []core.Effect) {
	for _, effect := range effects {
		switch e := effect.(type) { // emit effect, not e: converting e back to an interface would allocate
		case core.Reply:
			c.ops.replied(e)
			c.emit(effect)
		case core.Fail:
			c.ops.end(e.To)
			c.emit(effect)
		case core.Drop:
			c.ops.end(e.To)
			c.emit(effect)
		case core.Exit:
			c.exit(e.Err)
		case pg.SendLease:
			if e.Lease.Ack || !c.commits.diskHangs() {
				c.beats.use(e.To.Peer)
				c.leases.add(e)
			}
		case pg.TestLink:
			if to, ok := c.dest(e.OSD); ok {
				c.beats.use(to.Peer)
			}
		case pg.WantUpThru:
			c.asks.wantUpThru(e.Epoch)
		case pg.WantTemp:
			c.asks.wantTemp(e)
		case pg.RequestReservation:
			c.reservations.ask(e)
		case pg.ReleaseReservation:
			c.reservations.free(reservationKind{Remote: e.Remote, Scrub: e.Scrub}, e.PG)
		case pg.Changed:
			c.beacons.hurry()
		case pg.Removed:
			c.gonePGs = append(c.gonePGs, e.PG)
		case core.Call:
			c.beats.noteSend(&e.Send)
			c.emit(effect)
		case core.Send:
			if e.Class == wire.Bulk {
				c.sched.Background(c.now.Mono, len(e.Bulk))
			}
			if id, ok := osdOf(e.To.Entity); ok && e.Type == wire.TypePGActivated {
				c.leases.noteTold(id)
			}
			c.beats.noteSend(&e)
			c.emit(effect)
		default:
			c.emit(effect)
		}
	}
}

// todo is an event to be delivered to a PG at the end of the current step.
type todo struct {
	pg osdmap.PGID
	ev any
}

// later passes an event to a PG at the end of this step.
func (c *Core) later(id osdmap.PGID, ev any) {
	c.todo = append(c.todo, todo{id, ev})
}

// finish completes a step by delivering the events in c.todo, resuming the data for which the store's queue has room,
// and sending the PGs' batched requests.
func (c *Core) finish() {
	c.deliverLater()
	c.disk.NoClients = !c.sched.HasClients()
	for w, ok := c.disk.Next(c.now.Mono); ok; w, ok = c.disk.Next(c.now.Mono) {
		c.resume(w)
		c.deliverLater()
	}
	c.leases.send()
	c.asks.send()
}

// resume passes a PG its data that has waited for the disk.
func (c *Core) resume(w sched.Waiter) {
	if s := c.pgs.get(w.PG); s != nil && c.phase != stopping {
		c.give(s, w)
	}
}

// deliverLater delivers the events in c.todo, and drops the PGs that are gone.
func (c *Core) deliverLater() {
	for len(c.todo) > 0 || len(c.gonePGs) > 0 {
		if len(c.gonePGs) > 0 {
			id := c.gonePGs[0]
			c.gonePGs = c.gonePGs[1:]
			c.removed(id)
			continue
		}
		t := c.todo[0]
		c.todo = c.todo[1:]
		if s := c.pgs.get(t.pg); s != nil && c.phase != stopping {
			c.give(s, t.ev)
		}
	}
}
