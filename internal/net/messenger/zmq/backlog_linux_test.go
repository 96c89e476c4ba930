package zmq_test

import (
	"context"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// A large send buffer does not hide a peer that has stopped reading.
func TestBacklogShowsWithLargeBuffers(t *testing.T) {
	t.Parallel()
	for _, size := range []int{zmq.KernelSize, 4 << 20} {
		stalled := make(chan struct{})
		start := func(cfg messenger.Config) *messenger.Messenger {
			cfg.Transport = zmq.New(zmq.Settings{SendBuffer: size, ReceiveBuffer: 64 << 10, Unacknowledged: maxWait})
			cfg.GID, cfg.Limits = 1, messenger.Limits{Hello: maxWait, Stall: maxWait}
			m, err := messenger.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { m.Close(context.Background()) })
			return m
		}
		osd := start(messenger.Config{
			Entity: entityNamed(t, "osd.0"), Listen: map[string]string{"data": "tcp://127.0.0.1:0"},
			Handler: func(m *messenger.Message) {
				defer m.Release()
				if len(m.Bulk) == 0 {
					close(stalled)
					<-t.Context().Done()
				}
			},
		})
		peer := messenger.Peer{Entity: entityNamed(t, "osd.0"), GID: 1, Addrs: osd.Addrs()}
		link := start(messenger.Config{Entity: entityNamed(t, "client.a")}).Link(peer, wire.Data)
		for _, bytes := range []int{0, 900 << 10} { // one system call could write all of it
			echo := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Bulk: make([]byte, bytes)}
			if err := link.Send(echo); err != nil {
				t.Fatal(err)
			}
			<-stalled
		}
		isFast, _ := link.Session().SendsFast()
		if d := link.Session().Downlink(); !d.IsBacklogged || isFast {
			t.Errorf("send buffer %d: %+v, fast %v", size, d, isFast)
		}
	}
}
