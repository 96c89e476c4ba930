package zmq

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/internal/net/messenger"
)

// NewZMQ4 returns a transport like the one from New, in which the zmq4 library reads and writes every message. Peers
// cannot tell the two apart.
//
// The library handles only whole messages. So this transport copies each one, and measures progress at the socket.
func NewZMQ4(s Settings) messenger.Transport {
	return &transport{settings: s.withDefaults(), settingsErr: s.Validate(), usesLibrary: true}
}

// libraryBuffer is the size in bytes of each of a libraryConn's two buffers. It holds the longest frame that the
// messenger reads without reserving memory first, which has 16 KiB.
const libraryBuffer = 17 << 10

// libraryConn is a connection whose messages pass through a zmq4.Conn. The messenger reads and writes a stream of
// frames, so each direction converts between that stream and the library's messages.
type libraryConn struct {
	*conn
	in     libraryReader
	out    libraryWriter
	socket meteredSocket
}

// forMessenger returns c as it is, or with the library between it and the messenger.
func (c *conn) forMessenger(usesLibrary bool) messenger.Conn {
	if usesLibrary {
		return &libraryConn{conn: c, socket: meteredSocket{conn: c}}
	}
	return c
}

func (c *libraryConn) Handshake(deadline time.Time) error {
	library, g, err := c.open(deadline)
	if err != nil {
		return err
	}
	c.in = libraryReader{library: library, socket: bufio.NewReaderSize(&c.socket, libraryBuffer)}
	c.out = libraryWriter{library: library, socket: bufio.NewWriterSize(&c.socket, libraryBuffer)}
	g.messages = bufio.NewReadWriter(c.in.socket, c.out.socket)
	return nil
}

func (c *libraryConn) Read(p []byte) (int, error) { return c.in.read(p) }

// Writev writes nothing unless wait is set, because the library can only block.
func (c *libraryConn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !wait {
		return 0, nil
	}
	n, err := c.out.write(bufs)
	if err != nil {
		return n, fmt.Errorf("zmq4: write to %s: %w", c.Remote(), withoutAddress(err))
	}
	return n, nil
}

// SendFile makes the messenger read the file itself, because sendfile(2) would bypass the library.
func (c *libraryConn) SendFile([][]byte, io.ReaderAt, int64, int, bool) (int, error) {
	return 0, errors.ErrUnsupported
}
