package mon

import (
	"time"

	"zeph/pkg/wire"
)

// ticketPeriod is the unit of ticket time.
const ticketPeriod = 10 * time.Minute

// ticket serves a ticket request after a read barrier. The sender must have its entity's key or an unexpired login. A
// renewed login ticket keeps its expiry time but picks up the entity's current caps.
func (l *leader) ticket(a asker, ask *wire.TicketAsk) {
	st := l.c.st
	switch {
	case st.auth == nil:
		l.c.reply(a, &wire.TicketReply{}, nil)
		return
	case isLogin(ask):
		l.login(a, ask)
		return
	}
	id := st.identify(a.entity, a.who)
	switch {
	case id.proof == proofNone:
		l.refused(&a, wire.Denied.Errorf("ticket: %v did not present a key", a.entity))
		return
	case id.ended:
		l.refused(&a, loginEnded(wire.NoAccess, &a, &id))
		return
	case !id.isProven():
		l.refused(&a, st.unknownKey(&a))
		return
	}
	claims := &wire.Claims{
		Entity: a.name(), Key: a.who.Key, OSD: id.osd.String(), Version: st.auth.Version, Until: st.auth.Time + ticketLife, Login: id.login,
	}
	if id.until != 0 {
		claims.Until = min(claims.Until, id.until)
	}
	l.c.reply(a, &wire.TicketReply{Ticket: l.c.cfg.Auth.Sign(claims), Time: st.auth.Time, Daemons: st.demandsDaemons()}, nil)
}

// ticketTime is an intent that increments the ticket time, a replicated counter that determines when tickets expire.
// Tickets use this counter because wall clocks may be wrong. Each leader increments it on taking over, and then once
// per ticketPeriod of its monotonic clock.
type ticketTime struct{}

func (*ticketTime) absorb(_ *leader, other intent) bool { _, same := other.(*ticketTime); return same }
func (*ticketTime) cancel(*leader, *wire.Error)         {}

func (*ticketTime) plan(_ *leader, d *draft) verdict {
	if d.st.auth == nil {
		return done
	}
	d.authEdit().Time = d.st.auth.Time + 1
	return planned
}

// countTicketTime starts the next period of ticket time when it is due.
func (l *leader) countTicketTime() {
	if l.c.st.auth != nil && l.c.now.After(l.nextPeriod) {
		l.nextPeriod = l.c.now.Mono + ticketPeriod
		l.enqueue(&ticketTime{}, urgent)
	}
}

// authNews returns the auth updates for an OSD. has is the version of the auth database that the OSD already knows.
func (s *State) authNews(has uint64) wire.AuthNews {
	if s.auth == nil {
		return wire.AuthNews{}
	}
	n := wire.AuthNews{Time: s.auth.Time, Version: s.auth.Version, Daemons: s.demandsDaemons(), Clients: s.demandsClients()}
	if has != n.Version {
		n.Changed = s.auth.changedSince(has)
	}
	return n
}
