package relay

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

const (
	// refreshTimeout limits the wait for the newest maps before a target is denied. It covers the 2 s after which the
	// relay's client gives up on one monitor and asks the next.
	refreshTimeout = 3 * time.Second
	reconnectPause = 500 * time.Millisecond
	// deniedPause replaces reconnectPause if the relay's key is missing or rejected, because the monitors audit denials.
	deniedPause = 15 * time.Second
)

// targets tracks the addresses that clients may connect to.
type targets struct {
	file      *realtime.Cluster
	connected chan struct{} // closed once the first maps have arrived

	mu      sync.Mutex
	client  *client.Client  // the latest connection, which may be closed; nil before the first
	epoch   osdmap.Epoch    // of the osdmap that allowed was built from
	allowed map[string]bool // keyed by canonical HOST:PORT
}

func newTargets(file *realtime.Cluster) *targets {
	return &targets{file: file, connected: make(chan struct{}), allowed: addresses(nil, file)}
}

// allows reports whether target, in canonical form, is the address of a daemon.
func (t *targets) allows(ctx context.Context, target string) bool {
	if ok, _ := t.lookUp(target); ok {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	select {
	case <-t.connected:
	case <-ctx.Done():
		return false
	}
	// The client library merges concurrent requests for a map, so a flood of denied targets keeps only one in flight.
	ok, c := t.lookUp(target)
	if !ok {
		_ = t.update(ctx, c, client.MapOptions{Fresh: true}) // on failure, the last known maps decide
		ok, _ = t.lookUp(target)
	}
	return ok
}

func (t *targets) lookUp(target string) (bool, *client.Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.allowed[target], t.client
}

// update waits for an osdmap and rebuilds the allowed addresses.
func (t *targets) update(ctx context.Context, c *client.Client, want client.MapOptions) error {
	m, err := c.Map(ctx, want)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if c == t.client && m.Epoch() >= t.epoch {
		t.epoch, t.allowed = m.Epoch(), addresses(m, t.file, c.Cluster())
	}
	return nil
}

// follow keeps the addresses current until ctx is done. It reconnects whenever the monitors stop replying or turn out
// to be a new cluster, which also picks up a rotated key.
func (t *targets) follow(ctx context.Context, connect func(context.Context) (*client.Client, error), log *slog.Logger) {
	failures := &limitedLog{to: log}
	for ctx.Err() == nil {
		c, err := connect(ctx)
		if err == nil {
			log.Info("connected to the monitors")
			err = t.followClient(ctx, c)
			c.Close()
		}
		if ctx.Err() == nil {
			failures.warn("cannot read the maps; only daemons that are already known are reachable", "err", err)
		}
		if client.WantsKey(err) || errors.Is(err, wire.NoAccess) {
			sleep(ctx, deniedPause)
		} else {
			sleep(ctx, reconnectPause)
		}
	}
}

// followClient applies each new map that c receives, until the monitors stop replying.
func (t *targets) followClient(ctx context.Context, c *client.Client) error {
	t.mu.Lock()
	if t.client == nil {
		close(t.connected)
	}
	t.client, t.epoch = c, 0
	t.mu.Unlock()
	for {
		// While a request waits for the next epoch, the client polls the monitors in turn. It therefore cannot get stuck
		// on a monitor that has left the quorum and serves an old map.
		t.mu.Lock()
		next := t.epoch + 1
		t.mu.Unlock()
		if t.update(ctx, c, client.MapOptions{AtLeast: next}) == nil {
			continue
		}
		if err := t.update(ctx, c, client.MapOptions{Fresh: true}); err != nil {
			return err
		}
	}
}

// addresses returns the canonical addresses of the monitors in the lists, and the public addresses of the OSDs that are
// up in m, which may be nil. A down OSD is left out because another program may have taken its port.
func addresses(m *osdmap.Map, monitors ...*realtime.Cluster) map[string]bool {
	all := make(map[string]bool)
	add := func(a osdmap.Addr) { all[canonical(strings.TrimPrefix(a.Addr, "tcp://"))] = true }
	for _, list := range monitors {
		for _, mon := range list.Dests() {
			for _, a := range mon.Addrs {
				add(a)
			}
		}
	}
	if m == nil {
		return all
	}
	for _, osd := range m.OSDs() {
		for _, a := range osd.Addrs {
			if osd.Up && strings.HasPrefix(a.Name, "public.") {
				add(a)
			}
		}
	}
	return all
}

// canonical returns the same text for all spellings of a HOST:PORT, without resolving names.
func canonical(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.Unmap().String()
	} else {
		host = strings.ToLower(host)
	}
	return net.JoinHostPort(host, cmp.Or(strings.TrimLeft(port, "0"), "0"))
}
