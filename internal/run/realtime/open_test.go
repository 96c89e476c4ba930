package realtime

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
)

func TestIsBeyondLoopback(t *testing.T) {
	t.Parallel()
	for endpoint, want := range map[string]bool{
		"tcp://127.0.0.1:7100": false, "tcp://[::1]:7100": false, "ipc:///tmp/x": false, "inproc://x": false,
		"tcp://0.0.0.0:7100": true, "tcp://[::]:7100": true, "tcp://10.0.0.1:7100": true,
	} {
		if got := isBeyondLoopback(endpoint); got != want {
			t.Errorf("%s: %v", endpoint, got)
		}
	}
}

// TestWarnIfOpen checks when a daemon warns that it is reachable without authentication. The listener is fake, so the
// test exposes no port to other machines.
func TestWarnIfOpen(t *testing.T) {
	t.Parallel()
	strict := core.Demand{Mons: true, OSDs: true, Clients: true}
	for _, c := range []struct {
		name   string
		entity string
		keys   bool
		told   *core.Demand
		want   int
	}{
		{"without keys", "osd.1", false, nil, 1},
		{"not told yet", "osd.1", true, nil, 0},
		{"keys that nobody needs", "osd.1", true, &core.Demand{}, 1},
		{"strict", "osd.1", true, &strict, 0},
		{"client", "client.a", false, nil, 0},
	} {
		var log bytes.Buffer
		cfg := Config{Entity: entity(c.entity), Transport: inproc.New(), Logger: slog.New(slog.NewTextHandler(&log, nil))}
		if c.keys {
			cfg.Auth = &Auth{Key: auth.NewKey(), Demand: strict}
		}
		w, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		w.listeners.byName["public.control"] = &sharedListener{listener: farListener{}, closed: make(chan struct{})}
		if c.told != nil {
			w.identity.demand.Store(c.told)
			w.identity.told.Store(true)
		}
		w.warnIfOpen()
		w.warnIfOpen()
		if got := strings.Count(log.String(), "does not require authentication"); got != c.want {
			t.Errorf("%s: %d warnings, want %d: %s", c.name, got, c.want, &log)
		}
		w.Close()
	}
}

// farListener pretends to listen on an address that other machines can reach.
type farListener struct{ messenger.Listener }

func (farListener) Endpoint() string { return "tcp://10.0.0.1:7100" }
func (farListener) Close() error     { return nil }
