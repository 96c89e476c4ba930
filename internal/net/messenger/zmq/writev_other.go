//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package zmq

import "net"

// chunk is the maximum number of bytes per write. It is limited because a net.Conn write blocks until all of its bytes
// fit in the socket buffer.
const chunk = 64 << 10

// writer is the portable fallback that writes through package net. It cannot write without blocking, so it writes
// nothing unless the caller allows it to wait.
type writer struct{ net net.Conn }

func (w *writer) init(nc net.Conn) error {
	w.net = nc
	return nil
}

func (w *writer) write(bufs [][]byte, wait bool) (int, error) {
	for _, p := range bufs {
		if wait && len(p) > 0 {
			return w.net.Write(p[:min(len(p), chunk)])
		}
	}
	return 0, nil
}
