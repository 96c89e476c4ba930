package zmq

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zeromq/zmq4"
	"github.com/go-zeromq/zmq4/security/null"

	"zeph/internal/net/messenger"
)

// conn implements messenger.Conn over a TCP or Unix socket.
type conn struct {
	net             net.Conn
	remote          string // describes the peer if the socket's own peer is a proxy; otherwise empty
	pattern         messenger.Pattern
	handshakeCalled atomic.Bool // Handshake may be called only once
	reader          reader
	writer          writer
	sendBuffer      int           // see Settings.SendBuffer
	unacknowledged  time.Duration // see Settings.Unacknowledged

	closing  sync.Once
	closeErr error
}

// newConn returns a conn that owns nc. On error, it closes nc.
func newConn(nc net.Conn, p messenger.Pattern, s Settings) (*conn, error) {
	c := &conn{net: nc, pattern: p, sendBuffer: s.SendBuffer, unacknowledged: s.Unacknowledged}
	err := s.tune(nc)
	if err == nil {
		err = errors.Join(c.reader.init(nc), c.writer.init(nc))
	}
	if err != nil {
		return nil, errors.Join(err, nc.Close())
	}
	return c, nil
}

// Handshake drops the library's connection afterwards, which retains no goroutine.
func (c *conn) Handshake(deadline time.Time) error {
	_, _, err := c.open(deadline)
	return err
}

// open runs zmq4's handshake through a guard, which validates the peer's bytes before the library sees them.
func (c *conn) open(deadline time.Time) (*zmq4.Conn, *guard, error) {
	if c.handshakeCalled.Swap(true) {
		return nil, nil, errors.New("zmq: Handshake called twice")
	}
	g := &guard{Conn: c.net, pattern: c.pattern}
	library, err := c.handshake(g, deadline)
	if err != nil {
		return nil, nil, fmt.Errorf("zmq: handshake with %s: %w", c.Remote(), err)
	}
	c.fitSendBuffer(c.isDistant()) // by now, the kernel has timed a few round trips
	return library, g, nil
}

func (c *conn) handshake(g *guard, deadline time.Time) (*zmq4.Conn, error) {
	if deadline.IsZero() {
		return nil, errors.New("no deadline was given")
	}
	if err := c.net.SetDeadline(deadline); err != nil {
		return nil, withoutAddress(err)
	}
	library, err := zmq4.Open(g, null.Security(), zmq4.SocketType(c.pattern.String()), zmq4.SocketIdentity(""), false, nil)
	switch {
	case g.err != nil: // the guard's errors are clearer than the library's
		return nil, g.err
	case err != nil:
		return nil, err
	}
	return library, withoutAddress(c.net.SetDeadline(time.Time{}))
}

// AwaitPeer waits until the peer has sent something, or the connection has closed. It reads nothing.
func (c *conn) AwaitPeer() error { return waitForByte(c.net) }

// Silent reports whether there is nothing to read.
func (c *conn) Silent() bool { return !hasByte(c.net) }

func (c *conn) Read(p []byte) (int, error) { return c.reader.read(p) }

func (c *conn) Close() error {
	c.closing.Do(func() { c.closeErr = c.net.Close() })
	return c.closeErr
}

func (c *conn) Local() string  { return endpointOf(c.net.LocalAddr()) }
func (c *conn) Remote() string { return cmp.Or(c.remote, endpointOf(c.net.RemoteAddr())) }

func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) {
	n, err := c.writer.write(bufs, wait)
	if err != nil {
		return n, fmt.Errorf("zmq: write to %s: %w", c.Remote(), withoutAddress(err))
	}
	return n, nil
}
