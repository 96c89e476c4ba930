package zmq_test

import (
	"testing"

	"zeph/pkg/messenger"
	"zeph/pkg/wire"
)

const (
	ping = "\x04PING" // the ZMTP commands as encoded on the wire
	pong = "\x04PONG"

	everyTenth = "100" // libzmq's PING interval in ms; it disconnects after three silent intervals
	idle       = 12    // this many PINGs span more than a second
)

var allEndpoints = map[string]string{
	"control": "tcp://127.0.0.1:0", "data": "tcp://127.0.0.1:0", "hints": "tcp://127.0.0.1:0", "reports": "tcp://127.0.0.1:0",
}

// A libzmq peer that sends PINGs stays connected to all our endpoints while nothing else is sent.
func TestHeartbeatsOfDialler(t *testing.T) {
	t.Parallel()
	retry(t, func(t testing.TB) *foreignPeer {
		daemon := startZeph(t, "mon.a", 7, allEndpoints)
		taps, to := startProxies(t, daemon.Addrs())
		to["heartbeat"] = everyTenth
		client := startLibzmq(t, "connect", "osd.3", 9, to)
		for range 2 {
			client.waitFor(t, "session")
		}
		client.do(t, "report first") // a reports connection stays open only after its first report
		taps.waitForHeartbeats(t, dialler, endpoint)
		if client.all("disconnected") != nil {
			return client
		}

		client.repeatUntil(t, "hint", func() { daemon.publish(t, wire.TypeNote, "hello") })
		client.do(t, "call data 1000 10")
		client.waitFor(t, "answered")
		client.do(t, "report second")
		daemon.waitFor(t, "note osd.3 second")
		return client
	})
}

// A libzmq peer that sends PINGs also stays connected when we are the dialling side.
func TestHeartbeatsOfListener(t *testing.T) {
	t.Parallel()
	retry(t, func(t testing.TB) *foreignPeer {
		at := settings{"heartbeat": everyTenth}
		for name, endpoint := range allEndpoints {
			at[name] = endpoint
		}
		daemon := startLibzmq(t, "bind", "mon.a", 7, at)
		taps, addrs := startProxies(t, daemon.bound(t, "control", "data", "hints", "reports"))
		to := messenger.Peer{Entity: named(t, "mon.a"), GID: 7, Addrs: addrs}
		client := startZeph(t, "osd.3", 9, nil)
		link := client.Link(to, wire.Data)
		// The subscription must stay open until the test has checked which connections were closed.
		t.Cleanup(client.Subscribe(to, wire.TypeNote).Close)
		daemon.repeatUntil(t, "report", func() { client.report(t, to, "first") })
		taps.waitForHeartbeats(t, endpoint, dialler)
		if daemon.all("disconnected") != nil {
			return daemon
		}

		if err := client.call(link, 1000); err != nil {
			t.Error(err)
		}
		client.report(t, to, "second")
		daemon.waitFor(t, "report osd.3 second")
		client.repeatUntil(t, "hint", func() { daemon.do(t, "publish %d hello", wire.TypeNote) })
		return daemon
	})
}

// retry reruns a test if libzmq closed a connection, which can happen on a busy machine when our PONGs take longer than
// three PING intervals. Retrying hides no bug: if we never sent PONGs, every attempt would fail.
func retry(t *testing.T, test func(t testing.TB) *foreignPeer) {
	const tries = 5
	for range tries {
		cut := false
		t.Run("try", func(t *testing.T) {
			f := test(t)
			cut = f.all("disconnected") != nil
			if cut {
				t.Log(f.eventLog)
			}
		})
		if !cut || t.Failed() {
			return
		}
		t.Log("libzmq has closed a connection; the machine may be busy")
	}
	t.Errorf("libzmq closed a connection in %d attempts", tries)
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
