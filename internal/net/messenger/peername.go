package messenger

import (
	"context"

	"zeph/pkg/wire"
)

// These let a Transport treat peers differently, as one that injects faults does.

type dialledPeerKey struct{}

// WithDialledPeer returns the context for a Transport.Dial to the given entity.
func WithDialledPeer(ctx context.Context, e wire.Entity) context.Context {
	return context.WithValue(ctx, dialledPeerKey{}, e)
}

// DialledPeer returns the entity that the messenger wants to reach, given the context of Transport.Dial. It is zero if
// any entity will do.
func DialledPeer(ctx context.Context) wire.Entity {
	e, _ := ctx.Value(dialledPeerKey{}).(wire.Entity)
	return e
}

// PeerNamer is an accepted Conn that wants to know who has dialled it.
type PeerNamer interface {
	// NamePeer is called with the name in the peer's hello, before the reply is sent. The peer has not authenticated yet.
	NamePeer(wire.Entity)
}
