package messenger

import (
	"bytes"
	"errors"
	"testing"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// A cached ticket vouches for no other, and the cache is bounded.
func TestTicketCache(t *testing.T) {
	signer := auth.NewClusterKey()
	c := &ticketCache{keys: []auth.ClusterPublic{signer.Public()}}
	for version := range uint64(maxCachedTickets + 2) {
		want := wire.Claims{Entity: "osd.1", Version: version}
		ticket := signer.Sign(&want)
		forged := bytes.Clone(ticket)
		forged[int(version)%len(forged)] ^= 1
		for range 2 {
			if got, err := c.open(ticket); got != want || err != nil {
				t.Fatalf("%+v, %v; want %+v", got, err, want)
			}
			if _, err := c.open(forged); !errors.Is(err, auth.ErrTicket) {
				t.Fatalf("a forged ticket: %v", err)
			}
		}
	}
	if len(c.valid) != 2 {
		t.Errorf("%d tickets are cached, want the 2 since the cache was full", len(c.valid))
	}
}
