package messenger_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// prover creates messengers that belong to one cluster and authenticate each other.
type prover struct {
	signer  auth.ClusterKey
	network messenger.Transport
	served  *atomic.Int64            // requests that daemons have received
	reply   func(*messenger.Message) // if set, daemons call it instead of echoing a request
}

func newProver() *prover {
	return &prover{signer: auth.NewClusterKey(), network: inproc.New(), served: new(atomic.Int64)}
}

// party returns credentials for the named entity: a new key, plus a ticket if ticketed is set.
func (p *prover) party(name string, ticketed bool) *messenger.Party {
	a := &messenger.Party{Key: auth.NewKey(), Salt: []byte("salt of " + name), Cluster: []auth.ClusterPublic{p.signer.Public()}}
	if ticketed {
		p.giveTicket(a, &wire.Claims{Entity: name, Key: a.Key.Public(), OSD: "allow r"})
	}
	return a
}

func (p *prover) giveTicket(a *messenger.Party, c *wire.Claims) {
	ticket := p.signer.Sign(c)
	a.Ticket = func(context.Context, wire.Entity) ([]byte, error) { return ticket, nil }
}

// start starts a messenger, and returns it with a channel of its session events. If a is nil, the messenger does not
// authenticate.
func (p *prover) start(t *testing.T, name string, a *messenger.Party) (*messenger.Messenger, chan messenger.PeerEvent) {
	t.Helper()
	events := make(chan messenger.PeerEvent, 100)
	cfg := messenger.Config{Entity: named(t, name), GID: 7, Transport: p.network, Auth: a, OnPeer: func(e messenger.PeerEvent) { events <- e }}
	cfg.Limits.RedialMin = time.Minute
	if a != nil && cfg.Entity.Kind() == wire.Client {
		cfg.GID = auth.GID(a.Key.Public(), a.Salt)
	}
	if cfg.Entity.Kind() != wire.Client {
		cfg.Listen = map[string]string{"control": "inproc://*", "data": "inproc://*"}
		cfg.Handler = func(m *messenger.Message) {
			p.served.Add(1)
			if p.reply != nil {
				p.reply(m)
			} else {
				m.Reply(&messenger.Message{Body: m.Body, Bulk: m.Bulk, Free: m.Retain().Release})
			}
			m.Release()
		}
	}
	m, err := messenger.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Close(context.Background()) })
	return m, events
}

// next returns the next event. In a synctest bubble, waiting for an event that never arrives takes no real time.
func next(t *testing.T, events chan messenger.PeerEvent) messenger.PeerEvent {
	t.Helper()
	select {
	case e := <-events:
		return e
	case <-time.After(time.Hour):
		t.Fatal("nothing happens")
		panic("unreachable")
	}
}

func all(wire.Kind, wire.Class) bool { return true }

func insist(wire.Entity) bool { return true }

