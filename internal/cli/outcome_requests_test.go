package cli

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// holdingTransport holds back a client's n-th request, and all that follows it, until released is closed. It needs
// virtual time, and a cluster that does not require authentication, so that the names of objects are not encrypted.
type holdingTransport struct {
	messenger.Transport
	n        int
	reached  chan heldRequest
	released chan struct{}

	turn chan struct{} // held while a message is inspected; waiting for a mutex would stop virtual time
	sent []sentRequest
}

type sentRequest struct {
	wire.Type
	start []byte // enough of the message to have its object's name
}

// heldRequest describes the request that is being held back.
type heldRequest struct {
	n       int
	this    sentRequest
	earlier []sentRequest

	followsObjectRequest bool // an earlier request went to an OSD
}

func (r sentRequest) names(item string) bool { return bytes.Contains(r.start, []byte(item)) }

// hasNamed reports whether an earlier request was about an item.
func (r heldRequest) hasNamed(item string) bool {
	return slices.ContainsFunc(r.earlier, func(e sentRequest) bool { return e.names(item) })
}

func holdRequest(inner messenger.Transport, n int) *holdingTransport {
	return &holdingTransport{
		Transport: inner, n: n,
		reached: make(chan heldRequest), released: make(chan struct{}), turn: make(chan struct{}, 1),
	}
}

// count returns the number of requests so far.
func (h *holdingTransport) count() int {
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	return len(h.sent)
}

// admit returns once a message may be sent.
func (h *holdingTransport) admit(message []byte) {
	header, _ := wire.ParseHeader(message, len(message)) // the type is valid although the length is not
	if !slices.Contains([]wire.Type{wire.TypeRead, wire.TypeWrite, wire.TypeList, wire.TypeCommand}, header.Type) {
		return
	}
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	r := heldRequest{n: h.n, this: sentRequest{header.Type, bytes.Clone(message[:min(len(message), 512)])}, earlier: h.sent}
	h.sent = append(h.sent, r.this)
	if len(h.sent) != h.n {
		return
	}
	r.followsObjectRequest = slices.ContainsFunc(r.earlier, func(e sentRequest) bool { return e.Type != wire.TypeCommand })
	time.Sleep(10 * time.Millisecond) // in virtual time, so the command has done all that it can without this request
	h.reached <- r
	<-h.released
}

func (h *holdingTransport) Dial(ctx context.Context, to string, pattern messenger.Pattern) (messenger.Conn, error) {
	c, err := h.Transport.Dial(ctx, to, pattern)
	if err != nil {
		return nil, err
	}
	return holdingConn{c, h}, nil
}

type holdingConn struct {
	messenger.Conn
	transport *holdingTransport
}

// Writev sends each message on its own, after the transport has admitted it.
func (c holdingConn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !wait {
		return 0, nil
	}
	all, magic := bytes.Join(bufs, nil), []byte("ZEPH")
	for rest := all; len(rest) > 0; {
		end := len(rest)
		if next := bytes.Index(rest[1:], magic); next >= 0 {
			end = next + 1
		}
		if bytes.HasPrefix(rest, magic) {
			c.transport.admit(rest[:end])
		}
		for part := rest[:end]; len(part) > 0; {
			n, err := c.Conn.Writev([][]byte{part}, true)
			if err != nil {
				return 0, err
			}
			part = part[n:]
		}
		rest = rest[end:]
	}
	return len(all), nil
}

// lockedWriter is a writer that several goroutines may use.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(b)
}
