//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package zmq

import (
	"errors"
	"net"
)

func inheritListener(int) (net.Listener, error) {
	return nil, errors.New("this system does not support inherited sockets")
}
