package zmq_test

import (
	"context"
	"fmt"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// endpointsOf returns an address of the given kind for each endpoint that the tests use.
func endpointsOf(t testing.TB, scheme string) map[string]string {
	at := make(map[string]string)
	for name := range allEndpoints {
		at[name] = schemes[scheme](t)
	}
	return at
}

// eachRestart runs a test over TCP and over Unix sockets.
func eachRestart(t *testing.T, test func(t *testing.T, at map[string]string, start starter)) {
	for _, scheme := range []string{"IPv4", "ipc"} {
		t.Run(scheme, func(t *testing.T) {
			eachImplementation(t, func(t *testing.T, start starter) { test(t, endpointsOf(t, scheme), start) })
		})
	}
}

// Our daemon exits, and another one starts at the same endpoints. A foreign client sees its connections end, reconnects
// (libzmq does so automatically), and opens a new session.
func TestOurDaemonRestarts(t *testing.T) {
	eachRestart(t, func(t *testing.T, at map[string]string, start starter) {
		daemon := startZeph(t, "mon.a", 7, at)
		client := start(t, "connect", "osd.3", 9, daemon.Addrs())
		for run := range 3 {
			for range 2 {
				client.waitFor(t, "session")
			}
			client.do(t, "call data 100000 10")
			client.waitFor(t, "answered")
			text := fmt.Sprint("r", run)
			daemon.repeatUntil(t, "note osd.3 "+text, func() { client.do(t, "report %s", text) })
			text = fmt.Sprint("h", run)
			client.repeatUntil(t, "hint mon.a 5 "+text, func() { daemon.publish(t, wire.TypeNote, text) })

			addrs := daemon.Addrs()
			_ = daemon.Close(context.Background())
			client.waitFor(t, "disconnected")
			daemon = startZeph(t, "mon.a", 8+run, addrs)
			client.do(t, "reconnect")
		}
	})
}

// A foreign daemon is killed and restarted at the same endpoints. Our links, subscription and reports reconnect
// automatically.
func TestForeignDaemonRestarts(t *testing.T) {
	eachRestart(t, func(t *testing.T, at map[string]string, start starter) {
		names := []string{"control", "data", "hints", "reports"}
		daemon := start(t, "bind", "mon.a", 7, at)
		addrs := daemon.bound(t, names...)
		to := messenger.Peer{Entity: named(t, "mon.a"), Addrs: addrs} // accept any incarnation
		client := startZeph(t, "osd.3", 9, nil)
		link := client.Link(to, wire.Data)
		defer client.Subscribe(to, wire.TypeNote).Close()
		for run := range 3 {
			client.waitFor(t, "up data mon.a")
			if err := client.call(link, 100000); err != nil {
				t.Fatal(err)
			}
			text := fmt.Sprint("h", run)
			client.repeatUntil(t, "hint mon.a "+text, func() { daemon.do(t, "publish %d %s", wire.TypeNote, text) })
			text = fmt.Sprint("r", run)
			daemon.repeatUntil(t, "report osd.3 "+text, func() { client.report(t, to, text) })

			daemon.kill()
			client.waitFor(t, "reset data mon.a")
			daemon = start(t, "bind", "mon.a", 8+run, addrs)
			daemon.bound(t, names...)
		}
		client.wantNone(t, "complaint")
	})
}

// A foreign client is killed and restarted with the same name. Our daemon ends its sessions, and opens new ones.
func TestForeignClientRestarts(t *testing.T) {
	eachImplementation(t, func(t *testing.T, start starter) {
		daemon := startZeph(t, "mon.a", 7, endpointsOf(t, "IPv4"))
		for run := range 3 {
			client := start(t, "connect", "osd.3", 9+run, daemon.Addrs())
			for range 2 {
				client.waitFor(t, "session")
			}
			client.do(t, "call data 100000 10")
			client.waitFor(t, "answered")
			client.kill()
			daemon.waitFor(t, "reset")
			daemon.waitFor(t, "reset")
		}
		until(t, "no subscribers are left", func() bool { return daemon.Stats().Subscribers == 0 })
	})
}
