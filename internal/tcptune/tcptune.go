// Package tcptune sets Linux socket options that make large transfers cheaper.
package tcptune

import "net"

// Unpace turns off pacing if both ends of a connection are on this host. Where BBR is the default congestion control,
// it spaces out packets with timers even on the loopback interface, which has no queue to protect. Reno does not, and
// is available to every process. Other connections keep the system's choice.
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

// maxUnsent is small enough for the bytes to stay in the CPU caches until they are sent.
const maxUnsent = 128 << 10

// Listener tunes the connections that it accepts for sending large responses. It calls Unpace, and limits how far a
// writer may run ahead of the network. Unlike a small send buffer, that does not limit the bytes in flight.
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
