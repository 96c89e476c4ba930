package zmq

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/socks"
)

// TestProxyIsTheOnlyRoute checks that a transport with a proxy dials nothing else, even if the proxy is down and the
// daemon is on this machine.
func TestProxyIsTheOnlyRoute(t *testing.T) {
	t.Parallel()
	for _, endpoint := range []string{"tcp://127.0.0.1:0", "ipc://"} {
		l, err := New(Settings{}).Listen(endpoint, messenger.Router)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		through, err := socks.Route(New(Settings{Dial: func(_ context.Context, _, addr string) (net.Conn, error) {
			if addr != "relay:1" {
				t.Errorf("dialled %s", addr)
			}
			return nil, errors.New("down")
		}}), "socks5://relay:1")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := through.Dial(t.Context(), l.Endpoint(), messenger.Dealer); err == nil || !strings.Contains(err.Error(), "proxy socks5://relay:1: ") {
			t.Errorf("%s: %v; want an error that names the proxy", l.Endpoint(), err)
		}
	}
}
