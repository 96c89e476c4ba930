//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package zmq

import "net"

// waitForByte returns immediately, because this system cannot wait for data without reading it.
func waitForByte(net.Conn) error { return nil }

// hasByte always returns true, because this system cannot tell whether data is waiting.
func hasByte(net.Conn) bool { return true }
