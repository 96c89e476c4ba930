package zmq_test

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/pkg/wire"
)

// rawClient is a plain TCP connection to an endpoint of the daemon. Its methods implement as much of the protocol as
// the tests need, and can violate it.
type rawClient struct {
	t        testing.TB
	conn     *net.TCPConn
	in       *bufio.Reader
	endpoint string

	socket   string // socket type in its READY
	identity string // identity in its READY

	entity   wire.Entity
	gid      wire.GID
	window   uint64 // window in its hello
	id       wire.SessionID
	counter  uint64 // counter of the last message sent
	request  uint64 // id of its last request
	received uint64 // bytes of messages received so far
}

const rawName = "client.intruder"

var rawClients atomic.Uint64

// Flags of ZMTP frames.
const (
	zmtpMore    = 1
	zmtpLong    = 2
	zmtpCommand = 4
)

// partnerOf maps each endpoint to the peer socket type that it expects.
var partnerOf = map[string]string{"control": "DEALER", "data": "DEALER", "hints": "SUB", "reports": "PUSH"}

// dialRaw connects to an endpoint, and sends nothing.
func (s *target) dialRaw(endpoint string) *rawClient {
	s.t.Helper()
	return dialRawAt(s.t, s.m.Addrs()[endpoint], endpoint)
}

func dialRawAt(t testing.TB, address, endpoint string) *rawClient {
	t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(address, "tcp://"))
	if err != nil {
		t.Fatal(err)
	}
	raw := &rawClient{
		t: t, conn: conn.(*net.TCPConn), in: bufio.NewReader(conn), endpoint: endpoint, socket: partnerOf[endpoint],
		entity: entityNamed(t, rawName), gid: 1000 + wire.GID(rawClients.Add(1)), window: 1 << 30,
	}
	raw.setDeadline()
	t.Cleanup(raw.close)
	return raw
}

// setDeadline sets the deadline for all further I/O.
func (raw *rawClient) setDeadline() { _ = raw.conn.SetDeadline(time.Now().Add(maxWait)) }

// close aborts the connection with a TCP reset, so that the kernel keeps no state for it.
func (raw *rawClient) close() {
	_ = raw.conn.SetLinger(0)
	_ = raw.conn.Close()
}

// write writes bytes. Most callers ignore the error, because the daemon may have closed the connection
// already.
func (raw *rawClient) write(b ...[]byte) error {
	bufs := net.Buffers(append([][]byte(nil), b...))
	_, err := bufs.WriteTo(raw.conn)
	return err
}

// writeUntilStopped writes b repeatedly on another goroutine, until stop is called. The writer might not notice that
// the daemon has closed the connection, because the client does not read and the write stays blocked waiting for buffer
// space.
func (raw *rawClient) writeUntilStopped(b []byte) (stop func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for raw.write(b) == nil {
		}
	}()
	return func() {
		raw.close()
		<-done
	}
}

// zmtpGreeting returns a ZMTP 3.0 greeting with the NULL security mechanism.
func zmtpGreeting() []byte {
	g := make([]byte, 64)
	g[0], g[9], g[10] = 0xFF, 0x7F, 3
	copy(g[12:], "NULL")
	return g
}

func zmtpFrame(flags byte, body []byte) []byte {
	if len(body) < 256 {
		return append([]byte{flags, byte(len(body))}, body...)
	}
	return append(zmtpLength(flags, uint64(len(body))), body...)
}

// zmtpLength returns the header of a frame of n bytes.
func zmtpLength(flags byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{flags | zmtpLong}, n)
}

func zmtpCommandFrame(name string, data []byte) []byte {
	return zmtpFrame(zmtpCommand, append(append([]byte{byte(len(name))}, name...), data...))
}

func zmtpProperty(key, value string) []byte {
	p := append([]byte{byte(len(key))}, key...)
	return append(binary.BigEndian.AppendUint32(p, uint32(len(value))), value...)
}

