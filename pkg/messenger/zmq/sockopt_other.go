//go:build !linux

package zmq

import "net"

// limitRetransmission does nothing, because only Linux has socket options for limiting TCP retransmission.
func (Settings) limitRetransmission(*net.TCPConn) error { return nil }
