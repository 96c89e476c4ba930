package zmq

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"

	"zeph/internal/net/messenger"
)

// guard wraps a connection to shield the zmq4 library from malformed input during the handshake. Writes pass straight
// through, while reads return only bytes that the guard has already validated. The guard reads nothing past the peer's
// READY command, so that Conn.Read gets everything that follows.
type guard struct {
	net.Conn
	pattern messenger.Pattern // this side's socket type

	stage   int
	checked []byte // validated bytes that the zmq4 library has yet to read
	err     error  // why the handshake failed; nil if the guard found nothing wrong

	// messages is what the library reads and writes after the handshake; nil until then, and unless NewZMQ4 is used.
	messages io.ReadWriter
}

func (g *guard) Read(p []byte) (int, error) {
	if g.messages != nil {
		return g.messages.Read(p)
	}
	if len(g.checked) == 0 && g.err == nil {
		g.checked, g.err = g.next()
	}
	if g.err != nil {
		return 0, g.err
	}
	n := copy(p, g.checked)
	g.checked = g.checked[n:]
	return n, nil
}

// next reads and checks the next part of the peer's handshake.
func (g *guard) next() ([]byte, error) {
	g.stage++
	switch g.stage {
	case 1:
		return readGreeting(g.Conn)
	case 2:
		peer, err := readReady(g.Conn, g.pattern)
		if err != nil {
			return nil, err
		}
		return plainReady(peer), nil
	}
	return nil, errors.New("the library tried to read more than READY")
}

func (g *guard) Write(p []byte) (int, error) {
	if g.messages != nil {
		return g.messages.Write(p)
	}
	n, err := g.Conn.Write(p)
	if err != nil && g.err == nil {
		g.err = fmt.Errorf("write the handshake: %w", withoutAddress(err))
	}
	return n, err
}

// readError returns an error that reports how many bytes of a handshake part had arrived when the read failed.
func readError(err error, part string, got, want int) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%d of %d bytes of the %s by the deadline: %w", got, want, part, os.ErrDeadlineExceeded)
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("closed by the peer after %d of %d bytes of the %s: %w", got, want, part, io.ErrUnexpectedEOF)
	}
	return fmt.Errorf("after %d of %d bytes of the %s: %w", got, want, part, withoutAddress(err))
}

// misuse is an error that the author of the peer can fix. The messenger logs it as a warning.
type misuse struct {
	error
	advice string
}

// Advice says what the peer must do.
func (m misuse) Advice() string { return m.advice }
