package osddaemon

import (
	"runtime"

	"zeph/internal/core/osd"
	"zeph/internal/net/sockbuf"
)

// sockets describes the buffers that the OSD's connections get.
func (s *settings) sockets() *osd.Sockets {
	sizes, _ := sockbuf.Resolve(s.SendBuffer, s.ReceiveBuffer) // already validated by Complete
	describe := func(size sockbuf.Size) osd.SocketBuffer {
		if size.Requested <= 0 {
			return osd.SocketBuffer{}
		}
		return osd.SocketBuffer{Requested: size.Requested, Near: size.Granted, Distant: size.Granted}
	}
	send := describe(sizes.Send)
	if sizes.Send.Requested == 0 {
		send.Near = sockbuf.NearSend()
		if runtime.GOOS != "linux" {
			send.Distant = send.Near
		}
	}
	return &osd.Sockets{Send: send, Receive: describe(sizes.Receive)}
}
