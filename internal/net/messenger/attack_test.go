package messenger_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// Each test in this file and in attack_seal_test.go simulates an attack on a session.

// victims holds a client and an OSD that authenticate each other and encrypt (seal) all their traffic. The traffic
// passes through a man in the middle.
type victims struct {
	t             *testing.T
	prover        *prover
	relay         *relay
	client, osd   *messenger.Messenger
	events, atOSD chan messenger.PeerEvent // events of the client and of the OSD
	link          *messenger.Link
	clientsParty  *messenger.Party
	osdsEndpoint  string

	rawOffersSlices bool // newRawPeer sets wire.Hello.Slices
}

func startVictims(t *testing.T) *victims {
	t.Helper()
	p := newProver()
	v := &victims{t: t, prover: p, relay: &relay{Transport: p.network}}
	theirs := p.party("osd.3", true)
	theirs.Demand = all
	v.osd, v.atOSD = p.start(t, "osd.3", theirs)
	v.osdsEndpoint = v.osd.Addrs()["data"]
	v.clientsParty = p.party("client.app", true)
	v.clientsParty.Insist = insist
	v.client, v.events = (&prover{signer: p.signer, network: v.relay, served: p.served}).start(t, "client.app", v.clientsParty)
	return v
}

// dial makes the client connect.
func (v *victims) dial() {
	v.link = v.client.Link(messenger.Peer{Entity: named(v.t, "osd.3"), Addrs: v.osd.Addrs()}, wire.Data)
}

// next returns the client's next event.
func (v *victims) next() messenger.PeerEvent {
	v.t.Helper()
	return next(v.t, v.events)
}

// wantUp waits until both the client and the OSD have a session.
func (v *victims) wantUp() {
	v.t.Helper()
	if e := v.next(); e.Kind != messenger.Up {
		v.t.Fatalf("%v: %v", e.Kind, e.Cause)
	}
	if e := next(v.t, v.atOSD); e.Kind != messenger.Up {
		v.t.Fatalf("at the OSD: %v, %v", e.Kind, e.Cause)
	}
}

// call sends a request with the given bulk payload.
func (v *victims) call(bulk []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	m := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho, Request: 77}, Body: wire.AppendBody(nil, &wire.Echo{Text: secret}), Bulk: bulk, Expect: len(bulk)}
	answer, err := v.link.Call(ctx, m)
	if err != nil {
		return err
	}
	defer answer.Release()
	if !bytes.Equal(answer.Bulk, bulk) {
		return errors.New("the answer has another bulk")
	}
	return nil
}

// secret is in the body of each request, and must not be visible on the wire.
const secret = "a secret text"

// flip returns a tampering function that inverts one bit of the byte at offset at, in the message with the given index
// and direction.
func flip(w way, message, at int) func(way, int, []byte) [][]byte {
	return func(to way, n int, b []byte) [][]byte {
		if to == w && n == message {
			b[at] ^= 1 << (at % 8)
		}
		return [][]byte{b}
	}
}

func TestReplayedHelloOpensNoSession(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.dial()
		v.wantUp()
		if err := v.call(nil); err != nil {
			t.Fatal(err)
		}
		served := v.prover.served.Load()
		for n := range len(v.relay.messages(up)) {
			c, err := v.prover.network.Dial(t.Context(), v.osdsEndpoint, messenger.Dealer)
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Handshake(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			for _, m := range v.relay.messages(up)[:n+1] {
				write(c, framed(m))
			}
			time.Sleep(time.Minute)
			c.Close()
		}
		if n := v.prover.served.Load(); n != served || len(v.atOSD)+len(v.events) > 0 {
			t.Errorf("%d requests were served again, and the sessions had %d events", n-served, len(v.atOSD)+len(v.events))
		}
		if err := v.call(nil); err != nil {
			t.Error("the real session: ", err)
		}
	})
}

