package hostaddr

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

func TestLookupOutlivesItsCaller(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := &resolver{names: map[string]*lookup{}}
		for i, step := range []struct {
			takes        time.Duration
			answer, want string
		}{
			{5 * time.Second, "10.0.0.1", "[]"},
			{5 * time.Second, "10.0.0.2", "[10.0.0.1]"},
			{0, "down", "[10.0.0.2]"},
			{0, "10.0.0.3", "[10.0.0.3]"},
			{0, "unknown", "[]"},
			{0, "down", "[]"},
		} {
			r.ask = func(context.Context, string) ([]netip.Addr, error) {
				time.Sleep(step.takes)
				if ip, err := netip.ParseAddr(step.answer); err == nil {
					return []netip.Addr{ip}, nil
				}
				return nil, &net.DNSError{IsNotFound: step.answer == "unknown"}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			if ips, err := r.lookUp(ctx, "mon.test"); fmt.Sprint(ips) != step.want || (err != nil) != (len(ips) == 0) {
				t.Errorf("step %d: got %v and %v, want %s", i, ips, err, step.want)
			}
			cancel()
			<-r.names["mon.test"].done
		}
	})
}

func TestDialTriesEveryAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	host, port, _ := net.SplitHostPort(l.Addr().String())
	conn, err := dialAny(t.Context(), []netip.Addr{netip.IPv6Loopback(), netip.MustParseAddr(host)}, port)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
