package connlimit

import (
	"crypto/tls"
	"net"

	"golang.org/x/sys/unix"
)

const (
	// maxUnsent limits the unsent bytes queued in a socket, so that a stalled client pins little kernel memory, and the
	// bytes stay in the CPU caches until they are sent. Unlike a small send buffer, it does not restrict the bytes in
	// flight. The kernel may exceed it by one packet, which has up to 64 KiB.
	maxUnsent = 128 << 10

	crowdedUnsent = 16 << 10 // replaces maxUnsent in a crowd
	// crowdedReceive keeps the receive buffer at its initial size, which Linux would otherwise grow to megabytes. Linux
	// doubles the value, and TCP stalls if the buffer cannot hold two packets.
	crowdedReceive = 64 << 10
)

// limitBuffers limits the kernel memory of a new connection. It ignores errors, because a connection also works without
// these options.
func limitBuffers(c net.Conn, isCrowded bool) {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	unsent := maxUnsent
	if isCrowded {
		unsent = crowdedUnsent
		_ = tcp.SetReadBuffer(crowdedReceive)
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, unsent)
		})
	}
}
