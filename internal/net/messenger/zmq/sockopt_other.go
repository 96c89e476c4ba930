//go:build !linux

package zmq

import "net"

// limitRetransmission does nothing, because only Linux has socket options for limiting TCP retransmission.
func (Settings) limitRetransmission(*net.TCPConn) error { return nil }

// Only on Linux do the buffers depend on the peer; see sockopt_buffer_linux.go.

func (*conn) isDistant() bool  { return false }
func (*conn) autotuneFrom(int) {}
func (*conn) limitUnsent()     {}
func widenWindow(net.Conn)     {}
