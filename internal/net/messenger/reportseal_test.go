package messenger_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// pushRelay routes only PUSH connections through a relay.
type pushRelay struct{ *relay }

func (p pushRelay) Dial(ctx context.Context, endpoint string, pattern messenger.Pattern) (messenger.Conn, error) {
	if pattern == messenger.Push {
		return p.relay.Dial(ctx, endpoint, pattern)
	}
	return p.Transport.Dial(ctx, endpoint, pattern)
}

// Reports on an authenticated session are encrypted, and are dropped if they have been modified or replayed.
func TestSealedReports(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newProver()
		start := func(cfg messenger.Config, name string) *messenger.Messenger {
			cfg.Entity, cfg.GID, cfg.Auth = named(t, name), 7, p.party(name, true)
			m, err := messenger.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { m.Close(context.Background()) })
			return m
		}
		arrived := make(chan string, 1000)
		mon := start(messenger.Config{
			Transport: p.network, Listen: map[string]string{"control": "inproc://*", messenger.Reports: "inproc://*"},
			OnReport: func(m *messenger.Message) { arrived <- string(m.Body) + string(m.Bulk); m.Release() },
		}, "mon.a")
		want := func(step string, texts ...string) {
			t.Helper()
			time.Sleep(time.Second) // virtual time
			var got []string
			for len(arrived) > 0 {
				got = append(got, <-arrived)
			}
			if !slices.Equal(got, texts) {
				t.Errorf("%s: %q arrived, want %q", step, got, texts)
			}
		}
		tap := &relay{Transport: p.network}
		osd := start(messenger.Config{Transport: pushRelay{tap}}, "osd.0")
		to := messenger.Peer{Entity: named(t, "mon.a"), Addrs: mon.Addrs()}
		control := osd.Link(to, wire.Control)
		want("connecting")
		// report sends a report and returns its frame. If lose is set, the frame is not delivered.
		report := func(body, bulk string, lose bool) []byte {
			tap.attack(nil)
			if lose {
				tap.attack(func(way, int, []byte) [][]byte { return nil })
			}
			m := messenger.Message{Header: wire.Header{Type: wire.TypeNote}, Body: []byte(body), Bulk: []byte(bulk)}
			if err := osd.Report(to, &m); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			return tap.messages(up)[len(tap.messages(up))-1]
		}
		// resend delivers frames over a new connection.
		resend := func(frames ...[]byte) {
			c, err := p.network.Dial(t.Context(), to.Addrs[messenger.Reports], messenger.Push)
			if err == nil {
				t.Cleanup(func() { c.Close() })
				err = c.Handshake(time.Now().Add(time.Second))
			}
			for _, frame := range frames {
				for b, n := framed(frame), 0; err == nil && len(b) > 0; b = b[n:] {
					n, err = c.Writev([][]byte{b}, true)
				}
			}
			if err != nil {
				t.Fatal(err)
			}
		}

		first := report("secret body", ", secret bulk", false)
		want("first report", "secret body, secret bulk")
		if bytes.Contains(first, []byte("secret")) {
			t.Error("the report is not encrypted")
		}
		resend(first)
		want("replayed")

		held := report("held", " back", true)
		var altered [][]byte
		for i := range held {
			altered = append(altered, bytes.Clone(held))
			altered[i][i] ^= 0x40
		}
		h, _ := wire.ParseHeader(held, len(held))
		h.Mode = wire.None
		resend(append(altered, append(h.Append(nil), "fake text"...))...)
		want("altered or unsealed")
		resend(held)
		want("intact, after the altered copies", "held back")

		overtaken := report("overtaken", "", true)
		report("after a gap", "", false)
		want("after a lost report", "after a gap")
		resend(overtaken)
		want("older than the last report")

		stale := report("stale", "", true)
		control.Reset(errors.New("test"))
		want("reconnecting")
		h, _ = wire.ParseHeader(report("lost", "", true), len(tap.messages(up)[len(tap.messages(up))-1]))
		moved, _ := wire.ParseHeader(stale, len(stale))
		moved.Session = h.Session
		resend(stale, append(moved.Append(nil), stale[wire.HeaderSize:]...))
		want("from an earlier session")
		report("new session", "", false)
		want("in the new session", "new session")
	})
}
