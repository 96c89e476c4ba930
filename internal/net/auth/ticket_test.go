package auth

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"reflect"
	"testing"

	"zeph/pkg/wire"
)

func exampleClaims() *wire.Claims {
	return &wire.Claims{Entity: "client.app", Key: wire.PublicKey{7}, OSD: "allow rw pool=app", Version: 12, Until: 99, Login: "jo@example.org"}
}

func TestTicketKeepsClaims(t *testing.T) {
	t.Parallel()
	old, signer := NewClusterKey(), NewClusterKey()
	ticket := signer.Sign(exampleClaims())
	claims, err := OpenTicket(ticket, []ClusterPublic{old.Public(), signer.Public()})
	if err != nil || !reflect.DeepEqual(claims, exampleClaims()) {
		t.Errorf("%+v, %v", claims, err)
	}
}

func TestTamperedTicketIsRejected(t *testing.T) {
	t.Parallel()
	signer := NewClusterKey()
	ticket, keys := signer.Sign(exampleClaims()), []ClusterPublic{signer.Public()}
	refused := func(what string, ticket []byte, keys []ClusterPublic) {
		t.Helper()
		if c, err := OpenTicket(ticket, keys); !errors.Is(err, ErrTicket) || c != nil {
			t.Errorf("%s: %+v, %v", what, c, err)
		}
	}
	for n := range ticket {
		refused("cut", ticket[:n], keys)
		changed := bytes.Clone(ticket)
		changed[n] ^= 1 << (n % 8)
		refused("changed", changed, keys)
	}
	refused("longer", append(bytes.Clone(ticket), 0), keys)
	refused("of another cluster", ticket, []ClusterPublic{NewClusterKey().Public()})
	refused("without a key of the cluster", ticket, []ClusterPublic{{}})
	long := exampleClaims()
	long.OSD = string(make([]byte, MaxTicket))
	refused("too long", signer.Sign(long), keys)

	body := ticket[:len(ticket)-ed25519.SignatureSize]
	refused("a signature for another purpose", append(bytes.Clone(body), ed25519.Sign(*signer.private, body)...), keys)
}

func FuzzOpenTicket(f *testing.F) {
	signer, err := ParseClusterKey(NewClusterKey().Text())
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte{0xa0}, true)
	f.Add(wire.AppendBody(nil, exampleClaims()), true)
	f.Add(signer.Sign(exampleClaims()), false)
	f.Fuzz(func(t *testing.T, b []byte, sign bool) {
		// Sign the input so that claim parsing is fuzzed too, because a newer monitor may sign unknown claims.
		if sign {
			b = append(bytes.Clone(b), ed25519.Sign(*signer.private, append([]byte(purpose), b...))...)
		}
		c, err := OpenTicket(b, []ClusterPublic{signer.Public()})
		if (c == nil) == (err == nil) {
			t.Fatalf("%v, %v", c, err)
		}
	})
}