func TestTamperedHandshakeFails(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "tries every byte of the handshake")
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.dial()
		v.wantUp()
		for _, tt := range []struct {
			name    string
			way     way
			message int
		}{{"hello", up, 0}, {"welcome", down, 0}, {"confirm", up, 1}} {
			for at := range v.relay.messages(tt.way)[tt.message] {
				v.relay.attack(flip(tt.way, tt.message, at))
				v.link.Reset(errors.New("the next try"))
				v.next()
				if e := v.next(); e.Kind != messenger.Unreachable && tt.name != "confirm" {
					t.Fatalf("byte %d of the %s: the client reports %v", at, tt.name, e.Kind)
				}
				synctest.Wait()
				if at == 0 && tt.message == 0 && tt.way == up {
					next(t, v.atOSD) // consume the event for the end of the first session
				}
				if len(v.atOSD) > 0 {
					t.Fatalf("byte %d of the %s: the OSD reports %v", at, tt.name, next(t, v.atOSD).Kind)
				}
			}
		}
	})
}

// Low-order curve points must be rejected as peer keys, because they would let anyone compute the session keys.
func TestLowOrderPointsAreRejected(t *testing.T) {
	t.Parallel()
	one := make([]byte, 32)
	one[0] = 1
	for name, point := range map[string][]byte{"0": make([]byte, 32), "1": one} {
		for key, at := range map[string]int{"ephemeral": 0, "static": 32} {
			t.Run(key+" "+name, func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) {
					v := startVictims(t)
					v.relay.attack(func(w way, n int, m []byte) [][]byte {
						if n == 0 && w == up {
							copy(m[noiseAt(t, m)+at:], point)
						}
						return [][]byte{m}
					})
					v.dial()
					if e := v.next(); e.Kind != messenger.Unreachable || len(v.atOSD) > 0 {
						t.Errorf("the client reports %v, and the OSD %d events", e.Kind, len(v.atOSD))
					}
				})
			})
		}
	}
}

// noiseAt returns the offset of the Noise handshake message within a hello or welcome.
func noiseAt(t *testing.T, m []byte) int {
	h, err := wire.ParseHeader(m, len(m))
	if err != nil {
		t.Error(err)
	}
	return wire.HeaderSize + int(h.Body)
}

// withoutProof removes the handshake from a hello or welcome, and clears the bit that marks the session as sealed.
func withoutProof(t *testing.T, m []byte) []byte {
	h, err := wire.ParseHeader(m, len(m))
	if err != nil {
		t.Error(err)
	}
	body := m[wire.HeaderSize:][:h.Body]
	if h.Flags&wire.Reply != 0 {
		body = unsealed(t, body)
	}
	h.Payload, h.Body = uint32(len(body)), uint32(len(body))
	return append(h.Append(nil), body...)
}

func unsealed(t *testing.T, body []byte) []byte {
	var w wire.Welcome
	if err := wire.ParseBody(body, &w, false); err != nil {
		t.Error(err)
	}
	w.Features = 0
	return wire.AppendBody(nil, &w)
}

func TestStrippedCredentialsAreDetected(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*testing.T, way, []byte) []byte{
		"from the hello": func(t *testing.T, w way, m []byte) []byte {
			if w == up {
				return withoutProof(t, m)
			}
			return m
		},
		"from the welcome": func(t *testing.T, w way, m []byte) []byte {
			if w == down {
				return withoutProof(t, m)
			}
			return m
		},
		"only the bit that the session is sealed": func(t *testing.T, w way, m []byte) []byte {
			if w == up {
				return m
			}
			h, _ := wire.ParseHeader(m, len(m))
			body, noise := m[wire.HeaderSize:][:h.Body], m[noiseAt(t, m):]
			body = unsealed(t, body)
			h.Payload, h.Body = uint32(len(body)+len(noise)), uint32(len(body))
			return slices.Concat(h.Append(nil), body, noise)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := startVictims(t)
				v.relay.attack(func(w way, n int, m []byte) [][]byte {
					if n == 0 {
						m = change(t, w, m)
					}
					return [][]byte{m}
				})
				v.dial()
				e := v.next()
				if e.Kind != messenger.Unreachable {
					t.Fatalf("the client reports %v", e.Kind)
				}
				if unproven := errors.Is(e.Cause, messenger.ErrUnproven); !unproven && !errors.Is(e.Cause, wire.Denied) {
					t.Errorf("the cause is %v", e.Cause)
				} else if unproven && !bytes.Contains([]byte(e.Cause.Error()), []byte("osd.3")) {
					t.Errorf("the cause does not name the OSD: %v", e.Cause)
				}
			})
		})
	}
}

