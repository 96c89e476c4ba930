package world

import (
	"testing"
	"time"

	"zeph/internal/bubble"
	"zeph/pkg/core"
	"zeph/pkg/messenger/inproc"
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
