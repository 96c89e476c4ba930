package zmq

import (
	"bufio"
	"net"
	"slices"

	"github.com/go-zeromq/zmq4"

	"zeph/pkg/wire"
)

// libraryReader receives messages with the library, and returns them to the messenger as frames.
//
// The library allocates a frame's length and then blocks until the frame is complete, out of the messenger's sight. So
// while a frame is incomplete, the messenger is first shown what has arrived, which stays in the buffer for the
// library. From that preview, it rejects a frame that is too long, waits for room in its memory budget, and starts its
// stall timer. Only when it asks for more does the library get the frame.
type libraryReader struct {
	library *zmq4.Conn
	socket  *bufio.Reader // what the library reads from

	shown  int         // bytes of the next frame that the messenger has had as a preview
	ready  net.Buffers // what the messenger reads next
	header [longHeader]byte
}

// minPreview is the number of bytes from which the messenger can tell whether it accepts a frame.
const minPreview = longHeader + wire.HeaderSize

// read waits for at least one byte. It then adds the messages that it can get without waiting.
func (r *libraryReader) read(p []byte) (n int, err error) {
	for n < len(p) {
		if len(r.ready) == 0 {
			if n > 0 && !r.hasWholeFrame() {
				break
			}
			if err := r.advance(); err != nil {
				return n, err
			}
		}
		k, _ := r.ready.Read(p[n:]) // its only error says that it is empty
		n += k
	}
	return n, nil
}

func (r *libraryReader) buffered() []byte {
	b, _ := r.socket.Peek(r.socket.Buffered()) // cannot fail, because it does not read
	return b
}

// hasWholeFrame reports whether the buffer holds a message that the library can read without blocking or failing.
func (r *libraryReader) hasWholeFrame() bool {
	h, ok := parseFrameHeader(r.buffered())
	return ok && h.check() == nil && !h.isCommand() && h.total() <= r.socket.Buffered()
}

// advance receives a frame, previews one, or waits for more bytes.
func (r *libraryReader) advance() error {
	buffered := r.buffered()
	h, hasHeader := parseFrameHeader(buffered)
	isWhole := hasHeader && h.total() <= len(buffered)
	isAccepted := hasHeader && h.total() > r.socket.Size() && r.shown >= minPreview
	switch {
	case isWhole || isAccepted:
		return r.receive(h)
	case len(buffered) > r.shown:
		r.ready, r.shown = net.Buffers{buffered[r.shown:]}, len(buffered)
		return nil
	}
	_, err := r.socket.Peek(len(buffered) + 1)
	return err
}

// receive has the library read the frame that starts with h.
func (r *libraryReader) receive(h frameHeader) error {
	if err := h.check(); err != nil {
		return err
	}
	data, err := r.receiveData(h)
	if err != nil {
		return err
	}
	header := h.append(r.header[:0])
	inHeader := min(r.shown, len(header))
	r.ready, r.shown = net.Buffers{header[inHeader:], data[r.shown-inHeader:]}, 0
	return nil
}

func (r *libraryReader) receiveData(h frameHeader) ([]byte, error) {
	if !h.isCommand() {
		msg, err := r.library.RecvMsg()
		if err != nil {
			return nil, err
		}
		return msg.Frames[0], nil
	}
	// RecvMsg would drop a command's name, and reply to a PING without its context.
	cmd, err := r.library.RecvCmd()
	return slices.Concat([]byte{byte(len(cmd.Name))}, []byte(cmd.Name), cmd.Body), err
}
