package zephtest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
)

// Fault is a network fault between two daemons, in one direction.
type Fault int

// The network faults.
const (
	None    Fault = iota
	Silence       // traffic stops, but connections stay open, as when a cable is pulled
	Refusal       // connections are closed and new ones refused, as by a firewall that rejects packets
)

// network connects the daemons and clients, and can inject faults. Each daemon has its own transport, so the network
// knows both ends of each connection.
type network struct {
	inner messenger.Transport

	mu      sync.Mutex
	owners  map[string]string // maps each endpoint to the daemon listening on it
	faults  map[way]Fault
	changed chan struct{} // closed when the faults next change
	conns   map[*conn]bool
}

// way is a direction of traffic between two daemons, regardless of which one opened the connection.
type way struct{ from, to string }

func newNetwork() *network {
	return &network{
		inner: inproc.New(), owners: make(map[string]string), faults: make(map[way]Fault),
		changed: make(chan struct{}), conns: make(map[*conn]bool),
	}
}

// set applies fault f to each of the given directions. If f is None, it clears their faults.
func (n *network) set(f Fault, ways ...way) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, w := range ways {
		n.faults[w] = f
	}
	close(n.changed)
	n.changed = make(chan struct{})
	for c := range n.conns {
		if n.faults[c.there] == Refusal || n.faults[c.back] == Refusal {
			c.Conn.Close()
		}
	}
}

// fault returns the current fault in a direction, and a channel that is closed when faults change.
func (n *network) fault(w way) (Fault, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faults[w], n.changed
}

// of returns the transport for the daemon with the given name. All clients share the name "client".
func (n *network) of(name string) messenger.Transport { return &port{network: n, name: name} }

// port is the transport of one daemon or client.
type port struct {
	*network
	name string
}

func (p *port) Name() string { return p.inner.Name() }

func (p *port) Listen(endpoint string, pattern messenger.Pattern) (messenger.Listener, error) {
	l, err := p.inner.Listen(endpoint, pattern)
	if err == nil {
		p.mu.Lock()
		p.owners[l.Endpoint()] = p.name
		p.mu.Unlock()
	}
	return l, err
}

// Dial connects to an endpoint unless either direction has a fault. It blocks while a Silence fault is active.
func (p *port) Dial(ctx context.Context, endpoint string, pattern messenger.Pattern) (messenger.Conn, error) {
	p.mu.Lock()
	to := p.owners[endpoint]
	p.mu.Unlock()
	there, back := way{p.name, to}, way{to, p.name}
	for {
		f, changed := p.fault(there)
		g, _ := p.fault(back)
		switch {
		case f == Refusal || g == Refusal:
			return nil, fmt.Errorf("dial %s: %w", endpoint, syscall.ECONNREFUSED)
		case f == None && g == None:
			c, err := p.inner.Dial(ctx, endpoint, pattern)
			if err != nil {
				return nil, err
			}
			return p.keep(&conn{Conn: c, network: p.network, there: there, back: back, closed: make(chan struct{})}), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (n *network) keep(c *conn) *conn {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[c] = true
	return c
}

// conn is the dialing side of a connection. All data passes through it in both directions, so it is where faults are
// applied.
type conn struct {
	messenger.Conn
	network     *network
	there, back way // there: from the dialer to the listener; back: the reverse
	closed      chan struct{}
	once        sync.Once
}

// pass blocks while a Silence fault is active in the given direction. It returns an error if the connection is closed
// while it waits.
func (c *conn) pass(w way) error {
	for {
		f, changed := c.network.fault(w)
		if f != Silence {
			return nil
		}
		select {
		case <-changed:
		case <-c.closed:
			return net.ErrClosed
		}
	}
}

func (c *conn) Read(p []byte) (int, error) {
	if err := c.pass(c.back); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if err == nil { // a Silence may have started while Read waited for data
		err = c.pass(c.back)
	}
	return n, err
}

func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) {
	if f, _ := c.network.fault(c.there); f == Silence && !wait {
		return 0, nil
	}
	if err := c.pass(c.there); err != nil {
		return 0, err
	}
	return c.Conn.Writev(bufs, wait)
}

func (c *conn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.network.mu.Lock()
		delete(c.network.conns, c)
		c.network.mu.Unlock()
	})
	return c.Conn.Close()
}

// Cut partitions the named daemon from the daemons listed in "others" by injecting fault f in both directions. If that
// list is empty, it partitions the daemon from all other daemons. Clients can still reach the daemon.
func (c *Cluster) Cut(f Fault, name string, others ...string) {
	c.t.Helper()
	c.daemon(name)
	if len(others) == 0 {
		for _, d := range c.daemons {
			if d.name != name {
				others = append(others, d.name)
			}
		}
	}
	var ways []way
	for _, o := range others {
		ways = append(ways, way{name, o}, way{o, name})
	}
	c.network.set(f, ways...)
}

// CutOneWay injects a one-way partition, which blocks traffic from one daemon to another but not in the reverse
// direction. It always uses Silence, because a Refusal would affect both directions.
func (c *Cluster) CutOneWay(from, to string) {
	c.t.Helper()
	c.daemon(from)
	c.daemon(to)
	c.network.set(Silence, way{from, to})
}

// Heal removes all network faults.
func (c *Cluster) Heal() {
	c.network.mu.Lock()
	var ways []way
	for w := range c.network.faults {
		ways = append(ways, w)
	}
	c.network.mu.Unlock()
	c.network.set(None, ways...)
}
