package realtime

import (
	"bytes"
	"errors"
	"sync/atomic"
	"testing"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// authority is a test cluster whose only monitor issues a ticket to anyone who asks.
type authority struct {
	*stage
	signer  auth.ClusterKey
	mon     *actor
	version uint64 // version of newly issued tickets; accessed only by the monitor's core

	isStrict bool // ticket replies say that daemons must authenticate
}

// newVersion is an event that sets the version of all tickets that the monitor issues afterwards.
type newVersion uint64

func (s *stage) authority() *authority {
	a := &authority{stage: s, signer: auth.NewClusterKey(), version: 1}
	a.mon = s.actor("mon.a", a.answer, func(c *Config) {
		c.Auth = &Auth{Key: auth.NewKey(), Cluster: a.public(), Signer: a.signer}
	})
	return a
}

func (a *authority) public() []auth.ClusterPublic { return []auth.ClusterPublic{a.signer.Public()} }

func (a *authority) answer(ev core.Event) []core.Effect {
	if v, ok := ev.(newVersion); ok {
		a.version = uint64(v)
	}
	r, ok := ev.(core.Received)
	if !ok {
		return nil
	}
	if a.version == 0 {
		return []core.Effect{core.Fail{To: r.Request, Err: wire.NoAccess.Errorf("removed")}}
	}
	claims := &wire.Claims{
		Entity: r.From.Entity.String(), Key: r.Who.Key, OSD: "allow r pool=app", Version: a.version, Until: 72,
	}
	return []core.Effect{core.Reply{To: r.Request, Body: &wire.TicketReply{Ticket: a.signer.Sign(claims), Daemons: a.isStrict}}}
}

// member starts an actor with its own key and the cluster's public key, so that it can authenticate.
func (a *authority) member(name string, more func(core.Event) []core.Effect) *actor {
	return a.actor(name, more, func(c *Config) {
		c.Auth, c.Monitors = &Auth{Key: auth.NewKey(), Cluster: a.public()}, []core.Dest{a.mon.dest(0)}
	})
}

func TestSenderIsProven(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		server := c.member("osd.1", answering)
		client := c.member("client.a", nil)
		client.does(echo(server.dest(0), 1))
		if a := next[core.Answered](client); a.Err != nil {
			s.t.Fatal(a.Err)
		}
		who := next[core.Received](server).Who
		if !who.HasTicket() || who.Claims.Entity != "client.a" || who.Key != client.cfg.Auth.Key.Public() || !who.OSD.AllowsPool(caps.Read, "app") {
			s.t.Errorf("the client has proven %+v", who)
		}
		unknown := s.actor("client.b", nil)
		unknown.does(echo(server.dest(0), 1))
		next[core.Answered](unknown)
		if who := next[core.Received](server).Who; who != nil {
			s.t.Errorf("a client without a key has proven %+v", who)
		}
	})
}

// Monitors use pings to check whether all of them have the cluster key.
func TestPongShowsClusterKey(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		osd, client := c.member("osd.1", nil), c.member("client.a", nil)
		for _, p := range []struct {
			to   *actor
			want []byte
		}{{c.mon, c.signer.Public().ID()}, {osd, nil}} {
			client.does(core.Call{Send: core.Send{To: p.to.dest(0), Class: wire.Control, Type: wire.TypePing, Body: &wire.Ping{}}})
			if pong, ok := next[core.Answered](client).Body.(*wire.Pong); !ok || !bytes.Equal(pong.Key, p.want) {
				s.t.Errorf("%v answers %+v; want the key %x", p.to.cfg.Entity, pong, p.want)
			}
		}
	})
}

