//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package zmq

import "net"

// waitForByte returns immediately, because this system cannot wait for data without reading it.
func waitForByte(net.Conn) error { return nil }

// hasByte returns true, because the answer is unknown.
func hasByte(net.Conn) bool { return true }
