package api

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Proxies is a set of reverse proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted.
type Proxies struct{ networks []netip.Prefix }

// ParseProxies parses IP addresses and networks, such as 127.0.0.1 and 10.0.0.0/24.
func ParseProxies(list []string) (*Proxies, error) {
	p := new(Proxies)
	for _, text := range list {
		text = strings.TrimSpace(text)
		network, _ := netip.ParsePrefix(text)
		if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
			network = netip.PrefixFrom(ip, ip.BitLen())
		}
		if !network.IsValid() || network.Addr().Is4In6() {
			return nil, fmt.Errorf("%q: expected an IP address or a network, such as 127.0.0.1 or 10.0.0.0/24", text)
		}
		p.networks = append(p.networks, network)
	}
	return p, nil
}

func (p *Proxies) contains(ip netip.Addr) bool {
	return p != nil && slices.ContainsFunc(p.networks, func(n netip.Prefix) bool { return n.Contains(ip) })
}

// client returns the rightmost address that is not a proxy's, among the hops of X-Forwarded-For followed by the peer.
// Anything further left is the client's own claim. If all are proxies, it returns the leftmost.
func (p *Proxies) client(hops []string, peer netip.Addr) (netip.Addr, error) {
	for _, hop := range slices.Backward(hops) {
		if !p.contains(peer) {
			break
		}
		ip, err := netip.ParseAddr(hop)
		if withPort, portErr := netip.ParseAddrPort(hop); portErr == nil {
			ip = withPort.Addr()
		} else if err != nil { // the proxy's address is no substitute, because a policy may allow that
			return ip, invalid("InvalidArgument", "X-Forwarded-For has %.50q. Make the proxy add the client's IP address.", hop)
		}
		peer = ip.Unmap().WithZone("")
	}
	return peer, nil
}

// forwarded is what a trusted proxy says about the client's connection. Empty fields are unknown.
type forwarded struct{ ip, scheme string }

// readForwarded sets r.forwarded if the request comes from a trusted proxy.
func (r *request) readForwarded() error {
	peer, _ := netip.AddrFromSlice(r.RequestCtx().RemoteIP())
	peer = peer.Unmap()
	if !r.proxies.contains(peer) {
		return nil
	}
	ip, err := r.proxies.client(r.headerItems("X-Forwarded-For"), peer)
	if err != nil {
		return rejecting("header", "x-forwarded-for", err)
	}
	r.forwarded.ip = ip.String()
	// A proxy may append to what the client has sent, so every item must say https.
	for _, scheme := range r.headerItems("X-Forwarded-Proto") {
		if !strings.EqualFold(scheme, "https") {
			r.forwarded.scheme = "http"
			break
		}
		r.forwarded.scheme = "https"
	}
	return nil
}

// headerItems returns the comma-separated items in all lines of a header.
func (r *request) headerItems(header string) (items []string) {
	for name, line := range r.Request().Header.All() {
		if strings.EqualFold(string(name), header) {
			for item := range strings.SplitSeq(string(line), ",") {
				items = append(items, strings.TrimSpace(item))
			}
		}
	}
	return items
}

// IP returns the client's address.
func (r *request) IP() string {
	if r.forwarded.ip != "" {
		return r.forwarded.ip
	}
	return r.Ctx.IP()
}

// Scheme returns the scheme that the client has used.
func (r *request) Scheme() string {
	if r.forwarded.scheme != "" {
		return r.forwarded.scheme
	}
	return r.Ctx.Scheme()
}

// Secure reports whether the client has used TLS.
func (r *request) Secure() bool { return r.Scheme() == "https" }