// ready returns the client's READY.
func (raw *rawClient) ready() []byte {
	return zmtpCommandFrame("READY", append(zmtpProperty("Socket-Type", raw.socket), zmtpProperty("Identity", raw.identity)...))
}

// handshake completes the ZMTP handshake.
func (raw *rawClient) handshake() *rawClient {
	raw.t.Helper()
	_ = raw.write(zmtpGreeting(), raw.ready())
	raw.readGreeting()
	return raw
}

func (raw *rawClient) readGreeting() {
	raw.t.Helper()
	if _, err := io.ReadFull(raw.in, make([]byte, 64)); err != nil {
		raw.t.Fatal("no greeting: ", err)
	}
	if f, err := raw.readFrame(); err != nil || !f.command {
		raw.t.Fatal("no READY: ", err)
	}
}

// hello returns a valid hello.
func (raw *rawClient) hello() []byte { return raw.helloWith(func(*wire.Header, *wire.Hello) {}) }

func (raw *rawClient) helloWith(change func(*wire.Header, *wire.Hello)) []byte {
	h := wire.Header{Type: wire.TypeHello, Kind: raw.entity.Kind(), GID: raw.gid, Entity: raw.entity, Counter: 1, Request: 1}
	class := map[string]wire.Class{"control": wire.Control, "data": wire.Data}[raw.endpoint]
	body := wire.Hello{Class: class, FSID: clusterID, Max: 1 << 26, Window: raw.window}
	change(&h, &body)
	return wholeFrame(h, wire.AppendBody(nil, &body), nil)
}

// openSession does the handshake and opens a session.
func (raw *rawClient) openSession() *rawClient {
	raw.t.Helper()
	raw.handshake()
	_ = raw.write(raw.hello())
	return raw.readWelcome()
}

// readWelcome reads the reply to the hello.
func (raw *rawClient) readWelcome() *rawClient {
	raw.t.Helper()
	a, err := raw.readMessage()
	if err != nil || a.Type != wire.TypeHello || a.Flags != wire.Reply || a.Session.IsZero() {
		raw.t.Fatalf("no welcome: %v, %v", a, err)
	}
	raw.id, raw.counter, raw.request, raw.received = a.Session, 1, 1, 0
	return raw
}

// next returns a valid header for the next request.
func (raw *rawClient) next(t wire.Type) wire.Header {
	raw.counter++
	raw.request++
	return wire.Header{
		Type: t, Kind: raw.entity.Kind(), Session: raw.id, GID: raw.gid, Entity: raw.entity, Counter: raw.counter, Request: raw.request,
	}
}

// oneWay returns a valid header for a one-way message.
func (raw *rawClient) oneWay(t wire.Type) wire.Header {
	h := raw.next(t)
	h.Request = 0
	return h
}

// wholeFrame returns a frame with header, body and bulk. It sets the lengths in the header.
func wholeFrame(h wire.Header, body, bulk []byte) []byte {
	h.Payload, h.Body = uint32(len(body)+len(bulk)), uint32(len(body))
	return frameAs(h, body, bulk)
}

// frameAs is like wholeFrame, but leaves the lengths in the header unchanged.
func frameAs(h wire.Header, body, bulk []byte) []byte {
	return zmtpFrame(0, append(append(h.Append(nil), body...), bulk...))
}

// halfFrame returns a truncated frame whose header announces a bulk payload of `promised` bytes, but which contains
// only `sent` payload bytes.
func halfFrame(h wire.Header, promised, sent int) []byte {
	h.Payload, h.Body = uint32(promised), 0
	b := zmtpLength(0, uint64(wire.HeaderSize+promised))
	return append(h.Append(b), make([]byte, sent)...)
}

// echo returns a request for an echo.
func (raw *rawClient) echo(text string, bulk []byte) []byte {
	return wholeFrame(raw.next(wire.TypeEcho), echoAsk(text), bulk)
}

