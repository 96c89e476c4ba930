package realtime

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var background = context.Background()

// run is one incarnation of the daemon: a gid and the messengers that use that gid.
type run struct {
	w   *World
	gid wire.GID
	// keyed by network: "public" and "cluster" in an OSD, "" in other processes
	nets     map[string]*messenger.Messenger
	replaced atomic.Bool // another incarnation has replaced this one, or the world is stopping
	links    links
	// keyed by the publishing monitors' names and endpoints; used only by the loop
	subscriptions map[string]*messenger.Subscription

	mu      sync.Mutex
	inbound map[linkKey]*messenger.Session // newest inbound session, by peer incarnation and class
}

// startRun creates the messengers of an incarnation. Peers may connect as soon as the messengers exist.
func (w *World) startRun(gid wire.GID) error {
	r := &run{w: w, gid: gid, nets: make(map[string]*messenger.Messenger), inbound: make(map[linkKey]*messenger.Session)}
	r.links.by = make(map[linkKey]*link)
	for _, name := range w.networks() {
		m, err := messenger.New(w.messengerConfig(r, name))
		if err != nil {
			r.close(background)
			return err
		}
		r.nets[name] = m
	}
	r.subscribe()
	w.mu.Lock()
	w.run = r
	w.mu.Unlock()
	return nil
}

// networks returns the names of the networks that the daemon uses.
func (w *World) networks() []string {
	if w.cfg.Entity.Kind() == wire.OSD {
		return []string{public, cluster}
	}
	return []string{""}
}

// messengerConfig returns the configuration of an incarnation's messenger for a network.
func (w *World) messengerConfig(r *run, network string) messenger.Config {
	w.mu.Lock()
	w.messengersMade++
	first := w.messengersMade << 40 // keeps session numbers unique across messengers
	w.mu.Unlock()
	listen := make(map[string]string)
	for name := range w.cfg.Listen {
		if n, inner := split(name); n == network {
			listen[inner] = name // sharedListeners.Listen takes names instead of addresses
		}
	}
	var party *messenger.Party
	if w.identity != nil {
		party = w.identity.party()
	}
	return messenger.Config{
		Entity: w.cfg.Entity, GID: r.gid, Auth: party, FSID: w.cfg.FSID, Copy: w.cfg.Copy, Transport: w.listeners, Listen: listen,
		Handler:    func(m *messenger.Message) { r.handle(m, first) },
		OnReport:   r.handleReport,
		OnPeer:     func(e messenger.PeerEvent) { r.onPeerEvent(e, first) },
		OnBacklog:  w.onBacklog,
		AfterBurst: w.afterBurst,
		Lazy:       w.cfg.Entity.Kind() == wire.Client, // there may be thousands of clients, and most of them are idle
		Limits:     w.limits(), Budget: w.messageMemory, Replies: w.replies,
		Software: w.cfg.Software, Tap: &w.tap, Log: w.cfg.Logger, Poison: w.cfg.Poison,
	}
}

// currentRun returns the current incarnation, or nil before and after Run.
func (w *World) currentRun() *run {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.run
}

// rename starts a new incarnation with the gid given in e. The old incarnation flushes its send queues and stops in the
// background.
func (l *loop) rename(e core.Rename) error {
	old := l.currentRun()
	if old.gid == e.GID {
		return nil
	}
	old.replaced.Store(true)
	if err := l.startRun(e.GID); err != nil {
		return err
	}
	l.endingRuns.Go(func() { old.close(background) })
	return nil
}

// endRuns stops all incarnations and waits for them to finish.
func (w *World) endRuns() {
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	if w.dropQueued.Load() {
		cancel() // drop the queued messages
	}
	w.mu.Lock()
	r := w.run
	w.run = nil
	w.mu.Unlock()
	r.replaced.Store(true)
	r.close(ctx)
	w.endingRuns.Wait()
	w.tapReads.Wait()
}

// close flushes the queued messages, giving up when ctx is done, and then waits for all sessions to close.
func (r *run) close(ctx context.Context) {
	var all sync.WaitGroup
	for _, m := range r.nets {
		all.Go(func() { m.Close(ctx) })
	}
	all.Wait()
}

