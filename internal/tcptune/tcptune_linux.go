package tcptune

import (
	"net"
	"syscall"
)

const notSentLowWater = 25 // TCP_NOTSENT_LOWAT

func useReno(c *net.TCPConn) {
	control(c, func(fd int) error {
		return syscall.SetsockoptString(fd, syscall.IPPROTO_TCP, syscall.TCP_CONGESTION, "reno")
	})
}

func limitUnsent(c *net.TCPConn, bytes int) {
	control(c, func(fd int) error { return syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, notSentLowWater, bytes) })
}

// control sets a socket option. It ignores errors, because the options affect only speed.
func control(c *net.TCPConn, set func(fd int) error) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = set(int(fd)) })
	}
}
