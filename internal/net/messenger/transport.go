package messenger

import (
	"context"
	"time"
)

// Pattern is the ZeroMQ socket type of one end of a connection.
type Pattern uint8

// Socket patterns, listed in pairs with the dialling side first and the listening side second.
const (
	Dealer Pattern = iota // sends requests to a Router
	Router                // replies to requests
	Sub                   // receives hints from a Pub
	Pub                   // publishes hints
	Push                  // sends reports to a Pull
	Pull                  // collects reports
)

var patternNames = [...]string{"DEALER", "ROUTER", "SUB", "PUB", "PUSH", "PULL"}

// String returns the socket type's name in ZMTP.
func (p Pattern) String() string { return patternNames[p] }

// Transport creates the connections that sessions use. A connection is a bidirectional byte stream. Its handshake
// negotiates ZMTP 3.0 with the NULL security mechanism, after which it carries ZMTP frames.
type Transport interface {
	// Name returns the name that selects the transport in a configuration: "zmq", "zmq4" or "inproc".
	Name() string

	// Listen opens an endpoint. If the endpoint has port 0 or an empty path, Listen picks a free port or path, which
	// Listener.Endpoint reports.
	Listen(endpoint string, p Pattern) (Listener, error)

	// Dial connects to an endpoint without performing the handshake; see Conn.Handshake.
	Dial(ctx context.Context, endpoint string, p Pattern) (Conn, error)
}

// Listener accepts connections.
type Listener interface {
	// Accept waits for a connection, and returns it before the handshake. After a temporary error, such as running out
	// of file descriptors, Accept may be called again. After Close it returns net.ErrClosed.
	Accept() (Conn, error)

	// Endpoint returns the address to dial, including the actual port if one was assigned automatically.
	Endpoint() string

	Close() error
}

// Conn is a bidirectional byte stream between two messengers, provided by a Transport.
type Conn interface {
	// Handshake exchanges the ZMTP greeting and READY command with the peer, validates every byte that the peer sends,
	// and returns by the deadline. It is called once, before any other method. A slow peer can drag out the handshake,
	// so it must not be called from the accept loop.
	Handshake(deadline time.Time) error

	// Read reads what the peer sent after the handshake. Only one goroutine may read.
	Read(p []byte) (int, error)

	// Writev writes a prefix of bufs, in order, and returns the number of bytes written. When no bytes can be written,
	// it returns 0, or blocks if wait is set. It returns as soon as some bytes are written, and never waits to write
	// them all. Only one goroutine may write at a time. Writev does not modify bufs or the bytes that it refers to.
	Writev(bufs [][]byte, wait bool) (int, error)

	// Close closes the connection. Read and Writev calls in progress return an error. Close may be called more than
	// once and at any time, even during the handshake.
	Close() error

	// Local and Remote return the addresses of the two ends, for display.
	Local() string
	Remote() string
}
