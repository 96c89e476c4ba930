package messengertest

import (
	"context"
	"fmt"
	"sync"
	"syscall"

	"zeph/internal/net/messenger"
)

// network sits between the messengers and the transport under test. It lets scripts inject faults into nodes and
// connections.
//
//	messenger of a ── host a ──┐                ┌── host b ── messenger of b
//	                           ├── Transport ───┤
//	                           └─ stall, cut, block, kill
type network struct {
	base messenger.Transport

	mu        sync.Mutex
	listeners map[string]*sharedListener // by endpoint
	conns     map[*conn]bool
	blocked   map[[2]string]bool // blocked dials, keyed by {dialling node, listening node}
	accepts   sync.WaitGroup
}

// sharedListener listens on an endpoint for all incarnations of a node. While no incarnation is listening, it refuses
// connections.
type sharedListener struct {
	node, name string
	base       messenger.Listener
	owner      *listener // nil if no incarnation is listening
}

func newNetwork(base messenger.Transport) *network {
	return &network{
		base:      base,
		listeners: make(map[string]*sharedListener),
		conns:     make(map[*conn]bool),
		blocked:   make(map[[2]string]bool),
	}
}

// accept passes new connections to the owner of the listener.
func (n *network) accept(s *sharedListener) {
	for {
		c, err := s.base.Accept()
		if err != nil {
			return
		}
		n.mu.Lock()
		owner := s.owner
		n.mu.Unlock()
		if owner == nil || !owner.offer(c) {
			c.Close()
		}
	}
}

// listen makes a listener the owner of the endpoint. It opens the endpoint if it is not open yet.
func (n *network) listen(l *listener, endpoint string, p messenger.Pattern) (*sharedListener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.listeners[endpoint]; s != nil {
		if s.owner != nil {
			return nil, syscall.EADDRINUSE
		}
		s.owner = l
		return s, nil
	}
	base, err := n.base.Listen(endpoint, p)
	if err != nil {
		return nil, err
	}
	s := &sharedListener{node: l.host.node, base: base, owner: l}
	n.listeners[base.Endpoint()] = s

	n.accepts.Go(func() { n.accept(s) })
	return s, nil
}

// release frees the endpoint for use by the node's next incarnation.
func (n *network) release(l *listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l.shared.owner == l {
		l.shared.owner = nil
	}
}

// nameOf returns the name of a listener's endpoint, such as "data". The name is empty until setName has been called.
func (n *network) nameOf(s *sharedListener) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return s.name
}

// setName sets the name of an endpoint.
func (n *network) setName(endpoint, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.listeners[endpoint]; s != nil {
		s.name = name
	}
}

// dial connects a host to an endpoint, unless a script has blocked it or no incarnation is listening there.
func (n *network) dial(ctx context.Context, h *host, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	n.mu.Lock()
	s := n.listeners[endpoint]
	refuses := s == nil || s.owner == nil
	lost := s != nil && n.blocked[[2]string{h.node, s.node}]
	n.mu.Unlock()
	switch {
	case lost:
		<-ctx.Done()
		return nil, ctx.Err()
	case refuses:
		return nil, fmt.Errorf("dial %s: %w", endpoint, syscall.ECONNREFUSED)
	}
	base, err := n.base.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	return n.add(&conn{Conn: base, host: h, to: s, dialled: true, closed: make(chan struct{})}), nil
}

func (n *network) add(c *conn) *conn {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[c] = true
	return c
}

func (n *network) remove(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

// block makes dials from one node to another time out if on is true, and lets them succeed again otherwise.
func (n *network) block(from, to string, on bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.blocked[[2]string{from, to}] = on
}

// cut closes the connections between two nodes on one endpoint, or on all endpoints if endpoint is empty.
func (n *network) cut(a, b, endpoint string) {
	n.closeConns(func(c *conn) bool {
		from, to := c.host.node, c.to.node
		between := (from == a && to == b) || (from == b && to == a)
		return c.dialled && between && (endpoint == "" || endpoint == c.to.name)
	})
}

// closeConns closes the connections that match the given predicate.
func (n *network) closeConns(which func(*conn) bool) {
	n.mu.Lock()
	var found []*conn
	for c := range n.conns {
		if which(c) {
			found = append(found, c)
		}
	}
	n.mu.Unlock()
	for _, c := range found {
		c.Close()
	}
}

// close closes all listeners. Call it after all messengers have closed.
func (n *network) close() {
	n.mu.Lock()
	for _, s := range n.listeners {
		s.base.Close()
	}
	n.mu.Unlock()
	n.accepts.Wait()
}
