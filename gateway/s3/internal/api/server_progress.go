package api

import (
	"crypto/tls"
	"net"

	"zeph/internal/net/share"
)

// watchingListener accepts connections whose progress the shares can see.
type watchingListener struct{ net.Listener }

func (l watchingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return watch(c), nil
}

func watch(c net.Conn) net.Conn {
	watched := &watchedConn{c, share.NewClient(func() { go c.Close() })} // closing a TLS connection can block
	if secure, ok := c.(*tls.Conn); ok {
		return watchedTLS{watched, secure}
	}
	return watched
}

// watchedConn is a connection that notes when the server waits for the client.
type watchedConn struct {
	net.Conn
	client *share.Client
}

func (c *watchedConn) Read(p []byte) (int, error)  { return c.client.Receive(c.Conn, p) }
func (c *watchedConn) Write(p []byte) (int, error) { return c.client.Send(c.Conn, p) }

// watchedTLS adds the methods by which the HTTP server recognizes a TLS connection.
type watchedTLS struct {
	*watchedConn
	secure *tls.Conn
}

func (c watchedTLS) Handshake() error                     { return c.secure.Handshake() }
func (c watchedTLS) ConnectionState() tls.ConnectionState { return c.secure.ConnectionState() }

// watchedOf returns the watchedConn in a connection that a watchingListener has accepted.
func watchedOf(c net.Conn) *watchedConn {
	if secure, ok := c.(watchedTLS); ok {
		return secure.watchedConn
	}
	return c.(*watchedConn)
}
