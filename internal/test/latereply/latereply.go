// Package latereply makes one reply late, for tests of what a client does when it has sent a request twice:
//
//  1. A request reaches the daemon, and the reply is held back until the client resends.
//  2. The resend is held back too, while the test changes the cluster through another client.
//  3. The client gets the first reply, and has time to act on it.
//  4. The resend reaches the daemon.
//
// Bytes are only delayed, never dropped or reordered. The sessions must not be sealed, and the test should run in
// virtual time.
package latereply

import (
	"bytes"
	"context"
	"net"
	"sync"
	"time"

	"zeph/internal/net/messenger"
)

const (
	resendAfter = time.Second            // a matching request that comes sooner is another one, and not the resend
	reaction    = 100 * time.Millisecond // time for the client to act on the reply, and for the daemon on the resend
	queueLength = 1024                   // writes that a connection holds before it blocks
)

// Transport is a client's transport. It delays nothing until Run is called.
type Transport struct {
	messenger.Transport

	mu   sync.Mutex
	plan *plan // nil unless Run is waiting for a request or its resend
}

// plan is the state of one Run.
type plan struct {
	marker    []byte
	skip      int
	meanwhile func()

	held     *conn // the connection that has carried the request; nil until then
	heldAt   time.Time
	released chan struct{} // closed when replies may pass again
}

// Run calls do, and delays the reply to one of its requests: the first that contains marker, after skip others that
// do. It calls meanwhile on another goroutine, and returns when the resend has had its effect. The result is false if
// there was no such request, or no resend.
func (t *Transport) Run(marker string, skip int, do, meanwhile func()) (wasResent bool) {
	p := &plan{marker: []byte(marker), skip: skip, meanwhile: meanwhile, released: make(chan struct{})}
	t.mu.Lock()
	t.plan = p
	t.mu.Unlock()
	do()
	t.mu.Lock()
	wasResent = t.plan == nil
	t.plan = nil
	t.mu.Unlock()
	if !wasResent {
		close(p.released)
	}
	<-p.released
	time.Sleep(2 * reaction)
	return wasResent
}

// inspect advances the plan with the bytes that c is about to send. It returns the plan if they are the resend.
func (t *Transport) inspect(c *conn, data []byte) *plan {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch p := t.plan; {
	case p == nil || !bytes.Contains(data, p.marker):
	case p.skip > 0:
		p.skip--
	case p.held == nil:
		p.held, p.heldAt = c, time.Now()
		c.gate = p.released
	case time.Since(p.heldAt) >= resendAfter:
		t.plan = nil
		return p
	}
	return nil
}

// Dial implements messenger.Transport.
func (t *Transport) Dial(ctx context.Context, endpoint string, pattern messenger.Pattern) (messenger.Conn, error) {
	inner, err := t.Transport.Dial(ctx, endpoint, pattern)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: inner, transport: t, queue: make(chan []byte, queueLength), closed: make(chan struct{})}
	go c.forward()
	return c, nil
}

// conn accepts writes at once, as a socket's buffer does, and forwards them in the background.
type conn struct {
	messenger.Conn
	transport *Transport
	gate      chan struct{} // if set, replies wait until it is closed; guarded by transport.mu
	queue     chan []byte
	closed    chan struct{}
	closing   sync.Once
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.transport.mu.Lock()
	gate := c.gate
	c.transport.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-c.closed:
		}
	}
	return n, err
}

func (c *conn) Writev(bufs [][]byte, _ bool) (int, error) {
	data := bytes.Join(bufs, nil)
	select {
	case c.queue <- data:
		return len(data), nil
	case <-c.closed:
		return 0, net.ErrClosed
	}
}

func (c *conn) forward() {
	for {
		select {
		case data := <-c.queue:
			if p := c.transport.inspect(c, data); p != nil {
				p.meanwhile()
				close(p.released)
				time.Sleep(reaction)
			}
			c.writeAll(data)
		case <-c.closed:
			return
		}
	}
}

func (c *conn) writeAll(data []byte) {
	for len(data) > 0 {
		n, err := c.Conn.Writev([][]byte{data}, true)
		if err != nil {
			c.Close()
			return
		}
		data = data[n:]
	}
}

func (c *conn) Close() error {
	c.closing.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
