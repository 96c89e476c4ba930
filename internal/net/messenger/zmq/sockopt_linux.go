package zmq

import (
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// limitRetransmission caps TCP's retransmission backoff. Without a cap, the delay keeps doubling from 0.2 s, so after
// an eight-second outage another five seconds could pass before the next attempt.
func (s Settings) limitRetransmission(c *net.TCPConn) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	set := func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(s.Unacknowledged/time.Millisecond))
		// Ignore the error: before Linux 6.15 there is no such option, and TCP_USER_TIMEOUT alone is sufficient.
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_RTO_MAX_MS, 1000)
	}
	return errors.Join(raw.Control(set), err)
}

// AllowPause lifts or restores the limit of Settings.Unacknowledged. Linux also applies it to a peer that acknowledges
// every probe but has no room to receive.
func (c *conn) AllowPause(isAllowed bool) {
	var s Settings
	if !isAllowed {
		s.Unacknowledged = c.unacknowledged
	}
	if tcp, ok := c.net.(*net.TCPConn); ok {
		_ = s.limitRetransmission(tcp) // an error means that the connection was closed
	}
}
