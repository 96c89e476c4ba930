package messenger

import (
	"fmt"

	"zeph/pkg/wire"
)

// Peer identifies one incarnation of a daemon or client, and holds its listening addresses.
type Peer struct {
	Entity wire.Entity       // when dialling, zero accepts any entity
	GID    wire.GID          // when dialling, 0 accepts any incarnation
	Addrs  map[string]string // endpoints by name: see Config.Listen
}

// String returns the name, followed by the gid if there is one.
func (p Peer) String() string {
	if p.GID == 0 {
		return p.Entity.String()
	}
	return fmt.Sprintf("%v/%v", p.Entity, p.GID)
}

// PeerEvent reports that a session with a peer opened or closed, or that the peer cannot be reached.
type PeerEvent struct {
	Kind     EventKind
	Peer     Peer
	Endpoint string   // the endpoint's name: a class such as "data", or Hints
	Session  *Session // nil for Unreachable and for Hints
	Link     *Link    // the link that the session belongs to; nil if the peer dialled
	Cause    error    // the reason for Reset and Unreachable; nil for Up
}

// EventKind is the kind of a PeerEvent.
type EventKind uint8

// The kinds of event.
const (
	Up    EventKind = iota + 1 // a session opened
	Reset                      // a session closed; no more messages will arrive on it
	// Unreachable means that dialling failed and will be retried. The cause wraps syscall.ECONNREFUSED if the
	// connection was refused.
	Unreachable
)

// String returns the event's name.
func (k EventKind) String() string {
	return [...]string{"", "up", "reset", "unreachable"}[k]
}
