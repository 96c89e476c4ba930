package auth

import (
	"crypto/ed25519"
	"errors"
	"fmt"

	"zeph/pkg/wire"
)

// MaxTicket is the maximum length of a ticket in bytes.
const MaxTicket = 2560

// purpose is prepended to the signed bytes of every ticket for domain separation, so that nothing else signed with the
// cluster key can be mistaken for a ticket.
const purpose = "zeph ticket"

// Sign returns a ticket: the claims in CBOR, followed by the signature.
func (k ClusterKey) Sign(c *wire.Claims) []byte {
	b := wire.AppendBody(nil, c)
	return append(b, ed25519.Sign(*k.private, append([]byte(purpose), b...))...)
}

// ErrTicket means that a ticket was not signed by any known cluster key.
var ErrTicket = errors.New("the ticket was not signed by this cluster's monitors")

// OpenTicket returns a ticket's claims if it was signed by one of the cluster keys. The caller must check expiry, which
// is measured in ticket time, a logical clock that the monitors advance (protocol 14.17).
func OpenTicket(ticket []byte, keys []ClusterPublic) (*wire.Claims, error) {
	n := len(ticket) - ed25519.SignatureSize
	if n <= 0 || len(ticket) > MaxTicket {
		return nil, fmt.Errorf("a ticket of %d bytes: %w", len(ticket), ErrTicket)
	}
	signed := append([]byte(purpose), ticket[:n]...)
	for _, k := range keys {
		if !k.IsZero() && ed25519.Verify(k[:], signed, ticket[n:]) {
			c := new(wire.Claims)
			if err := wire.ParseBody(ticket[:n], c, false); err != nil {
				return nil, fmt.Errorf("ticket: %w", err)
			}
			return c, nil
		}
	}
	return nil, ErrTicket
}
