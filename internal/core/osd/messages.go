package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// received handles a message. Osdmap messages, commands and port probe requests are handled immediately. All others
// wait until the local osdmap is as new as the sender's.
func (c *Core) received(m core.Received) {
	if m.Trace != nil {
		m.Trace.Inbox = c.now.Mono - m.Trace.Arrived
	}
	if m.Type.OneWay() && m.Request != 0 { // reject a one-way message sent as a request, which would never get a reply
		c.drop(m.Request)
		m.Request = 0
	}
	if c.cur == nil || c.phase == stopping {
		c.fail(m.Request, wire.Closing.Errorf("osd.%d is %v", int32(c.cfg.ID), c.phase))
		return
	}
	// a hint needs no authentication, because it only triggers a query to the monitors
	if hint, ok := m.Body.(*wire.MapHint); ok {
		c.fetch.hinted(hint)
		return
	}
	if !c.gate.admit(&m) {
		return
	}
	c.gate.noteSender(&m)
	switch b := m.Body.(type) {
	case *wire.Maps:
		c.fetch.pushed(m.From, b)
		return
	case *wire.GetMaps:
		c.server.answer(m.Request, b)
		c.fetch.noteEpochOf(m.From, m.Epoch)
		return
	case *wire.Command:
		c.commands.run(m, b)
		return
	case *wire.Reach:
		c.fetch.noteEpochOf(m.From, m.Epoch)
		c.ports.answer(m, b)
		return
	}
	c.fetch.noteEpochOf(m.From, m.Epoch)
	if m.Request == 0 && m.From.Entity.Kind() == wire.Client {
		return // it cannot be answered, and while it waited it would not count against the memory budget
	}
	if c.waiting.mustWait(&m) {
		c.waiting.hold(m)
		return
	}
	c.deliver(m)
}

// deliverHeld dispatches a message that was held until a newer osdmap arrived.
func (c *Core) deliverHeld(m core.Received) {
	if c.gate.admit(&m) { // its ticket may have been revoked in the meantime
		c.deliver(m)
	}
}

// deliver dispatches a message that need not wait for a newer osdmap.
func (c *Core) deliver(m core.Received) {
	c.server.inform(m.From, m.Epoch)
	if id, ok := osdOf(m.From.Entity); ok {
		c.fromOSD(id, m)
		return
	}
	switch b := m.Body.(type) {
	case *wire.Write:
		c.fromClient(m, osdmap.PGID(b.PG), &b.Target, uint64(len(m.Bulk)))
	case *wire.Read:
		c.fromClient(m, osdmap.PGID(b.PG), &b.Target, 0)
	case *wire.List:
		c.fromClient(m, osdmap.PGID(b.PG), nil, 0)
	case *wire.Watch, *wire.Notify, *wire.Watchers:
		c.fromWatcher(m, wire.WatchTarget(b))
	default:
		c.fail(m.Request, wire.NoHandler.Errorf("osd.%d does not handle messages of type %v", int32(c.cfg.ID), m.Type))
	}
}

// fromOSD handles a message from another OSD. It drops the message unless the osdmap shows the sender's incarnation as
// up (protocol 1.5).
func (c *Core) fromOSD(id osdmap.OSDID, m core.Received) {
	if !c.present(id, m.From.GID) {
		c.drop(m.Request)
		return
	}
	if b, ok := m.Body.(*wire.PGLeases); ok {
		if b.To != c.gid {
			return
		}
		c.space.SetPeer(id, m.From.GID, pg.StoreSpace{
			Used: b.Used, Size: b.Size, Coming: b.Coming, Spare: b.Spare, At: b.At,
		})
		c.sched.SetPeer(id, time.Duration(b.Turn)*time.Millisecond, c.now.Mono)
		for _, l := range b.Leases {
			if s := c.pgs.get(osdmap.PGID(l.PG)); s != nil {
				c.give(s, pg.LeaseReceived{From: m.From, Lease: l})
			}
		}
		return
	}
	of, ok := pg.PGOf(m.Body)
	switch m.Body.(type) {
	case *wire.Write, *wire.Read, *wire.List: // these are subject to client caps and limits
		c.fail(m.Request, wire.NoAccess.Errorf("%v may not use objects as a client does", m.From.Entity))
		return
	}
	if !ok {
		c.fail(m.Request, wire.NoHandler.Errorf("osd.%d does not handle messages of type %v", int32(c.cfg.ID), m.Type))
		return
	}
	if m.Class == wire.Bulk || m.Type == wire.TypePGScrub || m.Type == wire.TypePGScrubbed {
		c.sched.Background(c.now.Mono, len(m.Bulk))
	}
	c.toPG(of, m)
}

