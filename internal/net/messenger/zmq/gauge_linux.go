package zmq

import (
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// minRetransmits is the number of consecutive TCP retransmission timeouts, with no new acknowledgement, after which
// packets are considered lost. The first timeout fires 0.2 s after the packet is sent, and the second after 0.6 s. A
// link that is merely slow does not reach this count, because its timeouts are longer and acknowledgements arrive
// between them.
const minRetransmits = 2

// Unacknowledged implements messenger.Gauge. It returns zero for sockets other than TCP.
func (c *conn) Unacknowledged() (bytes int, lost bool) {
	tcp, ok := c.net.(*net.TCPConn)
	if !ok {
		return 0, false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Control(func(fd uintptr) { // an error means that the connection was closed
		var queued int32
		// See maxRaw for why this is a raw system call.
		_, _, errno := unix.RawSyscall(unix.SYS_IOCTL, fd, unix.TIOCOUTQ, uintptr(unsafe.Pointer(&queued)))
		if errno != 0 || queued == 0 {
			return
		}
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			bytes, lost = int(queued), info.Retransmits >= minRetransmits
		}
	})
	return bytes, lost
}

// nearMicros is a round-trip time in microseconds that a wired LAN stays below, unlike Wi-Fi or a link with a queue.
const nearMicros = 1000

// IsNear reports whether the peer seems to be on this machine or on a wired LAN.
func (c *conn) IsNear() bool {
	_, isTCP := c.net.(*net.TCPConn)
	isNear := !isTCP
	onTCPSocket(c.net, func(fd int) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		isNear = err == nil && info.Min_rtt < nearMicros
	})
	return isNear
}
