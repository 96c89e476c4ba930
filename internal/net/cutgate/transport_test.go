package cutgate

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// pipes is a transport whose connections are pipes, with the test at the other end.
type pipes struct {
	messenger.Transport
	peer net.Conn
}

type pipe struct {
	messenger.Conn
	end net.Conn
}

func (p *pipes) Dial(context.Context, string, messenger.Pattern) (messenger.Conn, error) {
	var end net.Conn
	end, p.peer = net.Pipe()
	return pipe{end: end}, nil
}

func (p pipe) Read(b []byte) (int, error)                { return p.end.Read(b) }
func (p pipe) Writev(bufs [][]byte, _ bool) (int, error) { return p.end.Write(bufs[0]) }
func (p pipe) Close() error                              { return p.end.Close() }

func TestPartitionHoldsTraffic(t *testing.T) {
	d := fault.Dir(t.TempDir())
	bubble.Test(t, func(t *testing.T) {
		set := func(from, way string) {
			must(t, d.Clear())
			start(t, d, fault.Fault{Verb: fault.Cut, Side: []string{"osd.0"}, From: []string{from}, Way: way}, fault.UntilHealed)
		}
		to := func(name string) context.Context {
			entity, err := wire.ParseEntity(name)
			must(t, err)
			return messenger.WithDialledPeer(t.Context(), entity)
		}
		// result runs an operation in the background, and returns a function that reports whether it has finished.
		result := func(op func() error) func() (bool, error) {
			done := make(chan error, 1)
			go func() { done <- op() }()
			return func() (bool, error) {
				select {
				case err := <-done:
					return true, err
				case <-time.After(time.Minute):
					return false, nil
				}
			}
		}
		inner := &pipes{}
		gated := &transport{inner, newGate(d, "osd.0")}

		set("osd.7", fault.In)
		if _, err := gated.Dial(to("osd.7"), "tcp://127.0.0.1:7", messenger.Dealer); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a dial across the partition returns %v, want a timeout", err)
		}
		c, err := gated.Dial(to("osd.8"), "tcp://127.0.0.1:8", messenger.Dealer)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = io.Copy(inner.peer, inner.peer) }()

		got := make([]byte, 4)
		read := result(func() error { _, err := c.Read(got); return err })
		set("osd.8", fault.In) // change the rules while the read is blocked
		if n, err := c.Writev([][]byte{[]byte("ping")}, true); n != 4 || err != nil {
			t.Errorf("a write in the open direction returns %d, %v", n, err)
		}
		if ended, _ := read(); ended {
			t.Fatal("the echo crosses the partition")
		}
		set("osd.8", fault.Out)
		if ended, err := read(); !ended || err != nil || string(got) != "ping" {
			t.Errorf("after healing, the read returns %q, %v (ended: %v)", got, err, ended)
		}

		if n, err := c.Writev([][]byte{got}, false); n != 0 || err != nil {
			t.Errorf("a blocked write that must not wait returns %d, %v", n, err)
		}
		write := result(func() error { _, err := c.Writev([][]byte{got}, true); return err })
		if ended, _ := write(); ended {
			t.Fatal("a write crosses the partition")
		}
		_ = c.Close()
		if _, err := write(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("after Close, the write returns %v", err)
		}
	})
}
