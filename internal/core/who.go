package core

import (
	"zeph/internal/core/caps"
	"zeph/pkg/wire"
)

// Who is the authenticated identity of a message's sender: the sender holds the private key for Key, and the monitors
// vouch for the claims in its ticket. The runtime creates one immutable Who per session.
type Who struct {
	wire.Who
	OSD *caps.Caps // OSD caps from the ticket; nil if the sender presented no ticket
}

// HasTicket reports whether the sender presented a ticket.
func (w *Who) HasTicket() bool { return w != nil && w.OSD != nil }

// Demand is an effect that sets which kinds of peers must authenticate to open a session. Until the core emits its
// first Demand, the runtime's configuration applies. When the policy changes, existing sessions that do not satisfy it
// are closed.
type Demand struct {
	Mons bool
	OSDs bool
	// Clients does not apply to the control traffic class, which must stay open for logins and health checks.
	Clients bool
}
