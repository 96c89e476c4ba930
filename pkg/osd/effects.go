package osd

import (
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
)

// handlePGEffects handles the effects of a PG. It passes most of them on, and collects those that the OSD combines for all PGs.
func (c *Core) handlePGEffects(effects []core.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case core.Reply:
			c.ops.served.answered(c.ended(e.To), e)
			c.emit(e)
		case core.Fail:
			c.ended(e.To)
			c.emit(e)
		case core.Drop:
			c.ended(e.To)
			c.emit(e)
		case core.Exit:
			c.exit(e.Err)
		case pg.SendLease:
			if e.Lease.Ack || !c.diskHangs() {
				c.leases.add(e)
			}
		case pg.WantUpThru:
			c.upThru.want = max(c.upThru.want, e.Epoch)
		case pg.WantTemp:
			c.temps.add(e)
		case pg.RequestReservation:
			c.reservations(e.Remote, e.Scrub).ask(c, e.PG)
		case pg.ReleaseReservation:
			c.reservations(e.Remote, e.Scrub).free(c, e.PG)
		case pg.Changed:
			c.beacons.hurry(c.now.Mono)
		case pg.Removed:
			c.gonePGs = append(c.gonePGs, e.PG)
		case core.Call:
			c.beats.usePath(&e.Send)
			c.emit(e)
		case core.Send:
			c.beats.usePath(&e)
			c.emit(e)
		default:
			c.emit(e)
		}
	}
}

// diskHangs reports whether the disk has hung for so long that the peers will report this OSD soon. Then this OSD requests no more leases, until the
// disk works again. So its last lease ends at about the time at which the osdmap has it down, and the next primary hardly has to wait (protocol 6.5).
func (c *Core) diskHangs() bool {
	since := max(c.commits.last, c.commits.proved-proofAfter) // an idle store has nothing to write for a longer time
	return c.commits.asked && c.now.Mono-since > c.set.HeartbeatGrace*3/4
}

// todo is an event that a PG gets at the end of the current step.
type todo struct {
	pg osdmap.PGID
	ev any
}

// finish ends a step. It passes the events in c.todo to the PGs, and sends the combined requests of all PGs.
func (c *Core) finish() {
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
	c.sendLeases()
	c.askUpThru()
	c.askTemps()
}
