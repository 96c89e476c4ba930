package main

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"

	"zeph/pkg/auth"
	"zeph/pkg/messenger"
	"zeph/pkg/wire"
)

// sealed is the zeph variant with security enabled: the peers authenticate each other, and every message is encrypted
// and integrity-protected.
var sealed = &variant{
	name:  "sealed",
	about: "the same between two ends with keys: everything is encrypted and authenticated",
	serve: serveZeph(newParty),
	dial:  dialZeph(newParty),
}

// signer is the cluster key that signs the tickets of both the client and the server.
var signer = func() auth.ClusterKey {
	k, err := auth.ParseClusterKey(base64.StdEncoding.EncodeToString(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))))
	if err != nil {
		panic(err)
	}
	return k
}()

// newParty returns a messenger identity (Party) that has a fresh key and ticket and requires its peers to authenticate.
func newParty(name string) *messenger.Party {
	key := auth.NewKey()
	ticket := signer.Sign(&wire.Claims{Entity: name, Key: key.Public()})
	return &messenger.Party{
		Key: key, Cluster: []auth.ClusterPublic{signer.Public()},
		Ticket: func(context.Context, wire.Entity) ([]byte, error) { return ticket, nil },
		Insist: func(wire.Entity) bool { return true },
		Demand: func(wire.Kind, wire.Class) bool { return true },
	}
}
