package realtime

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// A ticket needs a commit, so monitors on slow disks reply after the usual timeout. A client must still get one.
func TestClientWaitsForSlowTicket(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
		c := s.authority()
		c.mon = s.actor("mon.a", func(ev core.Event) []core.Effect {
			if _, ok := ev.(core.Received); ok {
				time.Sleep(3 * ticketTimeout / 2) // virtual time
			}
			return c.answer(ev)
		}, func(cfg *Config) { cfg.Auth = c.mon.cfg.Auth })
		client, osd := c.member("client.alice", nil), c.member("osd.1", nil)
		var err error
		for range 3 {
			client.does(core.Call{
				Send:    core.Send{To: osd.dest(0), Class: wire.Control, Type: wire.TypePing, Body: new(wire.Ping)},
				Timeout: slowTicketTimeout,
			})
			if err = next[core.Answered](client).Err; err == nil {
				return
			}
			time.Sleep(ticketTimeout) // the link's backoff, in virtual time
		}
		t.Errorf("the client has not reached the OSD: %v", err)
	})
}

// Monitors that all hang look like slow ones. When one of them recovers, the client must not wait for another.
func TestHungMonitorDoesNotDelayTicket(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
		c := s.authority()
		osd := c.member("osd.1", nil)
		asMonitor := func(cfg *Config) { cfg.Auth = c.mon.cfg.Auth }
		var requests atomic.Int32
		hung := s.actor("mon.b", nil, asMonitor)
		recovering := s.actor("mon.c", func(ev core.Event) []core.Effect {
			if _, ok := ev.(core.Received); ok && requests.Add(1) == 1 {
				return nil
			}
			return c.answer(ev)
		}, asMonitor)
		client := s.actor("client.alice", nil, func(cfg *Config) {
			cfg.Auth = &Auth{Key: auth.NewKey(), Cluster: c.public()}
			cfg.Monitors = []core.Dest{hung.dest(0), recovering.dest(0)}
		})
		for time.Since(start) < barrierTicketTimeout {
			client.does(core.Call{
				Send:    core.Send{To: osd.dest(0), Class: wire.Control, Type: wire.TypePing, Body: new(wire.Ping)},
				Timeout: ticketTimeout,
			})
			if next[core.Answered](client).Err == nil {
				return
			}
			time.Sleep(ticketTimeout) // the link's backoff, in virtual time
		}
		t.Error("the client is still waiting for the hung monitor")
	})
}

// An OSD is up before it has its first ticket. Its peers must not take the wait for that ticket for a failure.
func TestPingWaitsForThePeersFirstTicket(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
		c := s.authority()
		c.isStrict = true
		var isLate atomic.Bool
		isLate.Store(true)
		c.mon = s.actor("mon.a", func(ev core.Event) []core.Effect {
			if r, ok := ev.(core.Received); ok && r.From.Entity.String() == "osd.2" && isLate.Load() {
				return nil
			}
			return c.answer(ev)
		}, func(cfg *Config) { cfg.Auth = c.mon.cfg.Auth })
		early, late := c.member("osd.1", nil), c.member("osd.2", nil)
		late.does(core.Demand{OSDs: true})
		ping := func() error {
			early.does(core.Call{
				Send:    core.Send{To: late.dest(0), Class: wire.Heartbeat, Type: wire.TypePing, Body: new(wire.Ping)},
				Timeout: time.Second,
			})
			defer time.Sleep(time.Second) // virtual time
			return next[core.Answered](early).Err
		}
		ping() // creates the link
		for range 5 {
			if err := ping(); !errors.Is(err, core.ErrOpening) {
				t.Fatalf("a ping to an OSD that has no ticket yet: got %v, want %v", err, core.ErrOpening)
			}
		}
		isLate.Store(false)
		time.Sleep(3 * slowTicketTimeout) // virtual time
		if err := ping(); err != nil {
			t.Errorf("a ping after the ticket has arrived: %v", err)
		}
	})
}
