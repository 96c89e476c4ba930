package share

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

// pipeClient is a client at the far end of a pipe, which has no buffer.
type pipeClient struct {
	*Client
	near, far    net.Conn
	disconnected chan struct{}
}

func newPipeClient(t *testing.T) *pipeClient {
	c := &pipeClient{disconnected: make(chan struct{})}
	c.near, c.far = net.Pipe()
	c.Client = NewClient(func() {
		close(c.disconnected)
		c.near.Close()
	})
	t.Cleanup(func() { c.near.Close() })
	return c
}

func (c *pipeClient) Read(p []byte) (int, error) { return c.Receive(c.near, p) }

func (c *pipeClient) isDisconnected() bool {
	select {
	case <-c.disconnected:
		return true
	default:
		return false
	}
}

func TestStalledClientsGiveWay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := &Share{Size: 3, MaxQueued: 1, MaxWait: MaxStall / 2}
		var clients [3]*pipeClient
		var held [3]*Hold
		for i := range held {
			clients[i] = newPipeClient(t)
			held[i], _ = s.Take(t.Context(), 1, clients[i].Client, func() { t.Error("a request waits although it fits") })
		}
		results := make(chan error, 1)
		queue := func(ctx context.Context) {
			go func() {
				h, err := s.Take(ctx, 1, nil, nil)
				h.Release()
				results <- err
			}()
			synctest.Wait()
		}
		wantDisconnected := func(when string, want ...bool) {
			t.Helper()
			for i, c := range clients {
				if got := c.isDisconnected(); got != want[i] {
					t.Errorf("%s: client %d is disconnected: %v", when, i, got)
				}
			}
		}

		go clients[1].Read(make([]byte, 1))
		queue(t.Context())
		if _, err := s.Take(t.Context(), 1, nil, func() { t.Error("the queue has no limit") }); err != ErrFull {
			t.Errorf("with a full queue: got %v", err)
		}
		if err := <-results; err != ErrFull {
			t.Errorf("after the longest wait: got %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		queue(ctx)
		cancel()
		if err := <-results; err != ErrFull {
			t.Errorf("a canceled request: got %v", err)
		}
		go clients[2].Send(clients[2].near, make([]byte, 1))
		time.Sleep(time.Hour)
		wantDisconnected("while no request waits", false, false, false)

		for _, next := range []int{1, 2} {
			queue(t.Context())
			time.Sleep(s.MaxWait / 2)
			wantDisconnected("while one request waits", false, true, next == 2)
			held[next].Release()
			if err := <-results; err != nil {
				t.Errorf("after an eviction: got %v", err)
			}
			held[0].Resize(int64(1 + next))
		}
		held[0].Release()
		if s.Used() != 0 || len(s.held) != 0 {
			t.Errorf("%d bytes are still held", s.Used())
		}
	})
}

func TestSlowClientIsNotStalled(t *testing.T) {
	const size, rate = 1 << 20, 4 << 10
	for _, direction := range []string{"upload", "download"} {
		bubble.Test(t, func(t *testing.T) {
			s, c := &Share{Size: 1, MaxQueued: 1, MaxWait: time.Hour}, newPipeClient(t)
			h, _ := s.Take(t.Context(), 1, c.Client, nil)
			serve, step := func(p []byte) (int, error) { return io.ReadFull(c, p) }, c.far.Write
			if direction == "download" {
				serve, step = func(p []byte) (int, error) { return c.Send(c.near, p) }, c.far.Read
			}
			go func() {
				for range size / rate {
					time.Sleep(time.Second)
					_, _ = step(make([]byte, rate))
				}
			}()
			go func() {
				defer h.Release()
				if n, err := serve(make([]byte, size)); n != size {
					t.Errorf("the %s ended after %d bytes: %v", direction, n, err)
				}
			}()
			if _, err := s.Take(t.Context(), 1, nil, nil); err != nil {
				t.Errorf("the request behind the %s: %v", direction, err)
			}
		})
	}
}
