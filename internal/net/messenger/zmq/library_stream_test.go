package zmq

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"slices"
	"testing"

	"github.com/go-zeromq/zmq4"
	"github.com/go-zeromq/zmq4/security/null"

	"zeph/internal/net/messenger"
)

// dripConn is a peer whose bytes arrive at most step at a time.
type dripConn struct {
	net.Conn
	unread []byte
	step   int
}

func (c *dripConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return 0, io.EOF
	}
	n := copy(p[:min(len(p), c.step)], c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *dripConn) Write(p []byte) (int, error) { return len(p), nil }

// throughLibrary returns both directions of a connection whose peer sends stream after its handshake.
func throughLibrary(t *testing.T, stream []byte, step int, sent io.Writer) (*libraryReader, *libraryWriter) {
	greeting := make([]byte, 64)
	copy(greeting, "\xff\x00\x00\x00\x00\x00\x00\x00\x00\x7f\x03\x00NULL")
	peer := &dripConn{unread: slices.Concat(greeting, plainReady("DEALER"), stream), step: step}
	g := &guard{Conn: peer, pattern: messenger.Router}
	library, err := zmq4.Open(g, null.Security(), zmq4.Router, nil, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := &libraryReader{library: library, socket: bufio.NewReaderSize(peer, libraryBuffer)}
	w := &libraryWriter{library: library, socket: bufio.NewWriterSize(sent, libraryBuffer)}
	g.messages = bufio.NewReadWriter(r.socket, w.socket)
	return r, w
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// FuzzLibraryInput checks that the messenger gets nothing but the peer's bytes, whatever they are.
func FuzzLibraryInput(f *testing.F) {
	f.Add([]byte("\x00\x02hi\x04\x07\x04PING\x00\x01\x02\x00\x00\x00\x00\x00\x00\x00\x01x"), uint16(0))
	f.Add(append([]byte("\x02\xff\xff\xff\xff\xff\xff\xff\xff"), make([]byte, 200)...), uint16(99))
	f.Add([]byte("\x01\x00\x01\x00\x04\x01\x09\x04\x00"), uint16(3))
	f.Fuzz(func(t *testing.T, stream []byte, step uint16) {
		r, _ := throughLibrary(t, stream, int(step)+1, io.Discard)
		if got, _ := io.ReadAll(readFunc(r.read)); !bytes.HasPrefix(stream, got) {
			t.Errorf("the messenger has read %q", got)
		}
	})
}

// TestLibraryPassesFrames sends frames around each size limit in both directions, split at various places.
func TestLibraryPassesFrames(t *testing.T) {
	stream := []byte("\x04\x07\x04PING\x00\x01")
	for _, size := range []int{0, 1, 255, 256, libraryBuffer - longHeader, libraryBuffer - longHeader + 1, 3 * maxLibraryWrite, 2} {
		h := frameHeader{length: uint64(size)}
		if size > 255 {
			h.flags = flagLong
		}
		stream = h.append(stream)
		for i := range size {
			stream = append(stream, byte(i%251))
		}
	}
	for _, step := range []int{1, 7, minPreview, 4096, len(stream)} {
		var sent bytes.Buffer
		r, w := throughLibrary(t, stream, step, &sent)
		if got, err := io.ReadAll(readFunc(r.read)); err != nil || !bytes.Equal(got, stream) {
			t.Errorf("step %d: read %d of %d bytes, or other ones: %v", step, len(got), len(stream), err)
		}
		for rest := stream; len(rest) > 0; {
			part := rest[:min(len(rest), step)]
			n, err := w.write([][]byte{part[:len(part)/2], part[len(part)/2:]})
			if err != nil || n == 0 {
				t.Fatalf("step %d: wrote %d bytes: %v", step, n, err)
			}
			rest = rest[n:]
		}
		if !bytes.Equal(sent.Bytes(), stream) {
			t.Errorf("step %d: sent %d of %d bytes, or other ones", step, sent.Len(), len(stream))
		}
	}
}
