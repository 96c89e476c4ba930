package zmq

import (
	"errors"
	"net"
	"syscall"
	"time"
)

// Options from linux/tcp.h that are missing from package syscall on some architectures.
const (
	tcpUserTimeout = 18 // TCP_USER_TIMEOUT
	tcpMaxRTO      = 44 // TCP_RTO_MAX_MS, since Linux 6.15
)

// limitRetransmission caps TCP's retransmission backoff. Without a cap, the delay keeps doubling from 0.2 s, so after
// an eight-second outage another five seconds could pass before the next attempt.
func (s Settings) limitRetransmission(c *net.TCPConn) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	set := func(fd uintptr) {
		err = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(s.Unacknowledged/time.Millisecond))
		// Ignore the error: older kernels do not support TCP_RTO_MAX_MS, and TCP_USER_TIMEOUT alone is sufficient on
		// them.
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpMaxRTO, 1000)
	}
	return errors.Join(raw.Control(set), err)
}
