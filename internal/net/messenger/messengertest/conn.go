package messengertest

import (
	"net"
	"sync"
	"time"

	"zeph/internal/net/messenger"
)

// conn is one of a host's connections. It transfers no bytes while the host is stalled.
type conn struct {
	messenger.Conn
	host    *host
	to      *sharedListener // the listener that was dialled
	dialled bool
	closed  chan struct{}
	once    sync.Once
}

// Handshake waits until the host is not stalled, and then does the handshake.
func (c *conn) Handshake(deadline time.Time) error {
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	if err := c.pass(timer.C); err != nil {
		return err
	}
	return c.Conn.Handshake(deadline)
}

// Read blocks while the host is stalled. It checks both before and after reading, because a process that is suspended
// during a read does not see the bytes until it resumes.
func (c *conn) Read(p []byte) (int, error) {
	if err := c.pass(nil); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if stalled := c.pass(nil); stalled != nil {
		return 0, stalled
	}
	return n, err
}

// Writev writes nothing while the host is stalled.
func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !wait && c.gate() != nil {
		return 0, nil
	}
	if err := c.pass(nil); err != nil {
		return 0, err
	}
	return c.Conn.Writev(bufs, wait)
}

// pass waits until the host is not stalled, the timeout has passed, or the connection is closed.
func (c *conn) pass(timeout <-chan time.Time) error {
	for gate := c.gate(); gate != nil; gate = c.gate() {
		select {
		case <-gate:
		case <-c.closed:
			return net.ErrClosed
		case <-timeout:
			return nil // the handshake then reports the timeout
		}
	}
	return nil
}

func (c *conn) gate() <-chan struct{} {
	return c.host.gate(c.host.network.nameOf(c.to))
}

// Close closes the connection.
func (c *conn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.host.network.remove(c)
	})
	return c.Conn.Close()
}
