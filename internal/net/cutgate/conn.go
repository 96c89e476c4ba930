package cutgate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// conn is a connection behind a gate. Its traffic goes straight to the inner connection, except while it is delayed.
type conn struct {
	messenger.Conn
	gate   *gate
	peer   atomic.Pointer[peer]
	open   context.Context // canceled by Close
	cancel context.CancelFunc

	out, in queue
	wasHeld atomic.Bool // the gate has held back what the last Read returned
}

func newConn(inner messenger.Conn, g *gate, p *peer) messenger.Conn {
	c := &conn{Conn: inner, gate: g}
	c.peer.Store(p)
	c.open, c.cancel = context.WithCancel(context.Background())
	c.out.init()
	c.in.init()
	if m, ok := inner.(messenger.Meter); ok {
		return &meteredConn{c, m}
	}
	return c
}

type meteredConn struct {
	*conn
	messenger.Meter
}

func (c *conn) outbound() effect  { return c.gate.outbound(c.peer.Load()) }
func (c *conn) inbound() effect   { return c.gate.inbound(c.peer.Load()) }
func (c *conn) roundTrip() effect { return c.gate.roundTrip(c.peer.Load()) }

// healthCheck is the name under which zeph-osd check and zeph-mon check connect. They run beside their daemon, so no
// network lies between them.
const healthCheck = "client.check"

// NamePeer implements messenger.PeerNamer.
func (c *conn) NamePeer(e wire.Entity) {
	if e.Kind() == wire.Client && e.String() != healthCheck {
		c.peer.Store(&peer{name: fault.Clients})
	}
}

// Handshake takes a round trip.
func (c *conn) Handshake(deadline time.Time) error {
	ctx, cancel := context.WithDeadline(c.open, deadline)
	defer cancel()
	if !await(ctx, time.Now(), c.roundTrip) {
		return fmt.Errorf("handshake with %s: %w", c.Remote(), os.ErrDeadlineExceeded)
	}
	return c.Conn.Handshake(deadline)
}

// Read checks the rules after reading, because a fault may start while the read is blocked.
func (c *conn) Read(p []byte) (int, error) {
	if c.in.isInUse.Load() {
		if first, ok := c.in.awaitFirst(); ok {
			return c.readDelayed(first, p)
		}
	}
	n, err := c.Conn.Read(p)
	e := c.inbound()
	c.wasHeld.Store(e != effect{})
	switch {
	case e.delay > 0:
		first := &chunk{data: bytes.Clone(p[:n]), err: err, arrived: time.Now()}
		c.in.push(first, c.readAhead)
		return c.readDelayed(first, p)
	case e.isBlocked && !await(c.open, time.Now(), c.inbound):
		return 0, net.ErrClosed
	}
	return n, err
}

// readAhead keeps reading while the delay lasts, so that each chunk is delayed from its own arrival.
func (c *conn) readAhead() {
	defer c.in.stopWorker()
	buf := make([]byte, maxChunk)
	for c.inbound().delay > 0 {
		if hasRoom, _ := c.in.hasRoom(true); !hasRoom {
			return
		}
		n, err := c.Conn.Read(buf)
		c.in.push(&chunk{data: bytes.Clone(buf[:n]), err: err, arrived: time.Now()}, nil)
		if err != nil {
			return
		}
	}
}

// readDelayed reads from the oldest chunk, once that is due.
func (c *conn) readDelayed(first *chunk, p []byte) (int, error) {
	if !await(c.open, first.arrived, c.inbound) {
		return 0, net.ErrClosed
	}
	n := copy(p, first.data[first.taken:])
	first.taken += n
	if first.taken < len(first.data) {
		return n, nil
	}
	c.in.pop()
	return n, first.err
}

func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) {
	e, err := c.awaitOutbound(wait)
	switch {
	case e.isBlocked:
		return 0, err
	case e.delay == 0 && !c.out.isInUse.Load():
		return c.Conn.Writev(bufs, wait)
	}
	if hasRoom, err := c.out.hasRoom(wait); !hasRoom {
		return 0, err
	}
	var data []byte
	for _, b := range bufs {
		data = append(data, b[:min(len(b), maxChunk-len(data))]...)
	}
	c.out.push(&chunk{data: data, arrived: time.Now()}, c.writeDelayed)
	return len(data), nil
}

// writeDelayed writes each queued chunk when it is due, until there are none.
func (c *conn) writeDelayed() {
	for first := c.out.firstOrStop(); first != nil; first = c.out.firstOrStop() {
		if !await(c.open, first.arrived, c.outbound) {
			return
		}
		for first.taken < len(first.data) {
			n, err := c.Conn.Writev([][]byte{first.data[first.taken:]}, true)
			if err != nil {
				c.out.fail(err)
				return
			}
			first.taken += n
		}
		c.out.pop()
	}
}

// SendFile implements messenger.FileSender. During a delay, it lets the messenger copy the file and call Writev.
func (c *conn) SendFile(bufs [][]byte, file io.ReaderAt, off int64, n int, wait bool) (int, error) {
	sender, ok := c.Conn.(messenger.FileSender)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	e, err := c.awaitOutbound(wait)
	switch {
	case e.isBlocked:
		return 0, err
	case e.delay > 0 || c.out.isInUse.Load():
		return 0, errors.ErrUnsupported
	}
	return sender.SendFile(bufs, file, off, n, wait)
}

// awaitOutbound returns the effect on outgoing traffic. If wait is set, it first waits until that is not blocked.
func (c *conn) awaitOutbound(wait bool) (effect, error) {
	isBlocked := func() effect { return effect{isBlocked: c.outbound().isBlocked} }
	e := c.outbound()
	for ; e.isBlocked && wait; e = c.outbound() {
		if !await(c.open, time.Now(), isBlocked) {
			return e, net.ErrClosed
		}
	}
	return e, nil
}

// Close discards what is still being delayed, as a reset would.
func (c *conn) Close() error {
	c.cancel()
	c.out.fail(net.ErrClosed)
	c.in.fail(net.ErrClosed)
	return c.Conn.Close()
}
