package cutgate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/messenger"
)

// dialTimeout is how long a dial waits for a partition to heal. It matches the default of zmq.Settings.DialTimeout.
const dialTimeout = 4 * time.Second

// Wrap returns a transport that follows the rules in a file.
func Wrap(t messenger.Transport, file string) messenger.Transport {
	announce(file)
	return &transport{t, &ruleFile{name: file}}
}

type transport struct {
	messenger.Transport
	file *ruleFile
}

func (t *transport) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	l, err := t.Transport.Listen(endpoint, p)
	if err != nil {
		return nil, err
	}
	return &listener{l, t.file}, nil
}

func (t *transport) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	port := PortOf(endpoint)
	waiting, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if !t.file.await(waiting, (*Rules).blocksAny, port) {
		return nil, fmt.Errorf("dial %q: %w", endpoint, waiting.Err())
	}
	c, err := t.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	return newConn(c, t.file, port), nil
}

// PortOf returns the port of an endpoint such as tcp://127.0.0.1:7100, or 0 if it has none.
func PortOf(endpoint string) int {
	port, _ := strconv.Atoi(endpoint[strings.LastIndexByte(endpoint, ':')+1:])
	return port
}

// await waits until the rules no longer block a port. It returns false if ctx is done first.
func (f *ruleFile) await(ctx context.Context, blocks func(*Rules, int) bool, port int) bool {
	for blocks(f.rules(), port) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(maxAge):
		}
	}
	return true
}

type listener struct {
	messenger.Listener
	file *ruleFile
}

func (l *listener) Accept() (messenger.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newConn(c, l.file, 0), nil
}

type conn struct {
	messenger.Conn
	file   *ruleFile
	port   int             // the peer's listening port; 0 if the peer dialled
	open   context.Context // canceled by Close
	cancel context.CancelFunc
}

// socket is a connection that implements the optional interfaces that the messenger checks for. Not every platform
// supports all of them.
type socket interface {
	messenger.Gauge
	messenger.ArrivalClock
	AwaitPeer() error
	Silent() bool
}

func newConn(inner messenger.Conn, file *ruleFile, port int) messenger.Conn {
	c := &conn{Conn: inner, file: file, port: port}
	c.open, c.cancel = context.WithCancel(context.Background())
	s, isSocket := inner.(socket)
	m, isMetered := inner.(messenger.Meter)
	switch {
	case isSocket && isMetered:
		return &struct {
			*socketConn
			messenger.Meter
		}{&socketConn{c, s}, m}
	case isSocket:
		return &socketConn{c, s}
	case isMetered:
		return &struct {
			*conn
			messenger.Meter
		}{c, m}
	}
	return c
}

type socketConn struct {
	*conn
	socket
}

func (c *conn) Handshake(deadline time.Time) error {
	ctx, cancel := context.WithDeadline(c.open, deadline)
	defer cancel()
	if !c.file.await(ctx, (*Rules).blocksAny, c.port) {
		return fmt.Errorf("handshake with %s: %w", c.Remote(), os.ErrDeadlineExceeded)
	}
	return c.Conn.Handshake(deadline)
}

// Read reads from the connection and then waits while the rules block incoming traffic. It checks the rules after
// reading, because a partition may start while the read is blocked.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.file.await(c.open, (*Rules).blocksIn, c.port) {
		return 0, net.ErrClosed
	}
	return n, err
}

func (c *conn) Writev(bufs [][]byte, wait bool) (int, error) {
	if ok, err := c.mayWrite(wait); !ok {
		return 0, err
	}
	return c.Conn.Writev(bufs, wait)
}

// SendFile implements messenger.FileSender.
func (c *conn) SendFile(bufs [][]byte, file io.ReaderAt, off int64, n int, wait bool) (int, error) {
	sender, ok := c.Conn.(messenger.FileSender)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	if ok, err := c.mayWrite(wait); !ok {
		return 0, err
	}
	return sender.SendFile(bufs, file, off, n, wait)
}

// mayWrite reports whether the rules allow outgoing traffic. If wait is set, it waits until they do.
func (c *conn) mayWrite(wait bool) (bool, error) {
	switch {
	case !wait:
		return !c.file.rules().blocksOut(c.port), nil
	case !c.file.await(c.open, (*Rules).blocksOut, c.port):
		return false, net.ErrClosed
	}
	return true, nil
}

func (c *conn) Close() error {
	c.cancel()
	return c.Conn.Close()
}
