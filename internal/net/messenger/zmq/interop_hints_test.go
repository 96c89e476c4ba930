package zmq_test

import (
	"fmt"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// wantInOrder waits for n lines that start with the given text and end with consecutive numbers from 0.
func (l *eventLog) wantInOrder(t testing.TB, begin string, n int) {
	t.Helper()
	for i := range n {
		if got := l.waitFor(t, begin); got != fmt.Sprint(i) {
			t.Fatalf("%s%s instead of %d", begin, got, i)
		}
	}
}

// Our subscription to a foreign PUB receives the Note messages in order, and no other message types.
func TestForeignPublisher(t *testing.T) {
	eachScheme(t, func(t *testing.T, endpoint string, start starter) {
		daemon := start(t, "bind", "mon.a", 7, settings{"hints": endpoint})
		to := messenger.Peer{Entity: named(t, "mon.a"), GID: 7, Addrs: daemon.bound(t, "hints")}
		client := startZeph(t, "osd.3", 9, nil)
		defer client.Subscribe(to, wire.TypeNote).Close()
		client.waitFor(t, "up hints mon.a")
		// A PUB socket does not signal that a subscription has arrived, so publish until a hint gets through.
		client.repeatUntil(t, "hint", func() { daemon.do(t, "publish %d first", wire.TypeNote) })
		for i := range 50 {
			daemon.do(t, "publish %d unwanted", wire.TypeEcho)
			daemon.do(t, "publish %d n%d", wire.TypeNote, i)
		}
		client.wantInOrder(t, "hint mon.a n", 50)
		client.wantNone(t, "hint mon.a unwanted")
		client.wantNone(t, "reset")
	})
}

// A foreign SUB receives only the hints that it subscribed to.
func TestForeignSubscriber(t *testing.T) {
	eachScheme(t, func(t *testing.T, endpoint string, start starter) {
		daemon := startZeph(t, "mon.a", 7, map[string]string{"hints": endpoint})
		client := start(t, "connect", "osd.3", 9, settings{"hints": daemon.Addrs()["hints"]})
		daemon.publishTo(t, client)
	})
}

// publishTo publishes hints until the foreign SUB receives them, and then checks their order. At the end the
// SUB unsubscribes from notes, and receives only echoes.
func (p *zephPeer) publishTo(t testing.TB, client *foreignPeer) {
	t.Helper()
	client.repeatUntil(t, "hint mon.a 4 first", func() { p.publish(t, wire.TypeEcho, "first") })
	client.repeatUntil(t, "hint mon.a 5 first", func() { p.publish(t, wire.TypeNote, "first") })
	for i := range 50 {
		p.publish(t, wire.TypePing, "unwanted")
		p.publish(t, wire.TypeNote, fmt.Sprint("n", i))
	}
	client.wantInOrder(t, "hint mon.a 5 n", 50)
	client.wantNone(t, "hint mon.a 3")

	client.do(t, "forget")
	for i, received := 0, true; received; i++ {
		p.publish(t, wire.TypeNote, fmt.Sprintf("m%d.", i))
		p.publish(t, wire.TypeEcho, fmt.Sprintf("e%d.", i))
		client.waitFor(t, fmt.Sprintf("hint mon.a 4 e%d.", i))
		received = client.all(fmt.Sprintf("hint mon.a 5 m%d.", i)) != nil
	}
	client.wantNone(t, "disconnected")
}

func (p *zephPeer) publish(t testing.TB, typ wire.Type, text string) {
	t.Helper()
	if err := p.Publish(&messenger.Message{Header: wire.Header{Type: typ}, Body: noteBody(text)}); err != nil {
		t.Error(err)
	}
}

// We send only hints that a SUB has subscribed to. If our greeting announces ZMTP 3.1, libzmq subscribes with commands
// instead of messages.
func TestSubscriptionsAsMessagesAndCommands(t *testing.T) {
	const subscribe, cancel = "\x09SUBSCRIBE", "\x06CANCEL"
	for _, newer := range []bool{false, true} {
		t.Run(fmt.Sprint("3.1=", newer), func(t *testing.T) {
			t.Parallel()
			daemon := startZeph(t, "mon.a", 7, map[string]string{"hints": "tcp://127.0.0.1:0"})
			way := startProxy(t, daemon.Addrs()["hints"], newer, subscribe, cancel, "unwanted", "forgotten")
			client := startLibzmq(t, "connect", "osd.3", 9, settings{"hints": way.endpoint()})
			daemon.publishTo(t, client)
			i := 0
			// libzmq silently drops messages that it is not subscribed to, so count them in the proxy instead.
			until(t, "notes are still sent", func() bool {
				i++
				before := way.count(endpoint, "forgotten")
				daemon.publish(t, wire.TypeNote, "forgotten")
				daemon.publish(t, wire.TypeEcho, fmt.Sprintf("after%d.", i))
				client.waitFor(t, fmt.Sprintf("hint mon.a 4 after%d.", i))
				return way.count(endpoint, "forgotten") == before
			})
			if s, c := way.count(dialler, subscribe), way.count(dialler, cancel); newer != (s == 2 && c == 1) || !newer != (s == 0 && c == 0) {
				t.Errorf("%d commands SUBSCRIBE, %d CANCEL", s, c)
			}
			if n := way.count(endpoint, "unwanted"); n > 0 {
				t.Errorf("%d hints were sent without a subscription", n)
			}
		})
	}
}
