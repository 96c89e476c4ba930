package osd

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An OSD cannot tell that a firewall is blocking its own ports, because its outgoing connections still work. So after
// being marked down, it asks peers to connect to its ports before it boots again (protocol 15.8).

// AddressLost is the event that tells an OSD that its machine no longer has one of its addresses. The OSD reports that
// to the monitors, and once it is marked down, it does not boot until the address is back.
type AddressLost struct {
	Addr string // an IP address; empty if the machine has all of the OSD's addresses again
}

// mustReach lists the classes whose ports a peer must reach before this OSD boots again.
var mustReach = []wire.Class{wire.Control, wire.Data}

const maxReaches = 32 // maximum number of OSDs whose ports are probed concurrently

// askReach asks a peer to probe this OSD's ports, if a probe is due. It is called until the peer has reached all of
// them.
func (h *heartbeats) askReach(p *peer) {
	if !h.listens() || p.reaches || p.asked || !p.answered || !h.now.After(p.askAgain) {
		return
	}
	to, ok := h.dest(p.id)
	if !ok {
		return
	}
	to.GID = p.gid
	p.asked, p.askAgain = true, h.now.Mono+2*h.probeInterval()
	ask := core.Send{To: to, Class: wire.Control, Type: wire.TypeReach, Body: &wire.Reach{Addrs: h.cfg.Addrs}, Reserved: true}
	h.call(ask, 2*h.set.HeartbeatGrace, func(a core.Answered) {
		p.asked = false
		switch b := a.Body.(type) {
		case *wire.Reached:
			p.reaches = true
			for _, class := range mustReach {
				p.reaches = p.reaches && b.Classes.Has(class)
			}
		default:
			p.reaches = false
		}
		h.onAnswer()
	})
}

// portTester probes other OSDs' ports at their request.
type portTester struct {
	*env
	reaching int // number of OSDs whose ports are being probed
}

// answer probes the requesting OSD's ports and replies with the classes that worked.
func (t *portTester) answer(m core.Received, b *wire.Reach) {
	id, ok := osdOf(m.From.Entity)
	switch {
	case m.Request == 0:
		return
	case !ok || t.phase != up:
		t.fail(m.Request, wire.NoHandler.Errorf("%v probes ports only for OSDs, and only while it is up itself", t.cfg.ID))
		return
	case t.cur.Map().IsUp(id): // a probe would go to the incarnation that is up in the osdmap, not to the requester
		t.fail(m.Request, wire.Busy.Errorf("%v is up in osdmap %d", id, t.epoch()))
		return
	case t.reaching >= maxReaches:
		t.fail(m.Request, wire.Busy.Errorf("the ports of %d other OSDs are being probed", t.reaching))
		return
	}
	t.reaching++
	left, reached := len(mustReach), wire.Classes(0)
	for _, class := range mustReach {
		t.callPort(core.Dest{Peer: m.From, Addrs: b.Addrs}, class, func(err error) {
			left--
			if err == nil {
				reached = reached.With(class)
			}
			if left == 0 {
				t.reaching--
				t.emit(core.Reply{To: m.Request, Epoch: t.epoch(), Body: &wire.Reached{Classes: reached}})
			}
		})
	}
}

// callPort pings an OSD on one class with a full-size packet, and passes the result to the callback.
func (t *portTester) callPort(to core.Dest, class wire.Class, then func(error)) {
	ping := &wire.Ping{Sent: uint64(t.now.Mono / time.Microsecond)}
	t.call(core.Send{To: to, Class: class, Type: wire.TypePing, Body: ping, Reserved: true, Full: true}, t.set.HeartbeatGrace,
		func(a core.Answered) { then(a.Err) })
}

// whyUnreached returns "" if this OSD can reach enough peers to boot again, and otherwise a description of the problem.
func (h *heartbeats) whyUnreached() string {
	var silent, unreached []osdmap.OSDID
	for _, p := range h.peers {
		switch {
		case !p.answered || h.now.Mono-p.heard > h.grace(p):
			silent = append(silent, p.id)
		case !p.wellReached():
			unreached = append(unreached, p.id)
		}
	}
	all := len(h.peers)
	tooFew := func(n int) bool { return uint64(n)*uint64(osdmap.Whole) < uint64(all)*uint64(h.set.MinHealthy) }
	switch heard := all - len(silent); {
	case tooFew(heard):
		return fmt.Sprintf("it gets ping replies from only %d of the %d OSDs that are up (not from %s)", heard, all, names(silent))
	case tooFew(heard - len(unreached)):
		return fmt.Sprintf("data gets through between it and only %d of %d OSDs that are up (not %s): check its firewall and the path MTU", heard-len(unreached), all, names(unreached))
	}
	return ""
}

// wellReached reports whether data gets through in both directions between this OSD and a peer.
func (p *peer) wellReached() bool { return p.reaches && p.paths[wire.Data].since == 0 }

// names formats a list of OSDs for a message, naming at most the first three.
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