// When an OSD rejects a client's ticket as outdated, the client renews it and presents the new ticket over a new
// session.
func TestTicketIsRenewed(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		server := c.member("osd.1", func(ev core.Event) []core.Effect {
			r, ok := ev.(core.Received)
			if !ok || r.Who.Claims.Version >= 2 {
				return answering(ev)
			}
			return []core.Effect{core.Fail{To: r.Request, Err: wire.LogInAgain.Errorf("changed")}}
		})
		client := c.member("client.a", nil)
		try := func(n uint64) error {
			for client.does(echo(server.dest(0), n)); ; {
				if a, ok := (<-client.events).(core.Answered); ok {
					return a.Err
				}
			}
		}
		if err := try(1); !errors.Is(err, wire.LogInAgain) {
			s.t.Fatalf("with an old ticket: %v", err)
		}
		c.mon.Post(newVersion(2))
		for n := uint64(2); ; n++ { // retry, because the first renewal may have fetched a ticket of the old version
			err := try(n)
			if err == nil {
				break
			}
			if !errors.Is(err, wire.LogInAgain) && !errors.Is(err, core.ErrReset) && !errors.Is(err, core.ErrDown) {
				s.t.Fatal(err)
			}
		}
	})
}

// TestExpiredLoginNeedsNewTicket uses a ticket obtained by a user login. Once the ticket expires, requests are rejected
// until the login's keyring file contains a newer ticket.
func TestExpiredLoginNeedsNewTicket(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		server := c.member("osd.1", func(ev core.Event) []core.Effect {
			r, ok := ev.(core.Received)
			if !ok || r.Who.Claims.Login == "alice" && r.Who.Claims.Until >= 2 {
				return answering(ev)
			}
			return []core.Effect{core.Fail{To: r.Request, Err: wire.LogInAgain.Errorf("the login has ended")}}
		})
		key, until := auth.NewKey(), new(atomic.Uint32)
		until.Store(1)
		login := func() ([]byte, error) {
			return c.signer.Sign(&wire.Claims{Entity: "client.a", Key: key.Public(), Version: 1, Until: until.Load(), Login: "alice"}), nil
		}
		client := s.actor("client.a", nil, func(cfg *Config) {
			cfg.Auth, cfg.Monitors = &Auth{Key: key, Cluster: c.public(), Login: login}, []core.Dest{c.mon.dest(0)}
		})
		try := func(n uint64) error {
			for client.does(echo(server.dest(0), n)); ; {
				if a, ok := (<-client.events).(core.Answered); ok {
					return a.Err
				}
			}
		}
		if err := try(1); !errors.Is(err, wire.LogInAgain) {
			s.t.Fatalf("after the login has ended: %v", err)
		}
		until.Store(2)
		for n := uint64(2); ; n++ { // retry, because the session that used the old ticket may still be closing
			err := try(n)
			if err == nil {
				return
			}
			if !errors.Is(err, wire.LogInAgain) && !errors.Is(err, core.ErrReset) && !errors.Is(err, core.ErrDown) {
				s.t.Fatal(err)
			}
		}
	})
}

// If the monitors deny a ticket, the operation fails with the reason they gave.
func TestNoTicket(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		server := c.member("osd.1", answering)
		client := c.member("client.a", nil)
		c.mon.Post(newVersion(0))
		client.does(echo(server.dest(0), 1))
		if a := next[core.Answered](client); !errors.Is(a.Err, wire.NoAccess) {
			s.t.Errorf("%+v", a)
		}
	})
}

// Once daemons must authenticate, unauthenticated sessions are closed and no new ones are accepted.
func TestDemand(t *testing.T) {
	both(t, func(s *stage) {
		c := s.authority()
		server := c.member("osd.1", answering)
		unknown := s.actor("osd.2", nil)
		unknown.does(echo(server.dest(0), 1))
		if a := next[core.Answered](unknown); a.Err != nil {
			s.t.Fatal(a.Err)
		}
		server.does(core.Demand{OSDs: true})
		next[core.SessionReset](unknown)
		unknown.does(echo(server.dest(0), 2))
		if a := next[core.Answered](unknown); !core.NotSent(a.Err) {
			s.t.Errorf("%+v", a)
		}
		if _, err := server.identity.tickets.current(s.t.Context()); err != nil { // until then, it is busy
			s.t.Fatal(err)
		}
		member := c.member("osd.3", nil)
		member.does(echo(server.dest(0), 3))
		if a := next[core.Answered](member); a.Err != nil {
			s.t.Errorf("an OSD with a key: %v", a.Err)
		}
	})
}