// An impostor daemon receives nothing but the hello.
func TestImpostorDaemonGetsOnlyTheHello(t *testing.T) {
	t.Parallel()
	for name, party := range map[string]func(*prover) *messenger.Party{
		"without a key": func(*prover) *messenger.Party { return nil },
		"of another cluster": func(p *prover) *messenger.Party {
			a := newProver().party("mon.a", true)
			a.Cluster = []auth.ClusterPublic{p.signer.Public()}
			return a
		},
		"with a client's ticket": func(p *prover) *messenger.Party { return p.party("client.eve", true) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := startVictims(t)
				false_, _ := v.prover.start(t, "mon.a", party(v.prover))
				// A link dials in the background, and the secret must be queued before the handshake fails.
				v.relay.mayDial = make(chan struct{})
				link := v.client.Link(messenger.Peer{Entity: named(t, "mon.a"), Addrs: false_.Addrs()}, wire.Control)
				if err := link.Send(&messenger.Message{Header: wire.Header{Type: wire.TypeNote}, Body: wire.AppendBody(nil, &wire.Note{Text: secret})}); err != nil {
					t.Fatal(err)
				}
				close(v.relay.mayDial)
				if e := v.next(); e.Kind != messenger.Unreachable || !errors.Is(e.Cause, messenger.ErrUnproven) {
					t.Errorf("%v: %v", e.Kind, e.Cause)
				}
				if n := len(v.relay.messages(up)); n != 1 || v.prover.served.Load() > 0 {
					t.Errorf("it received %d messages", n)
				}
			})
		})
	}
}

func TestGIDMustFollowFromKey(t *testing.T) {
	t.Parallel()
	key := auth.NewKey()
	_, err := messenger.New(messenger.Config{Entity: named(t, "client.a"), GID: 5, Transport: newProver().network, Auth: &messenger.Party{Key: key}})
	if err == nil {
		t.Error("a messenger may have a gid that does not follow from its key")
	}
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		raw := newRawPeer(t, v, func(h *wire.Header) { h.GID++ })
		if refusal := raw.refusal; refusal == nil || refusal.Code != wire.NoAccess {
			t.Errorf("the hello with another gid: %v", refusal)
		}
	})
}

// A peer that authenticated with another key, or not at all, cannot close an authenticated peer's session.
func TestNamesakeWithoutKeyCannotCloseSession(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		osd, _ := p.start(t, "osd.3", p.party("osd.3", true))
		party := p.party("client.app", true)
		honest, events := p.start(t, "client.app", party)
		to := messenger.Peer{Entity: named(t, "osd.3"), Addrs: osd.Addrs()}
		honest.Link(to, wire.Data)
		next(t, events)
		synctest.Wait()
		false_, err := messenger.New(messenger.Config{Entity: named(t, "client.app"), GID: auth.GID(party.Key.Public(), party.Salt), Transport: p.network,
			OnPeer: func(e messenger.PeerEvent) { events <- e }})
		if err != nil {
			t.Fatal(err)
		}
		defer false_.Close(t.Context())
		false_.Link(to, wire.Data)
		if e := next(t, events); e.Kind != messenger.Unreachable || !errors.Is(e.Cause, wire.Denied) {
			t.Errorf("%v: %v", e.Kind, e.Cause)
		}
	})
}

// A daemon needs no ticket to connect to a monitor, because monitors store all keys. A peer with the same name and gid
// but a different key cannot close that daemon's session.
func TestNamesakeWithAnotherKeyCannotCloseSession(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		mon, _ := p.start(t, "mon.a", p.party("mon.a", true))
		var events [2]chan messenger.PeerEvent
		for i := range events {
			var osd *messenger.Messenger
			osd, events[i] = p.start(t, "osd.3", p.party("osd.3", false))
			osd.Link(messenger.Peer{Entity: named(t, "mon.a"), Addrs: mon.Addrs()}, wire.Control)
			if e := next(t, events[i]); e.Kind != messenger.Up {
				t.Fatalf("%v: %v", e.Kind, e.Cause)
			}
		}
		synctest.Wait()
		if n := len(events[0]) + len(events[1]); n > 0 {
			t.Errorf("the sessions had %d more events", n)
		}
	})
}
