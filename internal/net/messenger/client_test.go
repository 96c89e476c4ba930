package messenger_test

import (
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// Tests of the behavior that lets thousands of clients share the same monitors.

// monitor starts a messenger that listens at two fixed endpoints.
func monitor(t *testing.T, n messenger.Transport, name string) *messenger.Messenger {
	t.Helper()
	m, err := messenger.New(messenger.Config{
		Entity: named(t, name), GID: 1, Transport: n,
		Listen: map[string]string{"control": "inproc://" + name, messenger.Hints: "inproc://" + name + ".hints"},
		Handler: func(m *messenger.Message) {
			m.Reply(new(messenger.Message))
			m.Release()
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func named(t *testing.T, name string) wire.Entity {
	t.Helper()
	e, err := wire.ParseEntity(name)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// A lazy link whose session has ended connects again only when it is used.
func TestLazyLink(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := inproc.New()
		mon := monitor(t, n, "mon.a")
		client, err := messenger.New(messenger.Config{Entity: named(t, "client.x"), GID: 2, Transport: n, Lazy: true})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close(t.Context())
		link := client.Link(messenger.Peer{Entity: named(t, "mon.a"), Addrs: mon.Addrs()}, wire.Control)
		call := func() {
			t.Helper()
			answer, err := link.Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, new(wire.Echo))})
			if err != nil {
				t.Fatal(err)
			}
			answer.Release()
		}
		call()

		mon.Close(t.Context())
		time.Sleep(time.Second)
		mon = monitor(t, n, "mon.a")
		defer mon.Close(t.Context())
		time.Sleep(time.Minute)
		if synctest.Wait(); link.Up() {
			t.Error("the link has connected without a message to send")
		}
		call()
	})
}

// At the limit on client sessions, an idle one gives way to a new client, a busy one does not, and daemons always connect.
func TestClientLimit(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := inproc.New()
		held := make(chan *messenger.Message, 1)
		mon, err := messenger.New(messenger.Config{
			Entity: named(t, "mon.a"), GID: 1, Transport: n, Limits: messenger.Limits{Clients: 1},
			Listen:  map[string]string{"control": "inproc://mon.a"},
			Handler: func(m *messenger.Message) { held <- m },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer mon.Close(t.Context())
		// connects sends requests as a new peer until one arrives, and returns it unanswered.
		connects := func(name string) *messenger.Message {
			peer, err := messenger.New(messenger.Config{Entity: named(t, name), GID: 2, Transport: n, Lazy: true})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { peer.Close(t.Context()) })
			link := peer.Link(messenger.Peer{Entity: named(t, "mon.a"), Addrs: mon.Addrs()}, wire.Control)
			for range 5 {
				ask := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, new(wire.Echo))}
				link.Go(ask, time.Minute, func(answer *messenger.Message, err error) {
					if err == nil {
						answer.Release()
					}
				})
				select {
				case m := <-held:
					return m
				case <-time.After(time.Second):
				}
			}
			link.Close()
			return nil
		}
		answer := func(what string, m *messenger.Message) {
			if m == nil {
				t.Fatalf("%s cannot connect", what)
			}
			m.Reply(new(messenger.Message))
			m.Release()
		}
		busy := connects("client.busy")
		if connects("client.second") != nil {
			t.Fatal("a client has replaced one that waits for a reply")
		}
		answer("a daemon", connects("osd.1"))
		answer("the first client", busy)
		answer("a client that finds an idle session", connects("client.third"))
	})
}

// A subscription to several publishers connects to one of them at a time. It switches to another publisher when the
// connection closes or goes silent.
func TestSubscribeToAny(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := inproc.New()
		mons := []*messenger.Messenger{monitor(t, n, "mon.a"), monitor(t, n, "mon.b"), monitor(t, n, "mon.c")}
		var peers []messenger.Peer
		for i, m := range mons {
			defer m.Close(t.Context())
			peers = append(peers, messenger.Peer{Entity: named(t, []string{"mon.a", "mon.b", "mon.c"}[i]), Addrs: m.Addrs()})
		}
		hints := 0
		client, err := messenger.New(messenger.Config{Entity: named(t, "client.x"), GID: 2, Transport: n, Handler: func(m *messenger.Message) {
			hints++
			m.Release()
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close(t.Context())
		client.SubscribeToAny(peers, wire.TypeMapHint)

		// chosen has every publisher except the one at index mute publish for ten seconds. It returns the index of the
		// publisher that the client ends up subscribed to.
		chosen := func(mute int) int {
			t.Helper()
			for range 10 {
				time.Sleep(time.Second)
				for i, m := range mons {
					if i != mute {
						m.Publish(&messenger.Message{Header: wire.Header{Type: wire.TypeMapHint}, Body: wire.AppendBody(nil, new(wire.MapHint))})
					}
				}
			}
			synctest.Wait()
			all := []int{}
			for i, m := range mons {
				if m.Stats().Subscribers > 0 {
					all = append(all, i)
				}
			}
			if len(all) != 1 {
				t.Fatalf("the client subscribes to %v, want one publisher", all)
			}
			return all[0]
		}
		first := chosen(-1)
		if hints < 9 || hints > 10 {
			t.Errorf("%d hints arrived, want 10", hints)
		}
		second := chosen(first)
		if second == first {
			t.Error("the client stays with a silent publisher")
		}
		mons[second].Close(t.Context())
		if third := chosen(-1); third == second {
			t.Error("the client stays with a publisher that has ended")
		}
	})
}