// messengerFor returns the messenger for messages to an entity. OSDs talk to each other on the
// cluster network.
func (r *run) messengerFor(to wire.Entity) *messenger.Messenger { return r.nets[r.ownNetwork(to)] }

// ownNetwork returns the key in r.nets of the network on which this daemon reaches an entity.
func (r *run) ownNetwork(to wire.Entity) string {
	switch {
	case r.w.cfg.Entity.Kind() != wire.OSD:
		return ""
	case to.Kind() == wire.OSD:
		return cluster
	}
	return public
}

// peerNetwork returns the network name under which an entity lists the addresses that this daemon should dial.
func (r *run) peerNetwork(to wire.Entity) string {
	switch {
	case to.Kind() != wire.OSD:
		return ""
	case r.w.cfg.Entity.Kind() == wire.OSD:
		return cluster
	}
	return public
}

// addrsOn returns the addresses on one network, keyed by the messenger's endpoint names.
func addrsOn(addrs []osdmap.Addr, network string) map[string]string {
	m := make(map[string]string)
	for _, a := range addrs {
		if n, inner := split(a.Name); n == network {
			m[inner] = a.Addr
		}
	}
	return m
}

// Addrs returns the endpoints at which peers connect, sorted by name.
func (w *World) Addrs() []osdmap.Addr {
	var all []osdmap.Addr
	for name, l := range w.listeners.byName {
		host := w.cfg.PublicHost
		if n, _ := split(name); n == cluster {
			host = w.cfg.ClusterHost
		}
		all = append(all, osdmap.Addr{Name: name, Addr: announced(l.listener.Endpoint(), host)})
	}
	slices.SortFunc(all, func(a, b osdmap.Addr) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// announced returns the endpoint to advertise to peers. It replaces a wildcard host with the given one.
func announced(endpoint, host string) string {
	for _, any := range []string{"tcp://0.0.0.0:", "tcp://[::]:"} {
		if port, ok := strings.CutPrefix(endpoint, any); ok && host != "" {
			if strings.Contains(host, ":") {
				host = "[" + host + "]"
			}
			return "tcp://" + host + ":" + port
		}
	}
	return endpoint
}

// coreError converts a call's error to one of the errors defined in package core. If a session was closed because of a
// *wire.Error, only that error's text is kept, so that the core does not mistake it for the peer's reply to the call.
func coreError(err error) error {
	if err == core.ErrBusy || err == core.ErrStill {
		return err
	}
	for _, e := range []struct{ from, to error }{
		{messenger.ErrDown, core.ErrDown},
		{messenger.ErrQueueFull, core.ErrQueueFull},
		{messenger.ErrRequestID, core.ErrQueueFull},
		{messenger.ErrTooLarge, core.ErrTooLarge},
		{messenger.ErrReset, core.ErrReset},
		{messenger.ErrClosed, core.ErrReset},
		{context.DeadlineExceeded, core.ErrTimeout},
		{context.Canceled, core.ErrTimeout},
	} {
		if errors.Is(err, e.from) {
			return withDetail(e.to, e.from, err)
		}
	}
	return err // a reply that could not be parsed
}

func withDetail(e, from, cause error) error {
	if cause == from {
		return e
	}
	refusal, refused := errors.AsType[*wire.Error](cause)
	return &detailedError{
		error: e, detail: strings.TrimPrefix(cause.Error(), from.Error()+": "),
		otherFSID: refused && refusal.Code == wire.WrongCluster, tooOld: errors.Is(cause, compat.ErrTooOld),
	}
}

// detailedError wraps one of package core's errors and adds the text of its cause.
type detailedError struct {
	error
	detail    string
	otherFSID bool // the handshake has shown that the peer belongs to another cluster
	tooOld    bool // it has shown that the peer runs a release that is too old
}

func (c *detailedError) Is(target error) bool {
	return (c.otherFSID && target == wire.WrongCluster) || (c.tooOld && target == compat.ErrTooOld)
}

func (c *detailedError) Error() string { return c.error.Error() + ": " + c.detail }

func (c *detailedError) Unwrap() error { return c.error }
