//go:build !386

package zmq

import (
	"net"
	"syscall"
	"time"
	"unsafe"
)

// lastDataReceived is the offset of tcpi_last_data_recv in struct tcp_info. The field holds the milliseconds since data
// last arrived.
const lastDataReceived = 52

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
	var info [lastDataReceived/4 + 1]uint32
	size := uint32(unsafe.Sizeof(info))
	_ = raw.Control(func(fd uintptr) { // on error, info stays zero
		syscall.RawSyscall6(syscall.SYS_GETSOCKOPT, fd, syscall.IPPROTO_TCP, syscall.TCP_INFO,
			uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	})
	since := time.Duration(info[lastDataReceived/4]) * time.Millisecond
	if since < 2*tick {
		return 0
	}
	return since - tick
}
