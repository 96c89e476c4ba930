package zmq_test

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// partyOf returns credentials for the named entity: a new key and a ticket for that key.
func partyOf(signer auth.ClusterKey, name string) *messenger.Party {
	key := auth.NewKey()
	ticket := signer.Sign(&wire.Claims{Entity: name, Key: key.Public()})
	return &messenger.Party{
		Key: key, Cluster: []auth.ClusterPublic{signer.Public()},
		Ticket: func(context.Context, wire.Entity) ([]byte, error) { return ticket, nil },
		Insist: func(wire.Entity) bool { return true },
	}
}

// floodLimit is how long a flood may keep an honest client from being served.
const floodLimit = 30 * time.Second

// Each hello with a key costs the daemon four elliptic-curve multiplications. Unauthenticated peers that replay such a
// hello endlessly must not lock out honest clients. A machine that is too slow for that must serve them once the flood
// has ended.
func TestHelloFloodDoesNotLockOutClients(t *testing.T) {
	signer := auth.NewClusterKey()
	s := startTarget(t, messenger.Limits{}, func(cfg *messenger.Config) { cfg.Auth = partyOf(signer, daemonName) })
	raw := s.dialRaw("data")
	hello := raw.provenHello(partyOf(signer, rawName))
	var strangers sync.WaitGroup
	flood, endFlood := context.WithCancel(t.Context())
	defer strangers.Wait()
	defer endFlood()
	for range 100 {
		strangers.Go(func() {
			for flood.Err() == nil {
				repeatHello(s.m.Addrs()["data"], hello)
			}
		})
	}
	s.whileServing(func() {
		for range 10 {
			began, limit := time.Now(), time.AfterFunc(floodLimit, endFlood)
			party := partyOf(signer, "client.honest")
			m, err := messenger.New(messenger.Config{
				Entity: entityNamed(t, "client.honest"), GID: auth.GID(party.Key.Public(), nil), FSID: clusterID, Transport: zmq.New(zmq.Settings{}), Auth: party,
			})
			if err != nil {
				t.Fatal(err)
			}
			c := &honestClient{m: m, link: m.Link(messenger.Peer{Entity: entityNamed(t, daemonName), Addrs: s.m.Addrs()}, wire.Data)}
			waitFor(t, "an honest client is connected", c.link.Up)
			if err := c.call(1000); err != nil {
				t.Error(err)
			}
			testenv.Deadline(t, limit.Stop(), "an honest client was served only after %v", time.Since(began))
			_ = m.Close(t.Context())
		}
	})
}

// provenHello returns a hello that starts authentication.
func (raw *rawClient) provenHello(party *messenger.Party) []byte {
	raw.t.Helper()
	ticket, _ := party.Ticket(raw.t.Context(), wire.Entity{})
	proof := &wire.HelloProof{Ticket: ticket}
	h := wire.Header{Type: wire.TypeHello, Kind: wire.Client, GID: auth.GID(party.Key.Public(), nil), Entity: raw.entity, Counter: 1, Request: 1}
	body := wire.AppendBody(nil, &wire.Hello{Class: wire.Data, FSID: clusterID, Max: 1 << 26, Window: 1 << 30})
	h.Body, h.Payload = uint32(len(body)), uint32(len(body)+auth.GreetingSize(proof))
	message := append(h.Append(nil), body...)
	_, greeting, err := auth.Greet(party.Key, message, proof)
	if err != nil {
		raw.t.Fatal(err)
	}
	return zmtpFrame(0, append(message, greeting...))
}

// repeatHello replays a recorded hello and waits for the welcome. A replay is not enough to complete authentication.
func repeatHello(address string, hello []byte) {
	conn, err := net.Dial("tcp", strings.TrimPrefix(address, "tcp://"))
	if err != nil {
		return
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(maxWait))
	ready := (&rawClient{socket: partnerOf["data"]}).ready()
	_, _ = conn.Write(slices.Concat(zmtpGreeting(), ready, hello))
	_, _ = io.ReadFull(conn, make([]byte, len(zmtpGreeting())+2*len(ready)+wire.HeaderSize))
}
