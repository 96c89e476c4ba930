package realtime

import (
	"errors"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// An OSD that is waiting for its ticket learns that its pings say nothing about the peer. It accepts a ticket from
// a monitor that is too slow for its first request.
func TestPingsWaitForSlowTicket(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
		c := s.authority()
		slow := s.actor("mon.a", func(ev core.Event) []core.Effect {
			if _, ok := ev.(core.Received); ok {
				time.Sleep(3 * ticketTimeout / 2) // virtual time
			}
			return c.answer(ev)
		}, func(cfg *Config) { cfg.Auth = c.mon.cfg.Auth })
		c.mon = slow
		osd, peer := c.member("osd.1", nil), c.member("osd.2", nil)
		ping := func(class wire.Class) error {
			osd.does(core.Call{
				Send:    core.Send{To: peer.dest(0), Class: class, Type: wire.TypePing, Body: new(wire.Ping)},
				Timeout: ticketTimeout / 4,
			})
			return next[core.Answered](osd).Err
		}
		if err := ping(wire.Heartbeat); !errors.Is(err, core.ErrTimeout) {
			t.Errorf("the first ping, which waits for the session: %v", err)
		}
		for _, class := range []wire.Class{wire.Heartbeat, wire.Control} {
			if err := ping(class); !errors.Is(err, core.ErrOpening) {
				t.Errorf("%v: %v", class, err)
			}
		}
		time.Sleep(slowTicketTimeout)
		if err := ping(wire.Heartbeat); err != nil {
			t.Errorf("with a ticket: %v", err)
		}
	})
}
