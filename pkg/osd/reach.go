package osd

import (
	"errors"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An OSD does not notice if a firewall blocks its own ports, because its outgoing connections work. So after it was marked down, it asks peers to
// connect to its ports before it boots again (protocol 15.8).

// mustReach lists the classes whose ports a peer must reach before this OSD boots again.
var mustReach = []wire.Class{wire.Control, wire.Data}

const maxReaches = 32 // limit for the OSDs whose ports this one tries at the same time

// askReach asks a peer to try this OSD's ports, if that is due. It is called until the peer has reached all of them.
func (c *Core) askReach(p *peer) {
	if !c.listens() || p.reaches || p.asked || !p.answered || !c.now.After(p.askAgain) {
		return
	}
	to, ok := c.dest(p.id)
	if !ok {
		return
	}
	to.GID = p.gid
	p.asked, p.askAgain = true, c.now.Mono+2*c.set.HeartbeatInterval
	ask := core.Send{To: to, Class: wire.Control, Type: wire.TypeReach, Body: &wire.Reach{Addrs: c.cfg.Addrs}, Reserved: true}
	c.call(ask, 2*c.set.HeartbeatGrace, func(a core.Answered) {
		p.asked = false
		switch b := a.Body.(type) {
		case *wire.Reached:
			p.reaches = true
			for _, class := range mustReach {
				p.reaches = p.reaches && b.Classes.Has(class)
			}
		default:
			p.reaches = errors.Is(a.Err, wire.UnknownType) // an older release does not know the request: assume that it works
		}
		c.boot()
	})
}

// reach tries the ports of an OSD that asked for it, and answers with the classes that worked.
func (c *Core) reach(m core.Received, b *wire.Reach) {
	id, ok := osdOf(m.From.Entity)
	switch {
	case m.Request == 0:
		return
	case !ok || c.phase != up:
		c.fail(m.Request, wire.NoHandler.Errorf("%v tries ports only for OSDs, and only while it is up itself", c.cfg.ID))
		return
	case c.cur.Map().IsUp(id): // connections lead to the run that is up, not to the sender
		c.fail(m.Request, wire.Busy.Errorf("%v is up in osdmap %d", id, c.epoch()))
		return
	case c.reaching >= maxReaches:
		c.fail(m.Request, wire.Busy.Errorf("the ports of %d other OSDs are being tried", c.reaching))
		return
	}
	c.reaching++
	left, reached := len(mustReach), wire.Classes(0)
	for _, class := range mustReach {
		c.callPort(core.Dest{Peer: m.From, Addrs: b.Addrs}, class, func(err error) {
			if left--; err == nil {
				reached = reached.With(class)
			}
			if left == 0 {
				c.reaching--
				c.emit(core.Reply{To: m.Request, Epoch: c.epoch(), Body: &wire.Reached{Classes: reached}})
			}
		})
	}
}

// callPort sends an OSD a ping by a class, padded to a full packet, and calls then with the result.
func (c *Core) callPort(to core.Dest, class wire.Class, then func(error)) {
	ping := &wire.Ping{Sent: uint64(c.now.Mono / time.Microsecond)}
	c.call(core.Send{To: to, Class: class, Type: wire.TypePing, Body: ping, Reserved: true, Full: true}, c.set.HeartbeatGrace,
		func(a core.Answered) { then(a.Err) })
}

// wellReached reports whether data gets through in both directions between this OSD and a peer.
func (p *peer) wellReached() bool { return p.reaches && p.paths[wire.Data].since == 0 }

// names returns the first three OSDs of a list as text.
func names(list []osdmap.OSDID) string {
	text := ""
	for i, id := range list {
		switch {
		case i == 3:
			return text + " …"
		case i > 0:
			text += ", "
		}
		text += id.String()
	}
	return text
}
