//go:build !386

package zmq

import (
	"net"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// tick is the worst-case granularity of tcpi_last_data_recv, which may read up to one tick too high.
const tick = 10 * time.Millisecond

// SinceArrival implements messenger.ArrivalClock. It returns 0 for times that are shorter than two ticks, and for
// sockets other than TCP.
func (c *conn) SinceArrival() time.Duration {
	tcp, ok := c.net.(*net.TCPConn)
	if !ok {
		return 0
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0
	}
	var info unix.TCPInfo
	size := uint32(unix.SizeofTCPInfo)
	_ = raw.Control(func(fd uintptr) { // on error, info stays zero
		// See maxRaw for why this is a raw system call.
		unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.IPPROTO_TCP, unix.TCP_INFO,
			uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	})
	since := time.Duration(info.Last_data_recv) * time.Millisecond
	if since < 2*tick {
		return 0
	}
	return since - tick
}
