package serve

import (
	"net"
	"net/netip"
	"testing"
)

func TestIsNeighbor(t *testing.T) {
	own := []net.Addr{
		&net.IPNet{IP: net.ParseIP("127.0.0.1"), Mask: net.CIDRMask(8, 32)},
		&net.IPNet{IP: net.ParseIP("10.77.1.5"), Mask: net.CIDRMask(24, 32)},
	}
	for _, c := range []struct {
		relay         string
		isLocal, want bool
	}{
		{"10.77.1.9", false, true},
		{"192.0.2.9", false, false},
		{"127.0.0.1", false, false},
		{"127.0.0.1", true, true},
	} {
		if got := isNeighbor(netip.MustParseAddr(c.relay), own, c.isLocal); got != c.want {
			t.Errorf("relay on %s, web UI on loopback %v: got %v", c.relay, c.isLocal, got)
		}
	}
}
