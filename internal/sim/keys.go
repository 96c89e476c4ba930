package sim

import (
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/pkg/wire"
)

// Identity holds a node's credentials. Simulated sessions accept unauthenticated peers, so it is up to the cores to
// reject them.
type Identity struct {
	Key wire.PublicKey

	// Mons lists the monitors that issue the node's tickets for OSDs. If it is empty, the node holds the cluster key
	// and issues itself a ticket that allows everything.
	Mons []core.Dest
}

// tickets manages a process's authentication ticket in the same way as package realtime does for real daemons and
// clients.
type tickets struct {
	who     *core.Who     // the ticket presented to OSDs; nil until one is obtained
	got     time.Duration // when the ticket was obtained
	mon     int           // index of the monitor to ask next
	waiting []func(error) // callbacks for the in-flight ticket request; nil if no request is in flight
}

// newTickets returns the initial ticket state for a newly started process.
func newTickets(n *Node) (t tickets) {
	if id := n.spec.Identity; id != nil && len(id.Mons) == 0 {
		t.who = whoOf(&wire.Claims{Entity: n.entity.String(), Key: id.Key, OSD: caps.Admin().String()})
	}
	return t
}

// signTicket encodes the claims without a signature. It is the simulator's substitute for signing a ticket with the
// cluster key.
func signTicket(c *wire.Claims) []byte { return wire.AppendBody(nil, c) }

// whoOf returns the identity that a ticket authenticates.
func whoOf(c *wire.Claims) *core.Who {
	permits, err := caps.Parse(caps.OSD, c.OSD)
	if err != nil {
		panic("sim: a ticket has " + err.Error())
	}
	return &core.Who{Who: wire.Who{Key: c.Key, Claims: *c}, OSD: permits}
}

// shownTo returns the identity that the process presents to a peer. Clients need no ticket for monitors, because the
// monitors know every client's key. An OSD that is locked out presents a key that they do not know.
func (proc *process) shownTo(peer *Node) *core.Who {
	id := proc.n.spec.Identity
	if id != nil && (len(id.Mons) > 0 || proc.n.isLockedOut) && peer.entity.Kind() == wire.Mon {
		return &core.Who{Who: wire.Who{Key: id.Key}}
	}
	return proc.tickets.who
}

// awaitTicket reports whether the link needs a ticket before it can connect. If so, the link redials once the ticket
// arrives.
func (l *link) awaitTicket() bool {
	proc := l.from
	id, t := proc.n.spec.Identity, &proc.tickets
	if id == nil || t.who != nil || l.to.Entity.Kind() != wire.OSD {
		return false
	}
	t.waiting = append(t.waiting, func(err error) {
		var refused *wire.Error
		switch {
		case l.closed:
		case err == nil:
			l.dial()
		case errors.As(err, &refused):
			l.endWaiting(refused)
			l.dialFailed(false)
		default:
			l.dialFailed(false)
		}
	})
	if len(t.waiting) == 1 {
		proc.askForTicket(len(id.Mons))
	}
	return true
}

// endWaiting fails the calls that are waiting for the link to connect.
func (l *link) endWaiting(err error) {
	waiting := l.waiting
	l.waiting = nil
	for _, m := range waiting {
		if m.call != nil {
			m.call.end(core.Answered{Err: err})
		}
	}
}

// askForTicket tries the monitors in turn until one grants or denies a ticket. The most argument is the maximum number
// of monitors to try.
func (proc *process) askForTicket(most int) {
	w, t, mons := proc.n.w, &proc.tickets, proc.n.spec.Identity.Mons
	if most == 0 {
		proc.endTicketRequest(core.ErrDown)
		return
	}
	l := proc.linkTo(mons[t.mon%len(mons)].Peer, wire.Control)
	c := &call{id: 1<<63 | w.nextID(), typ: wire.TypeTicket, link: l, began: w.now}
	c.then = func(a core.Answered) {
		reply, ok := a.Body.(*wire.TicketReply)
		if ok {
			claims := new(wire.Claims)
			if err := wire.ParseBody(reply.Ticket, claims, true); err != nil {
				panic("sim: a monitor made a ticket with " + err.Error())
			}
			t.who, t.got = whoOf(claims), w.now
			proc.endTicketRequest(nil)
			return
		}
		if refused := (*wire.Error)(nil); errors.As(a.Err, &refused) && refused.Code.Outcome() == wire.Definite {
			proc.endTicketRequest(refused)
			return
		}
		t.mon++
		proc.askForTicket(most - 1)
	}
	l.send(&message{kind: requested, typ: c.typ, body: &wire.TicketAsk{}, id: c.id, call: c})
	if !c.ended {
		w.queue.timeout(w.now+time.Second, c)
	}
}

func (proc *process) endTicketRequest(err error) {
	waiting := proc.tickets.waiting
	proc.tickets.waiting = nil
	for _, then := range waiting {
		then(err)
	}
}

// renewTicket discards a ticket that an OSD rejected, and closes the session on which it was presented, so that the
// next connection attempt fetches a new ticket.
func (proc *process) renewTicket(c *call) {
	t := &proc.tickets
	if id := proc.n.spec.Identity; id == nil || len(id.Mons) == 0 || c.session == nil {
		return
	}
	if t.got <= c.began {
		t.who = nil
	}
	if c.link.session == c.session {
		c.session.close(dialler, false)
	}
}
