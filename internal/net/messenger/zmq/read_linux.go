package zmq

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"

	"zeph/pkg/wire"
)

// The Go runtime has a thread (sysmon) that watches for goroutines in long system calls. Every ordinary system call
// wakes a sleeping sysmon, which then polls every 20 microseconds for a while. On an OSD with few concurrent requests,
// this polling was measured at half of the OSD's CPU time. The sockets are non-blocking, so small reads and writes can
// safely bypass the runtime with RawSyscall.

// maxRaw is the maximum number of bytes to transfer in one RawSyscall. Such a call cannot be preempted, so it delays
// the thread's other goroutines and the garbage collector; this limit keeps the delay to about 0.1 ms. It has
// room for one slice of an encrypted message, with its header and tag.
const maxRaw = wire.SliceSize + 16<<10

// reader reads from the socket. Only one goroutine may use it at a time.
type reader struct {
	sock    syscall.RawConn
	attempt func(fd uintptr) (done bool) // the try method, stored to avoid an allocation per read

	// Argument and results of the current call.
	p   []byte
	n   int
	err error
}

func (r *reader) init(nc net.Conn) error {
	sock, err := nc.(syscall.Conn).SyscallConn()
	r.sock, r.attempt = sock, r.try
	return err
}

// read waits until it can read at least one byte.
func (r *reader) read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	r.p, r.n, r.err = p, 0, nil
	err := r.sock.Read(r.attempt)
	r.p = nil
	if err == nil {
		err = r.err
	}
	return r.n, err
}

// try makes one attempt to read. Until it returns true, the poller calls it again whenever the socket may be readable.
func (r *reader) try(fd uintptr) (done bool) {
	for {
		n, err := readNow(int(fd), r.p)
		switch {
		case err == syscall.EINTR:
		case err == syscall.EAGAIN:
			return false
		case err != nil:
			r.err = os.NewSyscallError("read", err)
			return true
		case n == 0:
			r.err = io.EOF
			return true
		default:
			r.n = n
			return true
		}
	}
}

func readNow(fd int, p []byte) (int, error) {
	if len(p) > maxRaw {
		return syscall.Read(fd, p)
	}
	n, _, errno := syscall.RawSyscall(syscall.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
