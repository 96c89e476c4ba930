package messenger

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Messenger sends and receives the messages of one daemon or client.
type Messenger struct {
	cfg     Config
	limits  *Limits
	logger  *slog.Logger
	wirelog *wireLog
	tap     *Tap

	ctx         context.Context // cancelled when the messenger is closed
	cancel      context.CancelFunc
	running     sync.WaitGroup
	closeOnce   sync.Once
	lastSession atomic.Uint64

	acceptors map[string]*acceptor
	inbound   inbound
	clients   clientSessions
	watchdog  watchdog
	budget    *Budget // limits the memory held by received, unreleased messages
	queued    [wire.NumClasses]atomic.Int64
	publisher publisher
	stats     totals
	warned    atomic.Int64 // time of the last warning about an unauthenticated peer, in Unix nanoseconds
	misused   atomic.Int64 // time of the last warning from warnOfMisuse, in Unix nanoseconds
	metOld    atomic.Int64 // likewise, for a peer whose release is too old
	proofs    *proofQueue  // limits the number of concurrent authentication handshake computations
	tickets   ticketCache
	dials     dialQueue
	// Per messenger rather than global, because a pooled channel created in a synctest bubble must not be used outside
	// that bubble.
	waiters sync.Pool

	mu        sync.Mutex
	closed    bool
	links     map[linkKey]*Link
	reporters map[linkKey]*reporter
	// clusterCopy records which clone of the cluster a client is talking to: it is the Config.Copy of the first daemon
	// that the client reached. It is nil until then, and always nil on a daemon.
	clusterCopy *osdmap.UUID
}

type linkKey struct {
	entity   wire.Entity
	gid      wire.GID
	class    wire.Class
	endpoint string
}

// New starts a messenger that listens at the configured endpoints.
func New(cfg Config) (*Messenger, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("messenger: %w", err)
	}
	wirelog, err := openWireLog(cfg.WireLog)
	if err != nil {
		return nil, err
	}
	limits := cfg.Limits.withDefaults()
	m := &Messenger{
		cfg: cfg, limits: &limits, logger: cfg.Log, wirelog: wirelog, tap: cfg.Tap,
		acceptors: make(map[string]*acceptor), links: make(map[linkKey]*Link), reporters: make(map[linkKey]*reporter),
	}
	m.watchdog.transfer = make(chan struct{}, 1)
	if m.tap == nil {
		m.tap = new(Tap)
	}
	if m.logger == nil {
		m.logger = slog.New(slog.DiscardHandler)
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.publisher.init(m)
	m.proofs = newProofQueue()
	if cfg.Auth != nil {
		m.tickets.keys = cfg.Auth.Cluster
	}
	m.waiters.New = func() any { return newWaiter() }
	if m.budget = cfg.Budget; m.budget == nil {
		m.budget = budgetByClass(m.limits)
	}
	if err := m.listen(); err != nil {
		m.cancel()
		return nil, errors.Join(err, wirelog.close())
	}
	for _, a := range m.acceptors {
		m.spawn(a.run)
	}
	m.spawn(m.runWatchdog)
	return m, nil
}

// listen opens all configured endpoints. If one fails, it closes the others.
func (m *Messenger) listen() error {
	var errs []error
	for name, endpoint := range m.cfg.Listen {
		pattern, _ := endpointPattern(name)
		l, err := m.cfg.Transport.Listen(endpoint, pattern)
		if err != nil {
			errs = append(errs, fmt.Errorf("messenger: listen for %s on %s: %w", name, endpoint, err))
			continue
		}
		m.acceptors[name] = &acceptor{m: m, endpoint: name, listener: l, serve: m.connHandler(name), strangers: newStrangers(m.limits)}
	}
	if len(errs) > 0 {
		for _, a := range m.acceptors {
			a.listener.Close()
		}
	}
	return errors.Join(errs...)
}

func (m *Messenger) connHandler(endpoint string) func(*stranger) {
	switch c, isClass := endpointClass(endpoint); {
	case isClass:
		return m.serveSessions(c)
	case endpoint == Hints:
		return m.publisher.serve
	}
	return m.servePusher
}

// Addrs returns the addresses that peers should dial, by endpoint name.
func (m *Messenger) Addrs() map[string]string {
	addrs := make(map[string]string)
	for name, a := range m.acceptors {
		addrs[name] = a.listener.Endpoint()
	}
	return addrs
}

// Link returns the link to a peer for the given class. There is one link per class, peer incarnation and endpoint. A
// new link starts connecting immediately.
func (m *Messenger) Link(to Peer, c wire.Class) *Link {
	key := linkKey{to.Entity, to.GID, c, to.Addrs[c.String()]}
	m.mu.Lock()
	defer m.mu.Unlock()
	if l, ok := m.links[key]; ok {
		return l
	}
	l := m.newLink(to, c)
	if m.closed {
		l.stop()
		return l
	}
	m.links[key] = l
	m.spawn(l.run)
	return l
}

func (m *Messenger) removeLink(l *Link) {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := linkKey{l.to.Entity, l.to.GID, l.class, l.to.Addrs[l.class.String()]}
	if m.links[key] == l {
		delete(m.links, key)
	}
}

// dial connects to one of a peer's endpoints. It gives up when the session closes.
func (m *Messenger) dial(s *Session, to Peer, name string, p Pattern) (Conn, error) {
	ctx, cancel := context.WithTimeout(m.ctx, m.limits.Hello)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	return m.dialEndpoint(ctx, to, name, p)
}

func (m *Messenger) dialEndpoint(ctx context.Context, to Peer, name string, p Pattern) (Conn, error) {
	endpoint := to.Addrs[name]
	if endpoint == "" {
		return nil, fmt.Errorf("the peer has no endpoint for %s", name)
	}
	return m.cfg.Transport.Dial(WithDialledPeer(ctx, to.Entity), endpoint, p)
}

// spawn starts a goroutine that Close waits for.
func (m *Messenger) spawn(f func()) { m.running.Go(f) }

// sleep waits for d. It returns false if the messenger is closed first.
func (m *Messenger) sleep(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-m.ctx.Done():
		return false
	}
}

func (m *Messenger) notify(e PeerEvent) {
	if m.cfg.OnPeer != nil {
		m.cfg.OnPeer(e)
	}
}

func (m *Messenger) isClosing() bool { return m.ctx.Err() != nil }

// Close flushes queued messages and then closes all sessions. The flush stops after Limits.Linger or when ctx is done.
// Outstanding calls fail with ErrClosed. Close returns after every goroutine has exited and every call's done function
// has returned. Close may be called more than once.
func (m *Messenger) Close(ctx context.Context) (err error) {
	m.closeOnce.Do(func() {
		m.drain(ctx)
		m.stopAll()
		m.running.Wait()
		err = m.wirelog.close()
	})
	m.running.Wait()
	return err
}

// drain waits for pending writes to finish, for at most Limits.Linger.
func (m *Messenger) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, m.limits.Linger)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for m.watchdog.isSending() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (m *Messenger) stopAll() {
	m.mu.Lock()
	m.closed = true
	links, reporters := m.links, m.reporters
	m.links, m.reporters = nil, nil
	m.mu.Unlock()
	m.cancel()
	for _, a := range m.acceptors {
		a.listener.Close()
		a.strangers.stop()
	}
	for _, l := range links {
		l.stop()
	}
	for _, r := range reporters {
		r.stop()
	}
	m.publisher.stop()
	m.watchdog.endAll(ErrClosed)
}
