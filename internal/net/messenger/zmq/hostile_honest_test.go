package zmq_test

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// honestClient is a client that follows the protocol. It requests echoes, and checks every byte of the replies.
type honestClient struct {
	m      *messenger.Messenger
	link   *messenger.Link
	resets atomic.Int32
	hints  atomic.Int64
	serial atomic.Uint64
}

// connectHonest connects an honest client, and closes it when the test ends.
func connectHonest(t testing.TB, daemon *messenger.Messenger, gid wire.GID) *honestClient {
	t.Helper()
	c := &honestClient{}
	var err error
	c.m, err = messenger.New(messenger.Config{
		Entity: entityNamed(t, "client.honest"), GID: gid, FSID: clusterID, Poison: true,
		Transport: zmq.New(zmq.Settings{Unacknowledged: 10 * maxWait}),
		Handler: func(m *messenger.Message) {
			c.hints.Add(1)
			m.Release()
		},
		Limits: messenger.Limits{Stall: maxWait}, // long enough to outlast the attackers
		OnPeer: func(e messenger.PeerEvent) {
			if e.Kind == messenger.Reset && e.Endpoint == "data" {
				c.resets.Add(1)
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.m.Close(context.Background()) })
	c.link = c.m.Link(messenger.Peer{Entity: entityNamed(t, daemonName), GID: daemonGID, Addrs: daemon.Addrs()}, wire.Data)
	waitFor(t, "an honest client is connected", c.link.Up)
	return c
}

// minCalls is the smallest number of calls that the work method makes.
const minCalls = 20

// work makes calls until stop is closed.
func (c *honestClient) work(stop <-chan struct{}) error {
	ended, n := false, 0
	for !ended || n < minCalls {
		if err := c.call(n % 7 * 700); err != nil {
			return fmt.Errorf("call %d: %w", n, err)
		}
		n++
		select {
		case <-stop:
			ended = true
		case <-time.After(time.Millisecond): // leaves CPU time for the attack
		}
	}
	if n := c.resets.Load(); n != 0 {
		return fmt.Errorf("its session was reset %d times", n)
	}
	return nil
}

// call requests an echo with a bulk payload of size bytes.
func (c *honestClient) call(size int) error {
	serial := c.serial.Add(1)
	text, bulk := fmt.Sprint("call ", serial), bulkOf(size, byte(serial))
	ctx, cancel := context.WithTimeout(context.Background(), maxWait)
	defer cancel()
	answer, err := c.link.Call(ctx, &messenger.Message{
		Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{Text: text}), Bulk: bulk, Expect: size,
	})
	if err != nil {
		return err
	}
	defer answer.Release()
	return sameEcho(answer, text, bulk)
}

func sameEcho(answer *messenger.Message, text string, bulk []byte) error {
	var echo wire.Echo
	switch err := answer.Parse(&echo); {
	case err != nil:
		return err
	case echo.Text != text:
		return fmt.Errorf("%q was answered by %q", text, echo.Text)
	case !bytes.Equal(answer.Bulk, bulk):
		return fmt.Errorf("%q: its bulk of %d bytes was answered with other bulk, of %d bytes", text, len(bulk), len(answer.Bulk))
	}
	return nil
}

// burst makes the given number of calls, 64 at a time.
func (c *honestClient) burst(calls int) error {
	results, begun := make(chan error, 64), 0
	begin := func() {
		begun++
		text, bulk := fmt.Sprint("burst ", begun), bulkOf(begun%300, byte(begun))
		c.link.Go(&messenger.Message{
			Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{Text: text}), Bulk: bulk, Expect: len(bulk),
		}, maxWait, func(m *messenger.Message, err error) {
			if err == nil {
				err = sameEcho(m, text, bulk)
				m.Release()
			}
			results <- err
		})
	}
	for begun < min(calls, cap(results)) {
		begin()
	}
	var first error
	for range calls {
		if err := <-results; err != nil && first == nil {
			first = err
		}
		if begun < calls {
			begin()
		}
	}
	return first
}

// bulkOf returns size bytes of data that depend on the seed.
func bulkOf(size int, seed byte) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = seed + byte(i) + byte(i>>8)
	}
	return b
}