// Each side learns how its peer authenticated, and rejects the peer if that method is insufficient.
func TestProof(t *testing.T) {
	const client, osd, mon = "client.app", "osd.3", "mon.a"
	keyed, ticketed := func(p *prover, name string) *messenger.Party { return p.party(name, false) },
		func(p *prover, name string) *messenger.Party { return p.party(name, true) }
	none := func(*prover, string) *messenger.Party { return nil }
	stolen := func(p *prover, name string) *messenger.Party {
		a := p.party(name, false)
		p.giveTicket(a, &wire.Claims{Entity: name, Key: auth.NewKey().Public()})
		return a
	}
	renamed := func(p *prover, name string) *messenger.Party {
		a := p.party(name, false)
		p.giveTicket(a, &wire.Claims{Entity: name + "0", Key: a.Key.Public()})
		return a
	}
	foreign := func(_ *prover, name string) *messenger.Party { return newProver().party(name, true) }
	for _, tt := range []struct {
		name             string
		dialler, to      string
		proves, answerer func(*prover, string) *messenger.Party
		strict           bool // both sides require authentication
		want             error
	}{
		{"nobody proves anything", client, mon, none, none, false, nil},
		{"only the client has a key", client, mon, keyed, none, false, nil},
		{"only the monitor has a key", client, mon, none, ticketed, false, nil},
		{"a client without a ticket at a monitor", client, mon, keyed, ticketed, true, nil},
		{"a client with a ticket at an OSD", client, osd, ticketed, ticketed, true, nil},
		{"a client without a ticket at an OSD", client, osd, keyed, ticketed, true, wire.NoAccess},
		{"a client without a key", client, mon, none, ticketed, true, wire.Denied},
		{"a monitor without a key", client, mon, keyed, none, true, messenger.ErrUnproven},
		{"a monitor without a ticket", client, mon, keyed, keyed, true, messenger.ErrUnproven},
		{"a monitor of another cluster", client, mon, keyed, foreign, false, messenger.ErrUnproven},
		{"a monitor with another's ticket", client, mon, keyed, stolen, false, messenger.ErrUnproven},
		{"a client of another cluster", client, osd, foreign, ticketed, false, wire.NoAccess},
		{"another's ticket", client, osd, stolen, ticketed, false, wire.NoAccess},
		{"the own ticket under another name", client, osd, renamed, ticketed, false, wire.NoAccess},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				p := newProver()
				mine, theirs := tt.proves(p, tt.dialler), tt.answerer(p, tt.to)
				if tt.strict && mine != nil {
					mine.Insist = insist
				}
				if tt.strict && theirs != nil {
					theirs.Demand = all
				}
				a, ups := p.start(t, tt.dialler, mine)
				b, accepted := p.start(t, tt.to, theirs)
				a.Link(messenger.Peer{Entity: named(t, tt.to), Addrs: b.Addrs()}, wire.Data)
				e := next(t, ups)
				if tt.want != nil {
					if e.Kind != messenger.Unreachable || !errors.Is(e.Cause, tt.want) {
						t.Fatalf("%v: %v, want %v", e.Kind, e.Cause, tt.want)
					}
					synctest.Wait()
					if theirs != nil && len(accepted) > 0 {
						t.Errorf("the other side reports %v", next(t, accepted).Kind)
					}
					return
				}
				if e.Kind != messenger.Up {
					t.Fatalf("%v: %v", e.Kind, e.Cause)
				}
				checkWho(t, e.Session, mine, theirs, tt.to)
				checkWho(t, next(t, accepted).Session, theirs, mine, tt.dialler)
			})
		})
	}
}

// checkWho checks the authenticated identity that a session reports for its peer. There must be none unless both sides
// have a key.
func checkWho(t *testing.T, s *messenger.Session, mine, peers *messenger.Party, name string) {
	t.Helper()
	who := s.Who()
	if mine == nil || peers == nil {
		if who != nil {
			t.Errorf("%s has proven %+v", name, who)
		}
		return
	}
	if who == nil || who.Key != peers.Key.Public() {
		t.Fatalf("%s has proven %+v", name, who)
	}
	if hasTicket := peers.Ticket != nil; hasTicket != (who.Claims.Entity == name) {
		t.Errorf("the claims of %s are %+v", name, who.Claims)
	}
}

// When authentication becomes required, the sessions of unauthenticated peers are closed.
func TestRecheck(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		demanded := false
		party := p.party("mon.a", true)
		party.Demand = func(wire.Kind, wire.Class) bool { return demanded }
		mon, _ := p.start(t, "mon.a", party)
		to := messenger.Peer{Entity: named(t, "mon.a"), Addrs: mon.Addrs()}
		proven, provenEvents := p.start(t, "client.proven", p.party("client.proven", false))
		stranger, strangerEvents := p.start(t, "client.x", nil)
		proven.Link(to, wire.Control)
		stranger.Link(to, wire.Control)
		next(t, provenEvents)
		next(t, strangerEvents)
		mon.Recheck()
		synctest.Wait()
		demanded = true
		mon.Recheck()
		synctest.Wait()
		if len(provenEvents) != 0 || len(strangerEvents) != 1 {
			t.Errorf("%d and %d events, want 0 and 1", len(provenEvents), len(strangerEvents))
		}
		if e := <-strangerEvents; !errors.Is(e.Cause, wire.Denied) {
			t.Errorf("%v: %v", e.Kind, e.Cause)
		}
	})
}
