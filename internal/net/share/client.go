package share

import (
	"io"
	"slices"
	"sync"
	"time"
)

// writeStep is the number of bytes that a client must receive to make progress. A write reports nothing until it ends,
// and smaller ones would cost throughput.
const writeStep = 64 << 10

// Client tracks the progress of one client. The server passes all reads and writes through it, one at a time.
type Client struct {
	disconnect func()

	mu           sync.Mutex
	waitingSince time.Time // when the read or write in progress started; zero if there is none
}

// NewClient returns a client. disconnect must make its reads and writes fail, and must not block.
func NewClient(disconnect func()) *Client { return &Client{disconnect: disconnect} }

// Receive reads from the client.
func (c *Client) Receive(r io.Reader, p []byte) (int, error) {
	c.note(time.Now())
	defer c.note(time.Time{})
	return r.Read(p)
}

// Send writes to the client.
func (c *Client) Send(w io.Writer, p []byte) (total int, _ error) {
	defer c.note(time.Time{})
	for part := range slices.Chunk(p, writeStep) {
		c.note(time.Now())
		n, err := w.Write(part)
		total += n
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

func (c *Client) note(waitingSince time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waitingSince = waitingSince
}

// stall returns how long the server has been waiting for the client's next bytes. It is 0 for a nil client.
func (c *Client) stall(now time.Time) time.Duration {
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitingSince.IsZero() {
		return 0
	}
	return now.Sub(c.waitingSince)
}
