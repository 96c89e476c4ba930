package realtime

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"zeph/pkg/wire"
)

// warnIfOpen logs a one-time warning if this daemon serves clients without authentication and is reachable from other
// machines.
func (w *World) warnIfOpen() {
	id := w.identity
	isGuarded := id != nil && (id.isStarting() || id.demand.Load().Clients)
	if w.cfg.Entity.Kind() == wire.Client || isGuarded {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.listeners.byName)) {
		if at := w.listeners.byName[name].listener.Endpoint(); isBeyondLoopback(at) {
			w.open.Do(func() {
				w.cfg.Logger.Warn("the cluster does not require authentication: anyone who can reach this daemon can read and change everything; use a trusted network, or see docs/operate/secure.md", "endpoint", at)
			})
			return
		}
	}
}

// isBeyondLoopback reports whether other machines may reach an endpoint.
func isBeyondLoopback(endpoint string) bool {
	at, ok := strings.CutPrefix(endpoint, "tcp://")
	host, _, err := net.SplitHostPort(at)
	addr, err2 := netip.ParseAddr(host)
	return ok && err == nil && err2 == nil && !addr.IsLoopback()
}
