package lab

import (
	"encoding/binary"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"
)

// originalDestination returns the address that a connection was destined for before the packet filter redirected it.
func originalDestination(c *net.TCPConn) (string, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return "", err
	}
	var to string
	wrong := raw.Control(func(fd uintptr) {
		// The result is a 16-byte sockaddr_in (family, port, address). Package unix has no getsockopt for that type,
		// so use the one for IPv6Mreq, which is large enough to hold it.
		var answer *unix.IPv6Mreq
		if answer, err = unix.GetsockoptIPv6Mreq(int(fd), unix.IPPROTO_IP, unix.SO_ORIGINAL_DST); err == nil {
			b := answer.Multiaddr
			to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), binary.BigEndian.Uint16(b[2:4])).String()
		}
	})
	if wrong != nil {
		return "", wrong
	}
	return to, err
}
