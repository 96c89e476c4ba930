// Package tcptune sets Linux socket options that make large transfers cheaper.
package tcptune

import "net"

// Unpace disables TCP pacing if both ends of a connection are on this host. BBR, if it is the default congestion
// control, paces packets with timers even on the loopback interface, which has no queue to protect. Unpace therefore
// switches to Reno, which does not pace and is available to every process. Remote connections keep the system default.
func Unpace(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok && isLocal(c.LocalAddr(), c.RemoteAddr()) {
		useReno(tcp)
	}
}

func isLocal(local, remote net.Addr) bool {
	from, _ := local.(*net.TCPAddr)
	to, _ := remote.(*net.TCPAddr)
	return from != nil && to != nil && (to.IP.IsLoopback() || to.IP.Equal(from.IP))
}

// maxUnsent limits the unsent bytes queued in a socket, so that they stay in the CPU caches until they are sent.
const maxUnsent = 128 << 10

// Listener tunes accepted connections for sending large responses. It calls Unpace, and limits the unsent data queued
// in the socket. Unlike a small send buffer, this limit does not restrict the bytes in flight.
type Listener struct{ net.Listener }

// Accept implements net.Listener.
func (l Listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if tcp, ok := c.(*net.TCPConn); ok {
		Unpace(tcp)
		limitUnsent(tcp, maxUnsent)
	}
	return c, err
}
