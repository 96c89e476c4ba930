package zmq

import (
	"bufio"
	"errors"

	"github.com/go-zeromq/zmq4"
)

// libraryWriter takes frames from the messenger, and sends each as a message with the library.
type libraryWriter struct {
	library *zmq4.Conn
	socket  *bufio.Writer // what the library writes to
	partial []byte        // the start of a frame whose end the messenger has not passed yet
}

// maxLibraryWrite is the number of bytes after which a write returns, so that the messenger sees the progress of a
// long batch.
const maxLibraryWrite = 64 << 10

// write consumes a prefix of bufs. When it returns, all complete frames in that prefix are in the socket.
func (w *libraryWriter) write(bufs [][]byte) (n int, err error) {
	for _, b := range bufs {
		for len(b) > 0 && n < maxLibraryWrite {
			k, err := w.consume(b)
			if err != nil {
				return n, err
			}
			b, n = b[k:], n+k
		}
	}
	return n, w.socket.Flush()
}

// consume takes bytes from b up to the end of the current frame at most, and sends the frame if it is then complete.
func (w *libraryWriter) consume(b []byte) (n int, err error) {
	if h, ok := parseFrameHeader(b); ok && len(w.partial) == 0 && h.total() <= len(b) {
		return h.total(), w.send(h, b[h.size():h.total()])
	}
	h, ok := parseFrameHeader(w.partial)
	n = 1 // until the header is complete, the frame's end is unknown
	if ok {
		if cap(w.partial) < h.total() {
			w.partial = append(make([]byte, 0, h.total()), w.partial...)
		}
		n = min(len(b), h.total()-len(w.partial))
	}
	w.partial = append(w.partial, b[:n]...)
	if h, ok = parseFrameHeader(w.partial); !ok || len(w.partial) < h.total() {
		return n, nil
	}
	data := w.partial[h.size():]
	w.partial = nil // an idle connection must not keep a large buffer
	return n, w.send(h, data)
}

func (w *libraryWriter) send(h frameHeader, data []byte) error {
	if err := h.check(); err != nil {
		return err
	}
	if !h.isCommand() {
		return w.library.SendMsg(zmq4.NewMsg(data))
	}
	if len(data) == 0 || int(data[0]) >= len(data) {
		return errors.New("a command without a name")
	}
	end := 1 + int(data[0])
	return w.library.SendCmd(string(data[1:end]), data[end:])
}
