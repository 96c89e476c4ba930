package messenger_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"sync"

	"zeph/internal/net/messenger"
)

// relay is a transport for the dialing side with an attacker in the middle, who sees every message and can modify,
// drop, replay and inject messages.
type relay struct {
	messenger.Transport
	mayDial chan struct{} // if set, Dial waits until it is closed

	mu     sync.Mutex
	change func(way, int, []byte) [][]byte // called with each message and its index, from 0; nil forwards all
	atOnce int                             // maximum bytes per write; 0 means all
	seen   [2][][]byte                     // unmodified messages of all connections, by direction
	inline int                             // see longestInline
}

// way is the direction of a message.
type way int

const (
	up   way = iota // from the side that dialled
	down            // to the side that dialled
)

// attack installs change as the function that tampers with all subsequent messages.
func (r *relay) attack(change func(way, int, []byte) [][]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.change = change
}

// messages returns the messages that were sent so far.
func (r *relay) messages(w way) [][]byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seen[w]
}

func (r *relay) noteInline(bufs [][]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, b := range bufs {
		r.inline = max(r.inline, len(b))
	}
}

// longestInline returns the size of the largest write that a sender attempted inline, on its own goroutine.
func (r *relay) longestInline() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.inline
}

func (r *relay) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	if r.mayDial != nil {
		select {
		case <-r.mayDial:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	c, err := r.Transport.Dial(ctx, endpoint, p)
	return &relayedConn{Conn: c, relay: r}, err
}

type relayedConn struct {
	messenger.Conn
	relay *relay
	ways  [2]struct {
		incomplete []byte // a partially received frame
		changed    []byte // modified bytes that are not yet forwarded
		count      int
	}
	refuses bool // the next non-blocking write accepts no bytes
}

// pass appends b to the stream in direction w, and returns any completed messages as the attacker has modified them.
func (c *relayedConn) pass(w way, b []byte) []byte {
	s, r := &c.ways[w], c.relay
	s.incomplete = append(s.incomplete, b...)
	var out []byte
	for {
		message, rest, ok := cutFrame(s.incomplete)
		if !ok {
			return out
		}
		s.incomplete = rest
		r.mu.Lock()
		r.seen[w] = append(r.seen[w], bytes.Clone(message))
		changed := [][]byte{message}
		if r.change != nil {
			changed = r.change(w, s.count, bytes.Clone(message))
		}
		r.mu.Unlock()
		s.count++
		for _, m := range changed {
			out = append(out, framed(m)...)
		}
	}
}

// cutFrame returns the content of the first ZMTP frame.
func cutFrame(b []byte) (message, rest []byte, ok bool) {
	if len(b) < 2 {
		return nil, b, false
	}
	header, n := 2, uint64(b[1])
	if b[0]&2 != 0 {
		if header = 9; len(b) < header {
			return nil, b, false
		}
		n = binary.BigEndian.Uint64(b[1:])
	}
	if uint64(len(b)-header) < n {
		return nil, b, false
	}
	return b[header:][:n], b[header+int(n):], true
}

// framed wraps a message in a ZMTP frame.
func framed(message []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{2}, uint64(len(message))), message...)
}

func (c *relayedConn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !wait {
		c.relay.noteInline(bufs)
	}
	all := bytes.Join(bufs, nil)
	if limit := c.relay.atOnce; limit > 0 {
		if c.refuses = !c.refuses; c.refuses && !wait {
			return 0, nil
		}
		all = all[:min(limit, len(all))]
	}
	return len(all), write(c.Conn, c.pass(up, all))
}

// write writes all bytes.
func write(c messenger.Conn, b []byte) error {
	for len(b) > 0 {
		n, err := c.Writev([][]byte{b}, true)
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

func (c *relayedConn) Read(p []byte) (int, error) {
	s := &c.ways[down]
	for len(s.changed) == 0 {
		buf := make([]byte, 64<<10)
		n, err := c.Conn.Read(buf)
		if err != nil {
			return 0, err
		}
		s.changed = c.pass(down, buf[:n])
	}
	n := copy(p, s.changed)
	s.changed = s.changed[n:]
	return n, nil
}
