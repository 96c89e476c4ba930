package messenger_test

import (
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/pkg/wire"
)

// Pings are padded to a full packet, including a ping that was queued before the connection was established. The
// padding respects the peer's limit: older releases accept heartbeats of at most 1 KiB, and close the session on a
// longer one.
func TestPingsArePadded(t *testing.T) {
	for _, tt := range []struct{ accepts, want int }{{wire.MaxHeartbeatFrame, wire.FullPacket}, {1 << 10, 1 << 10}} {
		network := inproc.New()
		sizes := make(chan int, 2)
		peer := messenger.Config{Entity: entity(t, "osd.1"), GID: 1, Transport: network, Listen: map[string]string{"heartbeat": "inproc://*"},
			Handler: func(m *messenger.Message) {
				n := wire.HeaderSize + len(m.Body) + len(m.Bulk)
				sizes <- n
				m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.Pong{}), Fill: n})
				m.Release()
			}}
		peer.Limits.Class[wire.Heartbeat].Message = tt.accepts
		listener, err := messenger.New(peer)
		if err != nil {
			t.Fatal(err)
		}
		dialler, err := messenger.New(messenger.Config{Entity: entity(t, "osd.2"), GID: 2, Transport: network})
		if err != nil {
			t.Fatal(err)
		}
		link := dialler.Link(messenger.Peer{Entity: peer.Entity, GID: 1, Addrs: listener.Addrs()}, wire.Heartbeat)
		for range 2 {
			ping := messenger.Message{Header: wire.Header{Type: wire.TypePing}, Body: wire.AppendBody(nil, &wire.Ping{Sent: 7}), Fill: wire.FullPacket}
			answer, err := link.Call(t.Context(), &ping)
			if err != nil {
				t.Fatal(err)
			}
			if got, back := <-sizes, wire.HeaderSize+len(answer.Body)+len(answer.Bulk); got != tt.want || back != tt.want {
				t.Errorf("a peer that accepts %d bytes got %d and answered with %d, want %d", tt.accepts, got, back, tt.want)
			}
			answer.Release()
		}
		dialler.Close(t.Context())
		listener.Close(t.Context())
	}
}
