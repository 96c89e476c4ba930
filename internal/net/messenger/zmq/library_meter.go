package zmq

import "sync/atomic"

// meteredSocket counts the bytes below the library, so that the messenger sees progress within a message.
type meteredSocket struct {
	conn          *conn
	read, written atomic.Uint64
}

func (s *meteredSocket) Read(p []byte) (int, error) {
	n, err := s.conn.Read(p)
	s.read.Add(uint64(n))
	return n, err
}

func (s *meteredSocket) Write(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var k int
		k, err = s.conn.writer.write([][]byte{p[n:]}, true)
		s.written.Add(uint64(k))
		n += k
	}
	return n, err
}

// Transferred implements messenger.Meter.
func (c *libraryConn) Transferred() (read, written uint64) {
	return c.socket.read.Load(), c.socket.written.Load()
}
