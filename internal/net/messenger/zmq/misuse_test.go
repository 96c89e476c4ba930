package zmq

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// loggedLines receives the lines of a log.
type loggedLines chan string

func (l loggedLines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// The usual mistakes in a new client each cause a warning that says what to do.
func TestMisuseIsLogged(t *testing.T) {
	t.Parallel()
	greeting := greetingWith(10, 3)
	for advice, sent := range map[string][]byte{
		"speak ZMTP 3.0":      greetingWith(10, 1),
		"use a DEALER socket": slices.Concat(greeting, plainReady("REQ")),
		"without a delimiter": slices.Concat(greeting, plainReady("DEALER"), []byte{1, 0}),
	} {
		for _, transport := range []messenger.Transport{New(Settings{}), NewZMQ4(Settings{})} {
			if line := warningAbout(t, transport, sent); !strings.Contains(line, advice) {
				t.Errorf("%q is not in %q", advice, line)
			}
		}
	}
}

// warningAbout sends bytes to a new daemon, and returns its first warning.
func warningAbout(t *testing.T, transport messenger.Transport, sent []byte) string {
	lines := make(loggedLines, 10)
	osd, _ := wire.ParseEntity("osd.0")
	cfg := messenger.Config{
		Entity: osd, GID: 1, Transport: transport, Listen: map[string]string{"data": "tcp://127.0.0.1:0"},
		Handler: func(m *messenger.Message) { m.Release() },
		Log:     slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelWarn})),
	}
	cfg.Limits.Hello = patience
	m, err := messenger.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close(t.Context())
	c, err := net.Dial("tcp", strings.TrimPrefix(m.Addrs()["data"], "tcp://"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write(sent); err != nil {
		t.Fatal(err)
	}
	select {
	case line := <-lines:
		return line
	case <-time.After(patience):
		return ""
	}
}
