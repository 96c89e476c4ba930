package zmq

import (
	"context"
	"errors"
	"fmt"
	"net"

	"zeph/internal/net/hostaddr"
	"zeph/internal/net/messenger"
	"zeph/internal/net/socks"
)

// transport creates connections that share the same settings.
type transport struct {
	settings    Settings
	settingsErr error       // from Settings.Validate; Listen and Dial return it
	proxy       socks.Proxy // if set, every connection is dialled through it
	usesLibrary bool        // see NewZMQ4
}

// New returns a transport with the given settings. If they are not valid, Listen and Dial return an error.
func New(s Settings) messenger.Transport {
	return &transport{settings: s.withDefaults(), settingsErr: s.Validate()}
}

func (t *transport) Name() string {
	if t.usesLibrary {
		return "zmq4"
	}
	return "zmq"
}

// Through implements socks.Tunneler.
func (t *transport) Through(p socks.Proxy) messenger.Transport {
	through := *t
	through.proxy = p
	return &through
}

func (t *transport) Listen(endpoint string, p messenger.Pattern) (messenger.Listener, error) {
	l, err := t.listen(endpoint, p)
	if err != nil {
		return nil, fmt.Errorf("zmq: listen on %.200q: %w", endpoint, withoutAddress(err))
	}
	return l, nil
}

func (t *transport) listen(endpoint string, p messenger.Pattern) (*listener, error) {
	if t.settingsErr != nil {
		return nil, t.settingsErr
	}
	a, err := parse(endpoint)
	if err != nil {
		return nil, err
	}
	l := &listener{settings: t.settings, pattern: p, usesLibrary: t.usesLibrary}
	switch a.scheme {
	case "tcp":
		l.sock, err = listenTCP(a)
	case "ipc":
		l.sock, l.file, err = listenIPC(a.addr)
	case "fd":
		l.sock, err = inheritListener(a.number)
	}
	if err != nil {
		return nil, err
	}
	return l, nil
}

// listenTCP listens on a TCP address. Keepalive is configured later, by tune. Multipath TCP is off, because no peer
// uses it.
func listenTCP(a address) (net.Listener, error) {
	if host, port, _ := net.SplitHostPort(a.addr); host != "" {
		ips, err := hostaddr.LookUp(context.Background(), host)
		if err != nil {
			return nil, err
		}
		a.addr = net.JoinHostPort(hostaddr.ToListenOn(ips).String(), port)
	}
	lc := net.ListenConfig{KeepAlive: -1}
	lc.SetMultipathTCP(false)
	return lc.Listen(context.Background(), a.network, a.addr)
}

func (t *transport) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	c, err := t.dial(ctx, endpoint, p)
	if err != nil {
		return nil, fmt.Errorf("zmq: dial %.200q: %w", endpoint, withoutAddress(err))
	}
	return c.forMessenger(t.usesLibrary), nil
}

func (t *transport) dial(ctx context.Context, endpoint string, p messenger.Pattern) (*conn, error) {
	if t.settingsErr != nil {
		return nil, t.settingsErr
	}
	a, err := parse(endpoint)
	if err != nil {
		return nil, err
	}
	if err := a.dialable(); err != nil {
		return nil, err
	}
	nc, err := t.connect(ctx, a)
	if err != nil {
		return nil, err
	}
	c, err := newConn(nc, p, t.settings)
	if err == nil && t.proxy != "" {
		c.remote = fmt.Sprintf("%s through the proxy %v", endpoint, t.proxy)
	}
	return c, err
}

func (t *transport) connect(ctx context.Context, a address) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, t.settings.DialTimeout)
	defer cancel()
	dial := t.settings.Dial
	if dial == nil || a.scheme != "tcp" {
		dial = hostaddr.Dial
	}
	switch {
	case t.proxy == "":
		return dial(ctx, a.network, a.addr)
	case a.scheme != "tcp":
		return nil, fmt.Errorf("proxy %v: it can reach only tcp:// addresses; make the daemon listen on one", t.proxy)
	}
	return t.proxy.Dial(ctx, dial, a.addr)
}

// withoutAddress removes the operation and the addresses from a *net.OpError. The caller adds the endpoint, which
// carries the same information.
func withoutAddress(err error) error {
	var op *net.OpError
	if errors.As(err, &op) && op.Err != nil {
		return op.Err
	}
	return err
}
