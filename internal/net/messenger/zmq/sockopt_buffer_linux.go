package zmq

import (
	"net"

	"golang.org/x/sys/unix"
)

// A connection also works without the options in this file, so errors in setting them are ignored.

// onTCPSocket calls f with the descriptor of nc, unless that is closed or not a TCP connection.
func onTCPSocket(nc net.Conn, f func(fd int)) {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { f(int(fd)) })
	}
}

// isDistant reports whether the shortest round trip so far is too long for NearSendBuffer to fill a fast link.
func (c *conn) isDistant() bool { return !c.IsNear() }

// autotuneFrom lets the kernel grow the send buffer from the given size. Its own initial size is so small that even a
// short reply would hold its memory while a slow link delivers it. Before Linux 5.14, a size cannot be set without
// turning off autotuning, so the buffer is left alone.
func (c *conn) autotuneFrom(bytes int) {
	onTCPSocket(c.net, func(fd int) {
		if locks, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK); err == nil {
			_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, bytes)
			_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK, locks)
		}
	})
}

// maxUnsent is the number of bytes that may wait in a send buffer, besides those in flight.
const maxUnsent = 256 << 10

// limitUnsent reserves a large send buffer for bytes in flight. Otherwise a stalled peer would fill it, where neither
// the memory budget nor the messenger's checks for a backlog can see the data.
func (c *conn) limitUnsent() {
	onTCPSocket(c.net, func(fd int) { _ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) })
}

// widenWindow lets the receive window use all of a buffer whose size was set after connecting. Only autotuning raises
// the window's initial limit, and setting a size turns that off.
func widenWindow(nc net.Conn) {
	onTCPSocket(nc, func(fd int) {
		if bytes, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF); err == nil {
			_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_WINDOW_CLAMP, bytes)
		}
	})
}
