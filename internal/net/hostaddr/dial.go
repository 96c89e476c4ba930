package hostaddr

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"time"
)

// headStart is how long one address is tried alone before the next one is tried too, as in RFC 8305.
const headStart = 250 * time.Millisecond

// Dial is like net.Dialer's DialContext without keepalive, but looks names up with LookUp.
func Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || network != "tcp" {
		return dialer.DialContext(ctx, network, addr)
	}
	ips, err := LookUp(ctx, host)
	if err != nil {
		return nil, err
	}
	return dialAny(ctx, ips, port)
}

var dialer = net.Dialer{KeepAlive: -1}

// dialAny returns the first connection that succeeds, or else the first error.
func dialAny(ctx context.Context, ips []netip.Addr, port string) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result)
	var first result
	for running := 0; running > 0 || len(ips) > 0; {
		var next <-chan time.Time
		if len(ips) > 0 {
			addr := net.JoinHostPort(ips[0].String(), port)
			ips, next = ips[1:], time.After(headStart)
			running++
			go func() {
				conn, err := dialer.DialContext(ctx, "tcp", addr)
				results <- result{conn, err}
			}()
		}
		select {
		case <-next:
		case r := <-results:
			running--
			switch {
			case first.conn == nil && r.err == nil:
				first, ips = r, nil
				cancel()
			case first.conn == nil:
				first.err = cmp.Or(first.err, r.err)
			case r.err == nil:
				r.conn.Close()
			}
		}
	}
	return first.conn, first.err
}
