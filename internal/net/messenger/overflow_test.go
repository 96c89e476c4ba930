package messenger_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// logLines passes each line of a log to a channel, unless that is full.
type logLines chan string

func (l logLines) Write(b []byte) (int, error) {
	select {
	case l <- string(b):
	default:
	}
	return len(b), nil
}

// The client reserves nothing for its replies, and stops reading at the first.
func TestOverflowIsLogged(t *testing.T) {
	t.Parallel()
	transport, log := inproc.New(), make(logLines, 1)
	start := func(name string, cfg messenger.Config) *messenger.Messenger {
		cfg.Entity, _ = wire.ParseEntity(name)
		cfg.GID, cfg.Transport = 1, transport
		m, err := messenger.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { m.Close(t.Context()) })
		return m
	}
	bulk := make([]byte, 1<<20)
	cfg := messenger.Config{
		Listen: map[string]string{"data": "inproc://*"},
		Log:    slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn})),
		Handler: func(m *messenger.Message) {
			m.Reply(&messenger.Message{Body: m.Body, Bulk: bulk})
			m.Release()
		},
	}
	cfg.Limits.Stall = testenv.Patience
	osd, client := start("osd.3", cfg), start("client.slow", messenger.Config{})
	entity, _ := wire.ParseEntity("osd.3")
	link := client.Link(messenger.Peer{Entity: entity, GID: 1, Addrs: osd.Addrs()}, wire.Data)
	for range 500 {
		request := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{})}
		link.Go(request, 0, func(reply *messenger.Message, err error) {
			if err == nil {
				<-t.Context().Done()
				reply.Release()
			}
		})
	}
	select {
	case line := <-log:
		if !strings.Contains(line, "overflowed") || !strings.Contains(line, "client.slow") {
			t.Errorf("logged %s", line)
		}
	case <-time.After(testenv.Patience):
		t.Error("nothing was logged")
	}
}
