package messengertest

import (
	"context"
	"net"
	"sync"

	"zeph/internal/net/messenger"
)

// host is the transport used by one incarnation of a node.
type host struct {
	network *network
	node    string

	mu     sync.Mutex
	killed bool
	// Active stalls, keyed by endpoint name ("" means all endpoints). Each channel is closed when its stall ends.
	stalled map[string]chan struct{}
}

func newHost(n *network, node string) *host {
	return &host{network: n, node: node, stalled: make(map[string]chan struct{})}
}

// Name returns the name of the transport under test.
func (h *host) Name() string { return h.network.base.Name() }

// Listen listens on the endpoint, which may be one that the node's previous incarnation used.
func (h *host) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	l := &listener{host: h, accepted: make(chan messenger.Conn), closed: make(chan struct{})}
	var err error
	l.shared, err = h.network.listen(l, endpoint, p)
	return l, err
}

// Dial connects to an endpoint.
func (h *host) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	if h.isKilled() {
		return nil, net.ErrClosed
	}
	return h.network.dial(ctx, h, endpoint, p)
}

// stall stalls the connections of an endpoint, or all connections if endpoint is empty.
func (h *host) stall(endpoint string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stalled[endpoint] == nil {
		h.stalled[endpoint] = make(chan struct{})
	}
}

func (h *host) resume(endpoint string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if gate := h.stalled[endpoint]; gate != nil {
		close(gate)
		delete(h.stalled, endpoint)
	}
}

// gate returns a channel that is closed when the connections of an endpoint resume. It returns nil if they are not
// stalled.
func (h *host) gate(endpoint string) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if gate := h.stalled[""]; gate != nil {
		return gate
	}
	return h.stalled[endpoint]
}

func (h *host) isKilled() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.killed
}

// kill closes everything that the host has open, as the exit of its process would.
func (h *host) kill() {
	h.mu.Lock()
	h.killed = true
	h.mu.Unlock()
	h.network.mu.Lock()
	for _, s := range h.network.listeners {
		if s.owner != nil && s.owner.host == h {
			s.owner = nil
		}
	}
	h.network.mu.Unlock()
	h.network.closeConns(func(c *conn) bool { return c.host == h })
}

// listener is one incarnation's handle on a sharedListener.
type listener struct {
	host     *host
	shared   *sharedListener
	accepted chan messenger.Conn
	closed   chan struct{}
	once     sync.Once
}

// offer passes a connection to Accept. It returns false if the listener is closed.
func (l *listener) offer(c messenger.Conn) bool {
	select {
	case l.accepted <- c:
		return true
	case <-l.closed:
		return false
	}
}

// Accept waits for a connection. It blocks while the host is stalled.
func (l *listener) Accept() (messenger.Conn, error) {
	for gate := l.gate(); gate != nil; gate = l.gate() {
		select {
		case <-gate:
		case <-l.closed:
			return nil, net.ErrClosed
		}
	}
	select {
	case c := <-l.accepted:
		wrapped := l.host.network.add(&conn{Conn: c, host: l.host, to: l.shared, closed: make(chan struct{})})
		if l.host.isKilled() {
			wrapped.Close()
		}
		return wrapped, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) gate() <-chan struct{} { return l.host.gate(l.host.network.nameOf(l.shared)) }

// Endpoint returns the address to dial.
func (l *listener) Endpoint() string { return l.shared.base.Endpoint() }

// Close releases the endpoint for use by the node's next incarnation.
func (l *listener) Close() error {
	l.once.Do(func() {
		close(l.closed)
		l.host.network.release(l)
	})
	return nil
}
