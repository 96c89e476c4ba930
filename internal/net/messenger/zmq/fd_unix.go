//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package zmq

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
)

// inheritListener returns the listener for an inherited socket. If fd is not a listening socket, it is left open.
func inheritListener(fd int) (net.Listener, error) {
	if err := listening(fd); err != nil {
		return nil, fmt.Errorf("descriptor %d: %w", fd, err)
	}
	f := os.NewFile(uintptr(fd), "")
	sock, err := net.FileListener(f) // this duplicates the descriptor
	return sock, errors.Join(err, f.Close())
}

// listening returns an error unless the descriptor is a stream socket that is listening.
func listening(fd int) error {
	kind, err := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_TYPE)
	if err != nil {
		return os.NewSyscallError("getsockopt", err)
	}
	accepts, err := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_ACCEPTCONN)
	if err != nil {
		return os.NewSyscallError("getsockopt", err)
	}
	if kind != syscall.SOCK_STREAM || accepts == 0 {
		return errors.New("a socket that is not listening for connections")
	}
	return nil
}
