package inproc

import (
	"context"
	"net"
	"sync"
	"syscall"

	"zeph/internal/net/messenger"
)

// backlog is the number of connections that can wait to be accepted. Dial blocks while the backlog is full.
const backlog = 128

type listener struct {
	network *network
	name    string
	pattern messenger.Pattern
	dialled chan *conn // the accepting ends of new connections
	closed  chan struct{}
	once    sync.Once
}

func newListener(n *network, name string, p messenger.Pattern) *listener {
	return &listener{
		network: n,
		name:    name,
		pattern: p,
		dialled: make(chan *conn, backlog),
		closed:  make(chan struct{}),
	}
}

// Endpoint returns the address to dial.
func (l *listener) Endpoint() string { return scheme + l.name }

// Accept waits for a connection. After Close it returns net.ErrClosed.
func (l *listener) Accept() (messenger.Conn, error) {
	if l.isClosed() {
		return nil, net.ErrClosed
	}
	select {
	case c := <-l.dialled:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// offer queues far, the accepting end of a new connection, for Accept to return.
func (l *listener) offer(ctx context.Context, near, far *conn) error {
	if l.isClosed() {
		return syscall.ECONNREFUSED
	}
	select {
	case l.dialled <- far:
	case <-l.closed:
		return syscall.ECONNREFUSED
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if l.isClosed() { // Close may have drained the backlog before this connection was added
		near.Close()
		return syscall.ECONNREFUSED
	}
	return nil
}

func (l *listener) isClosed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

// Close makes the name available again, and closes the connections that were not accepted. Accepted
// connections stay open.
func (l *listener) Close() error {
	l.once.Do(func() {
		l.network.forget(l)
		close(l.closed)
		l.drain()
	})
	return nil
}

func (l *listener) drain() {
	for {
		select {
		case c := <-l.dialled:
			c.Close()
		default:
			return
		}
	}
}
