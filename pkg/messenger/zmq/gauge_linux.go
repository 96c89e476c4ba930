package zmq

import (
	"net"
	"syscall"
	"unsafe"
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
		_, _, errno := syscall.RawSyscall(syscall.SYS_IOCTL, fd, syscall.TIOCOUTQ, uintptr(unsafe.Pointer(&queued)))
		if errno != 0 || queued == 0 {
			return
		}
		// The first four bytes of struct tcp_info are state, ca_state, retransmits and probes.
		info, err := syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_INFO)
		if err != nil {
			return
		}
		head := *(*[4]byte)(unsafe.Pointer(&info))
		bytes, lost = int(queued), head[2] >= minRetransmits
	})
	return bytes, lost
}
