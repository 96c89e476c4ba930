package inproc

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"zeph/internal/net/messenger"
)

// conn is one end of a connection.
type conn struct {
	pattern       messenger.Pattern
	local, remote string
	in, out       *pipe

	// ours and theirs carry this end's and the peer's socket pattern during the handshake. They are buffered, so that
	// sending never blocks.
	ours, theirs chan messenger.Pattern
	closed       chan struct{} // closed when this end is closed
	peerClosed   chan struct{} // closed when the other end is closed
	once         sync.Once
}

// connect creates the two ends of a connection to an endpoint: near is the dialling end, and far is the accepting end.
func connect(endpoint string, number int, dials, listens messenger.Pattern) (near, far *conn) {
	there, back := newPipe(), newPipe()
	dialler := endpoint + "#" + strconv.Itoa(number)
	near = &conn{
		pattern: dials, local: dialler, remote: endpoint, in: back, out: there,
		ours: make(chan messenger.Pattern, 1), theirs: make(chan messenger.Pattern, 1),
		closed: make(chan struct{}), peerClosed: make(chan struct{}),
	}
	far = &conn{
		pattern: listens, local: endpoint, remote: dialler, in: there, out: back,
		ours: near.theirs, theirs: near.ours,
		closed: near.peerClosed, peerClosed: near.closed,
	}
	return near, far
}

// Handshake exchanges socket patterns with the other end, and checks that the two patterns are compatible.
func (c *conn) Handshake(deadline time.Time) error {
	peer, err := c.exchangePatterns(deadline)
	if err == nil && !fits(c.pattern, peer) {
		err = fmt.Errorf("the peer is a %v", peer)
	}
	if err != nil {
		return fmt.Errorf("inproc: handshake of a %v with %s: %w", c.pattern, c.remote, err)
	}
	return nil
}

func (c *conn) exchangePatterns(deadline time.Time) (messenger.Pattern, error) {
	select {
	case c.ours <- c.pattern:
	default: // Handshake was called before, and the peer has the pattern already
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case p := <-c.theirs:
		return p, nil
	case <-c.closed:
		return 0, net.ErrClosed
	case <-timer.C:
		return 0, os.ErrDeadlineExceeded
	case <-c.peerClosed:
	}
	select { // the peer may have sent its pattern before it closed
	case p := <-c.theirs:
		return p, nil
	default:
		return 0, syscall.ECONNRESET
	}
}

// fits reports whether two socket patterns are compatible.
func fits(a, b messenger.Pattern) bool {
	switch a {
	case messenger.Dealer, messenger.Sub, messenger.Push:
		return b == a+1
	}
	return a == b+1
}

// Read reads data written by the peer. It returns io.EOF once the peer has closed and all data has been read.
func (c *conn) Read(p []byte) (int, error) { return c.in.read(p) }

// Writev writes as many bytes as fit in the pipe. It returns syscall.EPIPE if the peer has closed.
func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) { return c.out.write(bufs, wait) }

// Close closes the connection in both directions.
func (c *conn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.in.closeReader()
		c.out.closeWriter()
	})
	return nil
}

// Local returns this end's address: the listener's endpoint, plus a connection number if this end dialled.
func (c *conn) Local() string { return c.local }

// Remote returns the address of the other end of the connection.
func (c *conn) Remote() string { return c.remote }
