package daemon

import (
	"fmt"
	"net"
	"net/netip"

	"zeph/internal/net/hostaddr"
)

// AddrIn returns this machine's address in a network such as 10.0.0.0/24. Like Ceph's public_network and
// cluster_network, it lets a setting name a network instead of an address, which is useful when a machine has several
// dynamically assigned addresses. It prefers a stable address to a temporary one.
//
// The error satisfies IsUsage only if the network is malformed.
func AddrIn(network string) (string, error) {
	prefix, err := netip.ParsePrefix(network)
	if err != nil {
		return "", Usage(fmt.Errorf("%q: expected a network, such as 10.0.0.0/24", network))
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	var found []netip.Addr
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && prefix.Contains(p.Addr()) {
			found = append(found, p.Addr())
		}
	}
	if len(found) > 0 {
		return hostaddr.Stable(found).String(), nil
	}
	return "", fmt.Errorf("this machine has no address in %v, only %v", prefix, addrs)
}
