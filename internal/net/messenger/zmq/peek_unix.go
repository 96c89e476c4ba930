//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"errors"
	"io"
	"net"
	"syscall"
)

// waitForByte waits until there is something to read, but does not read it. It returns io.EOF if the peer has
// closed the connection.
func waitForByte(c net.Conn) error {
	raw, err := c.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Read(func(fd uintptr) (done bool) {
		failed = peek(fd)
		return failed != syscall.EAGAIN
	})
	return errors.Join(err, failed)
}

// hasByte reports whether there is something to read.
func hasByte(c net.Conn) bool {
	raw, err := c.(syscall.Conn).SyscallConn()
	if err != nil {
		return false
	}
	var failed error
	err = raw.Control(func(fd uintptr) { failed = peek(fd) })
	return err == nil && failed == nil
}

// peek checks for unread data without blocking or consuming it. It returns syscall.EAGAIN if there is none yet.
func peek(fd uintptr) error {
	for {
		var b [1]byte
		n, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
		switch {
		case err == syscall.EINTR:
		case err == nil && n == 0:
			return io.EOF
		default:
			return err
		}
	}
}
