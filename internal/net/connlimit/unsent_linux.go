package connlimit

import (
	"net"

	"golang.org/x/sys/unix"
)

// maxUnsent limits the unsent bytes queued in a socket, so that a stalled client pins little kernel memory, and the
// bytes stay in the CPU caches until they are sent. Unlike a small send buffer, it does not restrict the bytes in flight.
const maxUnsent = 128 << 10

// LimitUnsent returns a listener that applies maxUnsent to its connections.
func LimitUnsent(l net.Listener) net.Listener { return unsentLimiter{l} }

type unsentLimiter struct{ net.Listener }

// Accept ignores errors in setting the option, because a connection also works without it.
func (l unsentLimiter) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
			})
		}
	}
	return c, err
}
