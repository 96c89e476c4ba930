package zmq

import (
	"errors"
	"net"
	"sync"

	"zeph/internal/net/messenger"
)

// listener accepts connections. It leaves the handshake to the caller, so a peer that sends nothing does not delay the
// next one.
type listener struct {
	sock        net.Listener
	file        *socketFile // the file to remove in Close, if any
	settings    Settings
	pattern     messenger.Pattern
	usesLibrary bool // see NewZMQ4

	closing  sync.Once
	closeErr error
}

func (l *listener) Endpoint() string { return endpointOf(l.sock.Addr()) }

func (l *listener) Accept() (messenger.Conn, error) {
	nc, err := l.sock.Accept()
	if errors.Is(err, net.ErrClosed) {
		return nil, net.ErrClosed
	}
	if err != nil {
		return nil, err
	}
	c, err := newConn(nc, l.pattern, l.settings)
	if err != nil {
		return nil, err
	}
	return c.forMessenger(l.usesLibrary), nil
}

// Close removes the socket file before it closes the socket. In the opposite order, it could remove the file of a
// process that has started to listen there in the meantime.
func (l *listener) Close() error {
	l.closing.Do(func() {
		l.closeErr = errors.Join(l.file.remove(), l.sock.Close())
	})
	return l.closeErr
}
