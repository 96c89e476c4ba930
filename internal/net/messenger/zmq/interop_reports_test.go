package zmq_test

import (
	"fmt"
	"testing"

	"zeph/internal/net/messenger"
)

// A foreign PUSH socket sends reports that carry the session id of the same peer's DEALER socket.
func TestForeignReporter(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := startZeph(t, "mon.a", 7, map[string]string{"control": "tcp://127.0.0.1:0", "reports": "tcp://127.0.0.1:0"})
		client := start(t, "connect", "osd.3", 9, daemon.Addrs())
		client.waitFor(t, "session control mon.a")
		// Reports are dropped until the daemon has registered the session.
		daemon.repeatUntil(t, "note osd.3 first", func() { client.do(t, "report first") })
		before := daemon.Stats().ReportsUnheard
		for i := range 50 {
			client.do(t, "report r%d", i)
		}
		daemon.wantInOrder(t, "note osd.3 r", 50)
		if n := daemon.Stats().ReportsUnheard - before; n > 0 {
			t.Errorf("%d reports were dropped", n)
		}
	})
}

// We send reports to a foreign PULL, which recognizes our session.
func TestForeignCollector(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := start(t, "bind", "mon.a", 7, settings{"control": "tcp://127.0.0.1:0", "reports": "tcp://127.0.0.1:0"})
		to := messenger.Peer{Entity: named(t, "mon.a"), GID: 7, Addrs: daemon.bound(t, "control", "reports")}
		client := startZeph(t, "osd.3", 9, nil)
		// Reports are dropped until there is a session.
		daemon.repeatUntil(t, "report", func() { client.report(t, to, "first") })
		for i := range 50 {
			client.report(t, to, fmt.Sprint("r", i))
		}
		daemon.wantInOrder(t, "report osd.3 r", 50)
		daemon.wantNone(t, "stray report")
	})
}

func (p *zephPeer) report(t testing.TB, to messenger.Peer, text string) {
	t.Helper()
	if err := p.Report(to, note(text)); err != nil {
		t.Error(err)
	}
}
