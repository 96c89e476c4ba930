package socks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"zeph/internal/net/messenger"
)

// Scheme is the prefix of a proxy's URL.
const Scheme = "socks5://"

// Proxy is the HOST:PORT of a SOCKS5 server.
type Proxy string

// String returns the proxy's URL.
func (p Proxy) String() string { return Scheme + string(p) }

// urlPattern must match the one in python/zeph/_cluster.py.
var urlPattern = regexp.MustCompile(`^socks5h?://(?:[A-Za-z0-9_.-]{1,253}|\[([0-9A-Fa-f:.]+)\]):([1-9][0-9]{0,4})$`)

// TrimScheme removes the scheme from a proxy's URL, if it has one. Other tools use socks5h:// for a proxy that resolves
// host names, which this package always leaves to the proxy, so both schemes mean the same.
func TrimScheme(url string) string {
	if addr, ok := strings.CutPrefix(url, "socks5h://"); ok {
		return addr
	}
	return strings.TrimPrefix(url, Scheme)
}

// ParseProxy parses socks5://HOST:PORT. Its error does not quote the URL, which may contain a password.
func ParseProxy(url string) (Proxy, error) {
	if m := urlPattern.FindStringSubmatch(url); m != nil {
		ip, _ := netip.ParseAddr(m[1])
		if _, err := strconv.ParseUint(m[2], 10, 16); err == nil && (m[1] == "" || ip.Is6()) {
			return Proxy(TrimScheme(url)), nil
		}
	}
	return "", errors.New("expected socks5://HOST:PORT without a user or path, such as socks5://127.0.0.1:7180")
}

// Tunneler is an optional interface of a messenger.Transport that can use a proxy.
type Tunneler interface {
	// Through returns a transport that dials only through the proxy.
	Through(Proxy) messenger.Transport
}

// Route returns a transport that dials only through the proxy at url, or t itself if url is empty.
func Route(t messenger.Transport, url string) (messenger.Transport, error) {
	if url == "" {
		return t, nil
	}
	p, err := ParseProxy(url)
	if err != nil {
		return nil, fmt.Errorf("proxy: %w", err)
	}
	tunneler, ok := t.(Tunneler)
	if !ok {
		return nil, fmt.Errorf("the transport %T cannot use the proxy %v: use the one that zmq.New returns", t, p)
	}
	return tunneler.Through(p), nil
}

// DialFunc opens a connection, like net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, addr string) (net.Conn, error)

// Dial connects to target, a HOST:PORT that the proxy resolves. It returns the connection that dial has opened to the
// proxy, unwrapped, so that the caller can set socket options and use writev.
func (p Proxy) Dial(ctx context.Context, dial DialFunc, target string) (net.Conn, error) {
	c, err := dial(ctx, "tcp", string(p))
	if err != nil {
		return nil, p.explain(err, "start the relay or tunnel, or correct the proxy in the cluster file")
	}
	stop := context.AfterFunc(ctx, func() { c.SetDeadline(time.Unix(1, 0)) })
	err = handshake(c, target)
	if !stop() {
		err = ctx.Err()
	}
	if err == nil {
		return c, nil
	}
	c.Close()
	switch {
	case errors.Is(err, NotAllowed):
		return nil, p.explain(err, "check that it serves this cluster, and that the daemon is up")
	case errors.As(err, new(Reply)):
		return nil, p.explain(err, "check that the daemon is running, and that the proxy can reach it")
	case errors.Is(err, errVersion), errors.Is(err, errMethod):
		return nil, p.explain(err, "correct the proxy in the cluster file")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		// OpenSSH reports an unreachable target this way, and Docker a published port on which nothing listens.
		err = errors.New("it closed the connection")
	}
	return nil, p.explain(err, "check that both the proxy and the daemon are running")
}

// explain adds the proxy and the next step to an error.
func (p Proxy) explain(err error, next string) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // its text includes local ports, which would make every retry look like a new error
	}
	return fmt.Errorf("proxy %v: %w; %s", p, err, next)
}

// handshake runs the client's side of the handshake.
func handshake(c io.ReadWriter, target string) error {
	request, err := appendAddress([]byte{version, commandConnect, 0}, target)
	if err != nil {
		return err
	}
	if _, err := c.Write([]byte{version, 1, methodNoAuth}); err != nil {
		return err
	}
	switch choice, err := readBytes(c, 2); {
	case err != nil:
		return err
	case choice[0] != version:
		return errVersion
	case choice[1] != methodNoAuth:
		return errMethod
	}
	if _, err := c.Write(request); err != nil {
		return err
	}
	reply, _, err := readMessage(c)
	if Reply(reply) != Succeeded {
		return Reply(reply)
	}
	return err
}
