package messengertest

import (
	"context"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// Keys selects how the messengers under test authenticate to each other.
type Keys int

// The authentication modes.
const (
	NoKeys     Keys = iota
	PlainKeys       // all peers authenticate, but only control-class sessions are encrypted
	SealedKeys      // listeners require authentication, which causes all sessions to be encrypted
)

// signer is the cluster key that signs tickets in all tests.
var signer = auth.NewClusterKey()

// party returns the credentials and the gid for an incarnation of an entity. With NoKeys it returns nil and the given
// gid. Otherwise it generates a key and derives the gid from that key.
func (k Keys) party(e wire.Entity, gid wire.GID) (*messenger.Party, wire.GID) {
	if k == NoKeys {
		return nil, gid
	}
	key := auth.NewKey()
	ticket := signer.Sign(&wire.Claims{Entity: e.String(), Key: key.Public()})
	return &messenger.Party{
		Key: key, Cluster: []auth.ClusterPublic{signer.Public()},
		Ticket: func(context.Context, wire.Entity) ([]byte, error) { return ticket, nil },
		Insist: func(wire.Entity) bool { return true },
		Demand: func(wire.Kind, wire.Class) bool { return k == SealedKeys },
	}, auth.GID(key.Public(), nil)
}
