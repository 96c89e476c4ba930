package s3daemon

import (
	"net"

	"golang.org/x/sys/unix"
)

// maxUnsent limits the unsent bytes queued in a socket, so that they stay in the CPU caches until they are sent. Unlike
// a small send buffer, it does not restrict the bytes in flight.
const maxUnsent = 128 << 10

// limitUnsent returns a listener that applies maxUnsent to its connections.
func limitUnsent(l net.Listener) net.Listener { return unsentLimiter{l} }

type unsentLimiter struct{ net.Listener }

// Accept ignores errors in setting the option, because it affects only speed.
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
