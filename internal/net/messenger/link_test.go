package messenger_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// An OSD does not discard the handshake of a peer that is running but slow.
func TestSlowWelcomeIsAwaited(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const delay = 3 * wire.HelloTimeout
		p := newProver()
		slow := p.party("osd.2", false)
		slow.Ticket = func(context.Context, wire.Entity) ([]byte, error) {
			time.Sleep(delay) // virtual time
			return nil, nil
		}
		peer, _ := p.start(t, "osd.2", slow)
		m, events := p.start(t, "osd.1", p.party("osd.1", true))
		l := m.Link(messenger.Peer{Entity: named(t, "osd.2"), Addrs: peer.Addrs()}, wire.Data)
		time.Sleep(delay / 2)
		if !l.IsOpening() {
			t.Error("the link is not opening while the peer works on the handshake")
		}
		if e := next(t, events); e.Kind != messenger.Up || l.IsOpening() {
			t.Errorf("%v: %v; opening: %v", e.Kind, e.Cause, l.IsOpening())
		}
	})
}

// Waiting for a ticket excuses the peer, but not forever.
func TestOpeningEnds(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		party := p.party("osd.1", false)
		party.Ticket = func(context.Context, wire.Entity) ([]byte, error) { return nil, errors.New("no monitor") }
		m, _ := p.start(t, "osd.1", party)
		l := m.Link(messenger.Peer{Entity: named(t, "osd.2")}, wire.Heartbeat)
		for _, want := range []bool{true, false} {
			time.Sleep(40 * time.Second) // virtual time
			if l.IsOpening() != want {
				t.Errorf("opening: %v, want %v", !want, want)
			}
		}
	})
}

// An OSD dials an OSD that has exited only when it has a message for it.
func TestRefusedOSDIsDialledOnDemand(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		m, events := newProver().start(t, "osd.1", nil)
		l := m.Link(messenger.Peer{Entity: named(t, "osd.2"), Addrs: map[string]string{"data": "inproc://gone"}}, wire.Data)
		for dials := 1; dials <= 3; dials++ {
			time.Sleep(time.Hour) // virtual time
			if len(events) != dials || l.IsOpening() {
				t.Fatalf("%d dials, want %d; opening: %v", len(events), dials, l.IsOpening())
			}
			if err := l.Send(&messenger.Message{Header: wire.Header{Type: wire.TypeNote}}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
	})
}

// While a session is being opened, a PG's resends do not pile up behind the first message.
func TestRepetitionIsDroppedWhileOpening(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		p.reply = func(*messenger.Message) {}
		slow := p.party("osd.2", false)
		slow.Ticket = func(context.Context, wire.Entity) ([]byte, error) {
			time.Sleep(time.Second) // virtual time
			return nil, nil
		}
		peer, _ := p.start(t, "osd.2", slow)
		m, _ := p.start(t, "osd.1", p.party("osd.1", true))
		l := m.Link(messenger.Peer{Entity: named(t, "osd.2"), Addrs: peer.Addrs()}, wire.Data)
		for _, want := range []int{2, 5} { // once the session is open, the peer may have dropped the first message
			for _, body := range []byte{1, 2, 1} {
				note := messenger.Message{Header: wire.Header{Type: wire.TypeNote}, Body: []byte{body}, Elastic: true}
				if err := l.Send(&note); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(2 * time.Second)
			if got := int(p.served.Load()); got != want {
				t.Errorf("%d messages have arrived, want %d", got, want)
			}
		}
	})
}
