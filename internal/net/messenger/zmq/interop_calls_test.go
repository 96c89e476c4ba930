package zmq_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// bulks lists the bulk payload sizes to test. Some put either the payload or its frame, which is 133 bytes longer, at
// the boundary between one-byte and eight-byte ZMTP lengths.
var bulks = []int{0, 1, 255 - 133, 256 - 133, 255, 256, 4 << 10, 1 << 20, 5 << 20, 16 << 20}

// eachScheme runs a test with each kind of endpoint and each foreign implementation.
func eachScheme(t *testing.T, test func(t *testing.T, endpoint string, start starter)) {
	for _, scheme := range slices.Sorted(maps.Keys(schemes)) {
		t.Run(scheme, func(t *testing.T) {
			eachImplementation(t, func(t *testing.T, start starter) {
				test(t, schemes[scheme](t), start)
			})
		})
	}
}

// sizes returns the sizes to test at an endpoint. The largest ones are tested with one kind of socket only.
func sizes(endpoint string) []int {
	if strings.HasPrefix(endpoint, "tcp://127") {
		return bulks
	}
	return bulks[:len(bulks)-2]
}

// A foreign DEALER opens a session with our ROUTER, and makes calls.
func TestForeignDealer(t *testing.T) {
	eachScheme(t, func(t *testing.T, endpoint string, start starter) {
		daemon := startZeph(t, "osd.1", 7, map[string]string{"data": endpoint})
		client := start(t, "connect", "client.foreign", 9, settings{"data": daemon.Addrs()["data"]})
		client.waitFor(t, "session data osd.1 7")
		daemon.waitFor(t, "up data client.foreign 9")
		for _, size := range sizes(endpoint) {
			client.do(t, "call data %d 1", size)
			client.waitFor(t, "answered")
		}
		client.do(t, "note data hello")
		daemon.waitFor(t, "note client.foreign hello")
		client.wantNone(t, "failed")
		client.wantNone(t, "disconnected")
		daemon.wantNone(t, "reset")
	})
}

// Our link opens a session with a foreign ROUTER and makes calls. The ROUTER also sends an unsolicited message.
func TestForeignRouter(t *testing.T) {
	eachScheme(t, func(t *testing.T, endpoint string, start starter) {
		daemon := start(t, "bind", "osd.1", 7, settings{"data": endpoint})
		to := messenger.Peer{Entity: named(t, "osd.1"), GID: 7, Addrs: daemon.bound(t, "data")}
		client := startZeph(t, "client.ours", 9, nil)
		link := client.Link(to, wire.Data)
		for _, size := range sizes(endpoint) {
			if err := client.call(link, size); err != nil {
				t.Fatalf("%d bytes: %v", size, err)
			}
		}
		daemon.waitFor(t, "session data client.ours 9")
		if err := link.Send(note("hello")); err != nil {
			t.Fatal(err)
		}
		daemon.waitFor(t, "note data client.ours hello")
		daemon.do(t, "note data welcome")
		client.waitFor(t, "note osd.1 welcome")
		client.wantNone(t, "reset")
	})
}

// The number and size of concurrent calls. Their total size fits in our control queue (16 MiB), but exceeds the
// flow-control windows of both our side (8 MiB) and the foreign implementations (4 MiB).
const (
	atOnce = 30
	each   = 500_000
)

// Flow control works in both directions with a foreign DEALER: its requests wait for credit from us, and our replies
// wait for credit from it.
func TestCreditForForeigners(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := startZeph(t, "mon.a", 7, map[string]string{"control": "tcp://127.0.0.1:0"})
		client := start(t, "connect", "osd.3", 9, daemon.Addrs())
		client.waitFor(t, "session control mon.a")
		client.do(t, "call control %d %d", each, atOnce)
		client.waitFor(t, "answered")
		client.wantNone(t, "failed")
		daemon.wantNone(t, "reset")
	})
}

// Flow control works in both directions with a foreign ROUTER: our calls wait for credit from it, and its replies wait
// for credit from us.
func TestCreditOfForeigners(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := start(t, "bind", "mon.a", 7, settings{"control": "tcp://127.0.0.1:0"})
		client := startZeph(t, "osd.3", 9, nil)
		link := client.Link(messenger.Peer{Entity: named(t, "mon.a"), Addrs: daemon.bound(t, "control")}, wire.Control)
		errs := make(chan error, atOnce)
		for range atOnce {
			go func() { errs <- client.call(link, each) }()
		}
		for range atOnce {
			if err := <-errs; err != nil {
				t.Error(err)
			}
		}
		if n := client.Stats().Classes[wire.Control].CreditWaits; n == 0 {
			t.Error("no message waited for credit")
		}
		client.wantNone(t, "reset")
	})
}

// An empty frame ends the session of a foreign DEALER and affects no other session. The DEALER reconnects, which libzmq
// does automatically, and opens a new session.
func TestForeignPeerSendsEmptyFrame(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := startZeph(t, "osd.1", 7, map[string]string{"data": "tcp://127.0.0.1:0"})
		to := settings{"data": daemon.Addrs()["data"]}
		honest := start(t, "connect", "client.honest", 8, to)
		honest.waitFor(t, "session data")
		foolish := start(t, "connect", "client.foolish", 9, to)
		foolish.waitFor(t, "session data")
		foolish.do(t, "blank data")
		daemon.waitFor(t, "reset data client.foolish 9: malformed")
		foolish.waitFor(t, "disconnected data")
		foolish.do(t, "reconnect")
		foolish.waitFor(t, "session data")
		for _, client := range []*foreignPeer{foolish, honest} {
			client.do(t, "call data 1000 1")
			client.waitFor(t, "answered")
		}
		honest.wantNone(t, "disconnected")
	})
}