func echoAsk(text string) []byte { return wire.AppendBody(nil, &wire.Echo{Text: text}) }

// receivedFrame is a frame from the daemon.
type receivedFrame struct {
	command bool
	b       []byte
}

// readFrame reads a frame of up to 64 MiB.
func (raw *rawClient) readFrame() (f receivedFrame, err error) {
	flags, err := raw.in.ReadByte()
	if err != nil {
		return f, err
	}
	size := make([]byte, 1)
	if flags&zmtpLong != 0 {
		size = make([]byte, 8)
	}
	if _, err := io.ReadFull(raw.in, size); err != nil {
		return f, err
	}
	n := binary.BigEndian.Uint64(append(make([]byte, 8-len(size)), size...))
	if n > 1<<26 {
		return f, fmt.Errorf("a frame of %d bytes", n)
	}
	f = receivedFrame{command: flags&zmtpCommand != 0, b: make([]byte, n)}
	_, err = io.ReadFull(raw.in, f.b)
	return f, err
}

// receivedMessage is a message from the daemon.
type receivedMessage struct {
	wire.Header
	frame      int
	body, bulk []byte
}

// text returns the text of an echo.
func (a receivedMessage) text() string {
	var e wire.Echo
	if err := wire.ParseBody(a.body, &e, false); err != nil {
		return err.Error()
	}
	return e.Text
}

// code returns the code of an error, or 0 if the message is not an error.
func (a receivedMessage) code() wire.Code {
	var e wire.Error
	if a.Flags != wire.Reply|wire.Failed || wire.ParseBody(a.body, &e, false) != nil {
		return 0
	}
	return e.Code
}

// readMessage reads the next message that is not a Credit.
func (raw *rawClient) readMessage() (a receivedMessage, err error) {
	for {
		f, err := raw.readFrame()
		if err != nil {
			return a, err
		}
		if f.command {
			return a, fmt.Errorf("command %q instead of a message", f.b)
		}
		h, err := wire.ParseHeader(f.b, len(f.b))
		if err != nil {
			return a, err
		}
		if h.Type == wire.TypeCredit {
			continue
		}
		raw.received += uint64(len(f.b))
		body := f.b[wire.HeaderSize:]
		return receivedMessage{Header: h, frame: len(f.b), body: body[:h.Body], bulk: body[h.Body:]}, nil
	}
}

// wantError checks that the next message is an error with the given code, in reply to the given request.
func (raw *rawClient) wantError(code wire.Code, request uint64) receivedMessage {
	raw.t.Helper()
	a, err := raw.readMessage()
	switch {
	case err != nil:
		raw.t.Errorf("no answer, want %v: %v", code, err)
	case a.code() != code:
		raw.t.Errorf("answered by %v (%v) %q, want %v", a.code(), a.Type, a.body, code)
	case a.Request != request:
		raw.t.Errorf("%v in answer to request %d, want %d", code, a.Request, request)
	}
	return a
}

// wantClosed checks that the daemon closes the connection.
func (raw *rawClient) wantClosed() {
	raw.t.Helper()
	if err := raw.readToEnd(); err != nil {
		raw.t.Error(err)
	}
}

// readToEnd reads until the connection ends. It returns an error if that takes too long.
func (raw *rawClient) readToEnd() error {
	_, err := io.Copy(io.Discard, raw.in)
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
		return errors.New("the connection does not end")
	}
	return nil // EOF, or a TCP reset because the daemon closed the connection with unread data
}

// wantEcho checks that the session works.
func (raw *rawClient) wantEcho() {
	raw.t.Helper()
	text := fmt.Sprint("alive ", raw.gid)
	_ = raw.write(raw.echo(text, nil))
	a, err := raw.readMessage()
	if err != nil || a.text() != text || a.Request != raw.request || a.Flags != wire.Reply {
		raw.t.Errorf("the session does not work: %v %q, %v", a.Header, a.body, err)
	}
}
