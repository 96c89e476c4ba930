// Package hostaddr looks up names, chooses among this machine's addresses, and tells which machines can reach an
// endpoint.
package hostaddr

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Distance classifies an endpoint as loopback, on this machine, or on another machine.
type Distance uint8

// The distances, nearest first.
const (
	Unresolved   Distance = iota // an inherited socket, or a name that does not resolve
	Loopback                     // only this machine can connect to it
	ThisMachine                  // an address of this machine that others can connect to
	OtherMachine                 // none of this machine's addresses
)

// DistanceOf classifies an endpoint. The own argument lists this machine's addresses.
func DistanceOf(ctx context.Context, endpoint string, own []net.Addr) Distance {
	if strings.HasPrefix(endpoint, "ipc://") {
		return Loopback
	}
	ips := lookUp(ctx, endpoint)
	if len(ips) == 0 {
		return Unresolved
	}
	// Treat wildcard addresses as loopback, because connecting to one reaches the caller's own machine.
	ips = slices.DeleteFunc(ips, func(ip netip.Addr) bool { return ip.IsLoopback() || ip.IsUnspecified() })
	if len(ips) == 0 {
		return Loopback
	}
	for _, a := range own {
		network, ok := a.(*net.IPNet)
		if ok && slices.ContainsFunc(ips, func(ip netip.Addr) bool { return network.IP.Equal(ip.AsSlice()) }) {
			return ThisMachine
		}
	}
	return OtherMachine
}

// Host returns the host of a TCP endpoint, and any other endpoint unchanged.
func Host(endpoint string) string {
	if hostPort, isTCP := strings.CutPrefix(endpoint, "tcp://"); isTCP {
		if host, _, err := net.SplitHostPort(hostPort); err == nil {
			return host
		}
	}
	return endpoint
}

// lookupWait limits each name lookup, so that a broken resolver does not delay a daemon's start for long.
const lookupWait = 2 * time.Second

// lookUp returns the addresses of a TCP endpoint's host, or nil if there are none.
func lookUp(ctx context.Context, endpoint string) []netip.Addr {
	host := Host(endpoint)
	if host == endpoint {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupWait)
	defer cancel()
	ips, _ := LookUp(ctx, host)
	return ips
}

// CheckName returns an error if an endpoint has a host name that would make a listener use loopback, as a machine's own
// name does on Debian. An IP address or localhost is taken to be deliberate.
func CheckName(ctx context.Context, endpoint string) error {
	host := Host(endpoint)
	if _, err := netip.ParseAddr(host); err == nil || strings.Contains(strings.ToLower(host), "localhost") {
		return nil
	}
	ips := lookUp(ctx, endpoint)
	if len(ips) == 0 {
		return nil
	}
	if ip := ToListenOn(ips); ip.IsLoopback() {
		return fmt.Errorf("%s resolves to the loopback address %v here, which other machines cannot reach: "+
			"map the name to this machine's network address in /etc/hosts, or use that address instead of the name", host, ip)
	}
	return nil
}

// IsMissing reports whether the kernel rejects a host as not being an address of this machine.
func IsMissing(host string) bool {
	c, err := net.ListenPacket("udp", net.JoinHostPort(host, "0"))
	if err == nil {
		c.Close()
	}
	return errors.Is(err, syscall.EADDRNOTAVAIL)
}

// Explain adds the cause and the given advice to an error from listening on an address that this machine does not have.
// It returns other errors unchanged.
func Explain(err error, advice string) error {
	if !errors.Is(err, syscall.EADDRNOTAVAIL) {
		return err
	}
	own, _ := net.InterfaceAddrs()
	return fmt.Errorf("%w; this machine has only the addresses %v: wait for the network, or if the address has changed, %s", err, own, advice)
}
