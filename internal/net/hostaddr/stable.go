package hostaddr

import (
	"net/netip"
	"slices"
)

// IsTemporary reports whether an address of this machine will go away by itself, as an IPv6 privacy address does. It
// knows that only on Linux.
func IsTemporary(ip netip.Addr) bool {
	return ip.Is6() && slices.Contains(temporaryAddrs(), ip.WithZone(""))
}

// Stable returns the first address that is not temporary, or else the first. ips must not be empty.
func Stable(ips []netip.Addr) netip.Addr {
	return preferring(ips, func(ip netip.Addr) bool { return !IsTemporary(ip) })[0]
}

// ToListenOn chooses among the addresses of a name. Like net.Listen, it takes IPv4 if there is any. It then prefers
// those that this machine has, and stable ones.
func ToListenOn(ips []netip.Addr) netip.Addr {
	if len(ips) == 1 {
		return ips[0]
	}
	ips = preferring(ips, netip.Addr.Is4)
	return Stable(preferring(ips, func(ip netip.Addr) bool { return !IsMissing(ip.String()) }))
}

// preferring returns the addresses that are good, or all if none is.
func preferring(ips []netip.Addr, isGood func(netip.Addr) bool) []netip.Addr {
	if !slices.ContainsFunc(ips, isGood) {
		return ips
	}
	return slices.DeleteFunc(slices.Clone(ips), func(ip netip.Addr) bool { return !isGood(ip) })
}
