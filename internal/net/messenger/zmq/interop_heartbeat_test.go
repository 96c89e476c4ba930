package zmq_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

const (
	ping = "\x04PING" // the ZMTP commands as encoded on the wire
	pong = "\x04PONG"

	idle = 12 // this many PINGs span more than a second
)

var allEndpoints = map[string]string{
	"control": "tcp://127.0.0.1:0", "data": "tcp://127.0.0.1:0", "hints": "tcp://127.0.0.1:0", "reports": "tcp://127.0.0.1:0",
}

// A libzmq peer that sends PINGs stays connected to all our endpoints while nothing else is sent.
func TestHeartbeatsOfDialler(t *testing.T) {
	t.Parallel()
	daemon := startZeph(t, "mon.a", 7, allEndpoints)
	taps, to := startProxies(t, daemon.Addrs())
	client := startLibzmq(t, "connect", "osd.3", 9, withHeartbeats(to))
	for range 2 {
		client.waitFor(t, "session")
	}
	client.do(t, "report first") // a reports connection stays open only after its first report
	taps.waitForHeartbeats(t, dialler, endpoint)
	client.expectConnected(t)

	client.repeatUntil(t, "hint", func() { daemon.publish(t, wire.TypeNote, "hello") })
	client.do(t, "call data 1000 10")
	client.waitFor(t, "answered")
	client.do(t, "report second")
	daemon.waitFor(t, "note osd.3 second")
	client.expectConnected(t)
}

// A libzmq peer that sends PINGs also stays connected when we are the dialling side.
func TestHeartbeatsOfListener(t *testing.T) {
	t.Parallel()
	daemon := startLibzmq(t, "bind", "mon.a", 7, withHeartbeats(maps.Clone(allEndpoints)))
	taps, addrs := startProxies(t, daemon.bound(t, "control", "data", "hints", "reports"))
	to := messenger.Peer{Entity: named(t, "mon.a"), GID: 7, Addrs: addrs}
	client := startZeph(t, "osd.3", 9, nil)
	link := client.Link(to, wire.Data)
	// The subscription must stay open until the test has checked which connections were closed.
	t.Cleanup(client.Subscribe(to, wire.TypeNote).Close)
	daemon.repeatUntil(t, "report", func() { client.report(t, to, "first") })
	taps.waitForHeartbeats(t, endpoint, dialler)
	daemon.expectConnected(t)

	if err := client.call(link, 1000); err != nil {
		t.Error(err)
	}
	client.report(t, to, "second")
	daemon.waitFor(t, "report osd.3 second")
	client.repeatUntil(t, "hint", func() { daemon.do(t, "publish %d hello", wire.TypeNote) })
	daemon.expectConnected(t)
}

// withHeartbeats makes libzmq send a PING every tenth of a second. It disconnects if a PONG takes longer than three
// intervals, or where deadlines are not enforced, only if there is none at all.
func withHeartbeats(s settings) settings {
	s["heartbeat"] = "100"
	s["heartbeat_timeout"] = fmt.Sprint(testenv.Limit(300 * time.Millisecond).Milliseconds())
	return s
}

func (f *foreignPeer) expectConnected(t testing.TB) {
	t.Helper()
	if f.all("disconnected") != nil {
		t.Fatalf("libzmq has closed a connection. What happened:\n%v", f.eventLog)
	}
}

// proxies maps each endpoint name to its proxy.
type proxies map[string]*proxy

func startProxies(t testing.TB, addrs map[string]string) (proxies, map[string]string) {
	all, to := make(proxies), make(map[string]string)
	for name, at := range addrs {
		all[name] = startProxy(t, at, false, ping, pong)
		to[name] = all[name].endpoint()
	}
	return all, to
}

// waitForHeartbeats waits until, at every endpoint, one side has replied to the other's PINGs for more than a second.
// It also checks that the replying side has sent no PINGs of its own.
func (ts proxies) waitForHeartbeats(t testing.TB, asks, answers int) {
	t.Helper()
	for name, p := range ts {
		until(t, "PONGs at endpoint "+name, func() bool { return p.count(answers, pong) >= idle })
		if n := p.count(answers, ping); n > 0 {
			t.Errorf("we sent %d PINGs at endpoint %s", n, name)
		}
		if n := p.count(asks, ping); n < idle {
			t.Errorf("libzmq sent %d PINGs at endpoint %s, and received more answers", n, name)
		}
	}
}