// toPG passes a message to its PG. If the PG is not on this OSD, pg.AnswerWithoutCopy replies so that the sender does
// not wait.
func (c *Core) toPG(id osdmap.PGID, m core.Received) {
	if m.Request != 0 {
		c.ops.begin(m.Request, op{
			since: c.now.Mono, pg: id, from: m.From, typ: m.Type, on: targetOf(m.Body),
			bytes: uint64(len(m.Bulk)), class: m.Class,
		})
	}
	if s := c.pgs.get(id); s != nil {
		c.give(s, m)
		return
	}
	c.handlePGEffects(pg.AnswerWithoutCopy(c.pgConfig(id), view(c.cur, id), m))
	if m.Request != 0 && c.ops.has(m.Request) {
		c.ops.end(m.Request)
		c.drop(m.Request)
	}
}

// beaconAnswered passes the contents of a beacon reply to the OSD components that use them.
func (c *Core) beaconAnswered(r *wire.BeaconReply) {
	c.mons.update(&r.Monmap)
	c.sched.Align(cmp.Or(r.Now, c.now.Wall), c.beacons.last, c.now.Mono)
	c.top.learn(r.ReportTo)
	c.gate.learnKeys(&r.Auth)
	c.fetch.noteLeader(r.Epoch)
	if c.fetch.outdated.since != 0 {
		return // the OSD's own maps and settings are what the monitors will be recovered from
	}
	c.beats.setGraces(r.Grace)
	if c.settings.apply(r) {
		c.toAll(c.pgSettings())
		c.reservations.grantAll()
		c.beats.near.setReporters(minReporters(&r.All))
	}
	c.settings.keep(r)
	c.maps.noteNeeded(r.Oldest)
	c.fetch.noteEpoch(r.Epoch, nil)
	c.maps.trim(c.pgs.slowest(c.epoch()))
}

// answered passes the result of a call to the callback that is waiting for it.
func (c *Core) answered(ev core.Answered) {
	if then := takeOut(c.answers, ev.Token); then != nil {
		then(ev)
	}
}

// durable handles the commit or failure of a transaction that belongs to the OSD itself rather than to a PG.
func (c *Core) durable(ev core.Durable) {
	if then := takeOut(c.durables, ev.Token); then != nil {
		then(ev.Err)
	}
}

func (c *Core) readDone(ev core.ReadDone) {
	if then := takeOut(c.reads, ev.Token); then != nil {
		then(ev.Result)
	}
}

// goOn resumes work that was deferred with goOnLater.
func (c *Core) goOn(ev core.Continue) {
	if then := takeOut(c.slices, ev.Token); then != nil && c.phase != stopping {
		then()
	}
}

// takeOut removes and returns the callback for a token, or nil if there is none.
func takeOut[F any](m map[core.Token]F, t core.Token) F {
	f := m[t]
	delete(m, t)
	return f
}

// toOwner passes an event to the PG that owns its token, unless the OSD is stopping. It returns false if the token
// belongs to the OSD itself.
func (c *Core) toOwner(t core.Token, ev any) bool {
	if t.PG == (osdmap.PGID{}) {
		return false
	}
	if s := c.pgs.get(t.PG); s != nil && c.phase != stopping {
		c.give(s, ev)
	}
	return true
}

// toAll passes an event to all PGs.
func (c *Core) toAll(ev any) {
	for _, s := range slices.Clone(c.pgs.order) {
		if c.phase != stopping {
			c.give(s, ev)
		}
	}
}
