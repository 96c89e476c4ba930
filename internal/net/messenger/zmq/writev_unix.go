//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"net"
	"os"
	"syscall"
)

// writer writes to the socket directly, through the poller of package net. This is needed because a net.Conn can
// neither write without blocking nor return after a partial write. Only one goroutine may use a writer at a time.
type writer struct {
	sock    syscall.RawConn
	attempt func(fd uintptr) (done bool) // the try method, stored to avoid an allocation per write
	batch   batch

	// Arguments and results of the current call.
	bufs [][]byte
	wait bool
	n    int
	err  error
}

func (w *writer) init(nc net.Conn) error {
	sock, err := nc.(syscall.Conn).SyscallConn()
	w.sock, w.attempt = sock, w.try
	return err
}

// write writes as much of bufs as the socket accepts. If wait is set, it blocks until at least one byte has been
// written.
func (w *writer) write(bufs [][]byte, wait bool) (int, error) {
	for len(bufs) > 0 && len(bufs[0]) == 0 {
		bufs = bufs[1:]
	}
	if len(bufs) == 0 {
		return 0, nil
	}
	w.bufs, w.wait, w.n, w.err = bufs, wait, 0, nil
	err := w.sock.Write(w.attempt)
	w.bufs = nil
	if err == nil && w.err != nil {
		err = os.NewSyscallError("write", w.err)
	}
	return w.n, err
}

// try makes one attempt to write. Until it returns true, the poller calls it again whenever the socket may be writable.
func (w *writer) try(fd uintptr) (done bool) {
	for {
		n, err := w.batch.write(int(fd), w.bufs)
		switch err {
		case nil:
			w.n = n
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			return !w.wait
		default:
			w.err = err
			return true
		}
	}
}
