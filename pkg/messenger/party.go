package messenger

import (
	"context"
	"errors"

	"zeph/pkg/auth"
	"zeph/pkg/wire"
)

// Party authenticates this process to its peers, and decides which peers must authenticate. Its functions may be called
// at any time, from several goroutines.
type Party struct {
	Key auth.Key // the key of this process's entity
	// For clients: Config.GID must be auth.GID(Key.Public(), Salt), so that no other key can use the gid.
	Salt    []byte
	Cluster []auth.ClusterPublic // the cluster's public keys, which verify tickets

	// Ticket returns the ticket to present to a peer. It is called before dialling, when it may block, and before
	// replying to a hello, when the context is already cancelled and it must return its cached ticket. If Ticket is
	// nil, no ticket is presented.
	Ticket func(context.Context, wire.Entity) ([]byte, error)

	// Insist reports whether a peer that this side dials must authenticate. The entity is zero if any entity is
	// acceptable. If Insist is nil, no peer has to authenticate.
	Insist func(wire.Entity) bool

	// Demand reports whether peers of the given kind must authenticate to open a session of the given class. If Demand
	// is nil, no peer has to authenticate.
	Demand func(wire.Kind, wire.Class) bool

	// Starting reports whether the authentication policy is still unknown. Until it is known, peers that Demand rejects
	// are asked to retry. If Starting is nil, the policy is always known.
	Starting func() bool
}

// ErrUnproven is returned when a peer that must authenticate has not done so.
var ErrUnproven = errors.New("it has not authenticated as a member of this cluster")

// validate returns an error if the party's key is missing or does not match the messenger's gid.
func (p *Party) validate(e wire.Entity, gid wire.GID) error {
	switch {
	case p == nil:
		return nil
	case p.Key.IsZero():
		return errors.New("auth: the key is missing")
	case e.Kind() == wire.Client && gid != auth.GID(p.Key.Public(), p.Salt):
		return errors.New("auth: the gid is not derived from the key and the salt")
	}
	return nil
}
