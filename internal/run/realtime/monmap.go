package realtime

import (
	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// subscribe subscribes to the hints of the current monitors, and cancels the subscriptions to former ones.
func (r *run) subscribe() {
	next := make(map[string]*messenger.Subscription)
	for at, peers := range r.publishers() {
		if next[at] = r.subscriptions[at]; next[at] == nil {
			next[at] = r.messengerFor(peers[0].Entity).SubscribeToAny(peers, r.w.cfg.Hear...)
		}
		delete(r.subscriptions, at)
	}
	for _, gone := range r.subscriptions {
		gone.Close()
	}
	r.subscriptions = next
}

// publishers returns the monitors to subscribe to, keyed by name and endpoint. A daemon subscribes to every monitor,
// but a client subscribes to only one at a time, because there may be thousands of clients. Missing a hint is harmless,
// because a client requests newer maps whenever an operation stalls.
func (r *run) publishers() map[string][]messenger.Peer {
	all := make(map[string][]messenger.Peer)
	if len(r.w.cfg.Hear) == 0 {
		return all
	}
	names, peers := "", []messenger.Peer(nil)
	for _, to := range r.w.cfg.Monitors {
		addrs := addrsOn(to.Addrs, "")
		name := to.Entity.String() + " " + addrs[messenger.Hints] + "\n"
		if addrs[messenger.Hints] == "" || all[name] != nil {
			continue
		}
		peer := messenger.Peer{Entity: to.Entity, Addrs: addrs}
		all[name] = []messenger.Peer{peer}
		names, peers = names+name, append(peers, peer)
	}
	if r.w.cfg.Entity.Kind() == wire.Client && len(peers) > 0 {
		return map[string][]messenger.Peer{names: peers}
	}
	return all
}

// newMonmap applies a newer monmap from the core, and passes it to Config.Monmap.
func (l *loop) newMonmap(e core.NewMonmap) {
	mons := core.MonDests(&e.Monmap)
	l.cfg.Monitors = mons
	l.search.found.Store(nil)
	if l.identity != nil {
		l.identity.mons.Store(&mons)
	}
	l.currentRun().subscribe()
	if l.cfg.Monmap != nil {
		l.cfg.Monmap(&e.Monmap)
	}
}
