package relay

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"

	"zeph/pkg/wire"
)

// limitRetransmission closes a connection to a daemon whose host has stopped acknowledging data. Clients set the same
// option, but through a relay theirs covers only the first hop.
func limitRetransmission(_, _ string, c syscall.RawConn) (err error) {
	failed := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(wire.StallTimeout.Milliseconds()))
	})
	return cmp.Or(failed, err)
}
