//go:build amd64 || arm64

package zmq

import (
	"errors"
	"io"
	"os"
	"syscall"
	"unsafe"
)

// SendFile implements messenger.FileSender with sendfile(2).
func (c *conn) SendFile(bufs [][]byte, file io.ReaderAt, off int64, n int, wait bool) (int, error) {
	opened, ok := file.(syscall.Conn)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	source, err := opened.SyscallConn()
	if err != nil {
		return 0, err
	}
	t := transfer{front: &c.writer.batch, bufs: bufs, off: off, n: n}
	closed := source.Control(func(from uintptr) {
		err = c.writer.sock.Write(func(to uintptr) (done bool) {
			t.try(int(to), int(from))
			return t.written > 0 || t.err != nil || !wait
		})
	})
	return t.written, errors.Join(closed, err, t.err)
}

// transfer holds the state of one SendFile call.
type transfer struct {
	front *batch
	bufs  [][]byte
	off   int64
	n     int

	written int
	err     error
}

// try writes as much as the socket accepts: first the buffers, then the file.
func (t *transfer) try(to, from int) {
	if len(t.bufs) > 0 {
		n, err := t.front.writeMore(to, t.bufs)
		t.note(n, err)
		if n < total(t.bufs) {
			return
		}
	}
	n, err := syscall.Sendfile(to, from, &t.off, t.n)
	for err == syscall.EINTR {
		n, err = syscall.Sendfile(to, from, &t.off, t.n)
	}
	if n == 0 && err == nil {
		err = io.ErrUnexpectedEOF // the file has shrunk
	}
	t.note(n, err)
}

func (t *transfer) note(n int, err error) {
	if err == nil {
		t.written += n
	} else if err != syscall.EAGAIN {
		t.err = os.NewSyscallError("send a file", err)
	}
}

func total(bufs [][]byte) (n int) {
	for _, b := range bufs {
		n += len(b)
	}
	return n
}

// writeMore is like write, but tells the kernel that more data follows immediately, so that a header is not sent in a
// packet of its own.
func (b *batch) writeMore(fd int, bufs [][]byte) (int, error) {
	b.fill(bufs)
	defer clear(b.iov)
	m := syscall.Msghdr{Iov: &b.iov[0], Iovlen: uint64(len(b.iov))}
	for {
		n, _, errno := syscall.RawSyscall(syscall.SYS_SENDMSG, uintptr(fd), uintptr(unsafe.Pointer(&m)), syscall.MSG_MORE)
		switch errno {
		case 0:
			return int(n), nil
		case syscall.EINTR:
		default:
			return 0, errno
		}
	}
}
