package inproc_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// A slowLink carries one packet in packetTime, so a payload takes 16 s.
const (
	packet     = 4 << 10
	packetTime = 62 * time.Millisecond
	payload    = 1 << 20
)

// slowLink is a transport that limits the rate of the connections that it dials.
type slowLink struct {
	messenger.Transport
	buffer int // packets that a writer can get ahead, as with a proxy
	isCut  atomic.Bool
	delay  atomic.Int64 // nanoseconds that are added to packetTime
}

type slowConn struct {
	messenger.Conn
	link    *slowLink
	packets chan []byte
	ctx     context.Context
	cancel  func()
}

func (l *slowLink) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	conn, err := l.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	c := &slowConn{Conn: conn, link: l, packets: make(chan []byte, l.buffer)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	go func() {
		for c.pass(packet) && !l.isCut.Load() {
			select {
			case p := <-c.packets:
				conn.Writev([][]byte{p}, true)
			default:
			}
		}
	}()
	return c, nil
}

// pass waits while n bytes cross the link. It returns false if the connection closes first.
func (c *slowConn) pass(n int) bool {
	select {
	case <-time.After((packetTime + time.Duration(c.link.delay.Load())) * time.Duration(n) / packet):
		return true
	case <-c.ctx.Done():
		return false
	}
}

func (c *slowConn) Writev(bufs [][]byte, wait bool) (int, error) {
	if !wait {
		return 0, nil
	}
	p := append([]byte(nil), bufs[0][:min(len(bufs[0]), packet)]...)
	select {
	case c.packets <- p:
		return len(p), nil
	case <-c.ctx.Done():
		return 0, net.ErrClosed
	}
}

func (c *slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), packet)])
	c.pass(n)
	return n, err
}

func (c *slowConn) Close() error {
	c.cancel()
	return c.Conn.Close()
}

func elastic(bulk int) *messenger.Message {
	return &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{}),
		Bulk: make([]byte, bulk), Expect: payload, Elastic: true}
}

// replyWith returns a handler that replies with n bytes, but drops requests that have a single byte.
func replyWith(n int) func(*messenger.Message) {
	return func(m *messenger.Message) {
		if len(m.Bulk) != 1 {
			m.Reply(elastic(n))
		}
		m.Release()
	}
}

func TestElasticCallsWaitForASlowLink(t *testing.T) {
	for name, c := range map[string]struct{ buffer, request, reply int }{
		"requests":                 {0, payload, 0},
		"requests through a proxy": {1000, payload, 0},
		"replies":                  {0, 0, payload},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				link := pairOn(t, &slowLink{Transport: inproc.New(), buffer: c.buffer}, messenger.Limits{}, replyWith(c.reply))
				for i, call := range []chan outcome{start(link, elastic(c.request)), start(link, elastic(c.request)),
					start(link, elastic(0))} {
					if got := <-call; got.err != nil || got.after < 15*time.Second {
						t.Errorf("call %d ended after %v with %v", i, got.after, got.err)
					}
				}
			})
		})
	}
}

func TestElasticCallEndsWhenProgressDoes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		network := &slowLink{Transport: inproc.New()}
		call := start(pairOn(t, network, messenger.Limits{}, replyWith(0)), elastic(payload))
		time.Sleep(10 * time.Second)
		network.isCut.Store(true)
		if got := <-call; got.err == nil || got.after.Round(time.Second) != 15*time.Second {
			t.Errorf("the call ended after %v with %v, want an error 5 s after the cut", got.after, got.err)
		}
	})
}

func TestOtherTrafficDoesNotHideADroppedRequest(t *testing.T) {
	for _, c := range []struct{ request, reply int }{{payload / 8, 0}, {0, payload / 8}} {
		bubble.Test(t, func(t *testing.T) {
			link := pairOn(t, &slowLink{Transport: inproc.New()}, messenger.Limits{}, replyWith(c.reply))
			dropped := start(link, elastic(1))
			for range 15 {
				<-start(link, elastic(c.request))
			}
			if got := <-dropped; !errors.Is(got.err, context.DeadlineExceeded) || got.after > 15*time.Second {
				t.Errorf("%+v: the call ended after %v with %v", c, got.after, got.err)
			}
		})
	}
}

func TestRepetitionIsDroppedOnlyWhileACopyIsInTransit(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var arrived atomic.Int32
		link := pairOn(t, &slowLink{Transport: inproc.New()}, messenger.Limits{}, func(m *messenger.Message) {
			arrived.Add(1)
			m.Release()
		})
		for round := range int32(2) {
			for range 10 {
				link.Send(elastic(payload))
				time.Sleep(time.Second)
			}
			time.Sleep(time.Minute)
			if got := arrived.Load(); got != round+1 {
				t.Errorf("%d copies have arrived in %d rounds", got, round+1)
			}
		}
	})
}
