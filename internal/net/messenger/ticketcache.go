package messenger

import (
	"crypto/sha256"
	"sync"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// ticketCache remembers the tickets whose signatures were valid. Two OSDs have at least six sessions with each other,
// and present the same tickets in all of them. A valid signature stays valid, and cores check expiry and revocation.
type ticketCache struct {
	keys []auth.ClusterPublic

	mu    sync.Mutex
	valid map[[sha256.Size]byte]wire.Claims // keyed by the digest of the whole ticket
}

// maxCachedTickets is the size at which the cache is emptied. It covers the peers of an OSD with 100 PGs.
const maxCachedTickets = 256

// open is like auth.OpenTicket.
func (c *ticketCache) open(ticket []byte) (wire.Claims, error) {
	digest := sha256.Sum256(ticket)
	c.mu.Lock()
	known, ok := c.valid[digest]
	c.mu.Unlock()
	if ok {
		return known, nil
	}
	claims, err := auth.OpenTicket(ticket, c.keys)
	if err != nil {
		return wire.Claims{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.valid == nil || len(c.valid) >= maxCachedTickets {
		c.valid = make(map[[sha256.Size]byte]wire.Claims)
	}
	c.valid[digest] = *claims
	return *claims, nil
}
