package zmq

import (
	"errors"
	"fmt"
	"net"
)

// tune applies the configured socket options to a new connection.
func (s Settings) tune(nc net.Conn) error {
	var errs []error
	if tcp, ok := nc.(*net.TCPConn); ok {
		errs = append(errs, tcp.SetNoDelay(!s.Nagle), tcp.SetKeepAliveConfig(net.KeepAliveConfig{
			Enable:   true,
			Idle:     s.KeepaliveIdle,
			Interval: s.KeepaliveInterval,
			Count:    s.KeepaliveCount,
		}), s.limitRetransmission(tcp))
	}
	buffered, ok := nc.(interface {
		SetReadBuffer(bytes int) error
		SetWriteBuffer(bytes int) error
	})
	if ok && s.SendBuffer > 0 {
		errs = append(errs, buffered.SetWriteBuffer(s.SendBuffer))
	}
	if ok && s.ReceiveBuffer > 0 {
		errs = append(errs, buffered.SetReadBuffer(s.ReceiveBuffer))
		widenWindow(nc)
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("socket options: %w", err)
	}
	return nil
}

// fitSendBuffer adapts the send buffer to the distance of the peer, unless the settings have chosen its size.
func (c *conn) fitSendBuffer(isDistant bool) {
	switch {
	case c.sendBuffer != 0:
		c.limitUnsent()
	case isDistant:
		c.autotuneFrom(NearSendBuffer)
		c.limitUnsent()
	default:
		c.setSendBuffer(NearSendBuffer)
	}
}

// setSendBuffer fixes the size of the send buffer, which turns off autotuning.
func (c *conn) setSendBuffer(bytes int) {
	if sock, ok := c.net.(interface{ SetWriteBuffer(int) error }); ok {
		_ = sock.SetWriteBuffer(bytes) // only affects speed
	}
}
