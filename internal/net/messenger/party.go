package messenger

import (
	"context"
	"errors"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// Party holds the credentials with which this process authenticates to its peers, and the policy for which peers must
// authenticate. Its callbacks may be called concurrently and at any time.
type Party struct {
	Key auth.Key // the key of this process's entity
	// Salt is an input to a client's gid: Config.GID must equal auth.GID(Key.Public(), Salt), so that the holder of
	// another key cannot claim the gid.
	Salt    []byte
	Cluster []auth.ClusterPublic // the cluster's public keys, which verify tickets

	// Ticket returns the ticket to present to a peer. When called before dialling, it may block. When called to reply
	// to a peer's hello, it is passed an already cancelled context and must return its cached ticket, or a *wire.Error
	// that rejects the hello. If Ticket is nil, no ticket is presented.
	Ticket func(context.Context, wire.Entity) ([]byte, error)

	// Insist reports whether a peer that this side dials must authenticate. Its argument is zero if the dial does not
	// target a specific entity. If Insist is nil, no dialled peer has to authenticate.
	Insist func(wire.Entity) bool

	// Demand reports whether peers of the given kind must authenticate to open a session of the given class. If Demand
	// is nil, no peer has to authenticate.
	Demand func(wire.Kind, wire.Class) bool

	// Starting reports whether the authentication policy is still unknown. While it returns true, peers that would be
	// rejected because of Demand are told to retry instead. If Starting is nil, the policy is always known.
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
