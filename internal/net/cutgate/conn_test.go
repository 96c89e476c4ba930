package cutgate

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/fault"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start starts a fault, and waits until gates have seen it.
func start(t *testing.T, d fault.Dir, f fault.Fault, duration time.Duration) {
	t.Helper()
	must(t, d.Start([]fault.Fault{f}, duration))
	time.Sleep(fault.MaxAge)
}

// gatedPipe returns osd.0's connection to osd.1, and the far end of it.
func gatedPipe(t *testing.T, d fault.Dir) (near messenger.Conn, far net.Conn) {
	end, far := net.Pipe()
	near = newConn(pipe{end: end}, newGate(d, "osd.0"), &peer{name: "osd.1"})
	t.Cleanup(func() { near.Close() })
	return near, far
}

type connWriter struct{ messenger.Conn }

func (w connWriter) Write(p []byte) (n int, err error) {
	for k := 0; n < len(p) && err == nil; n += k {
		k, err = w.Writev([][]byte{p[n:]}, true)
	}
	return n, err
}

// eachWay runs a test for both directions of a gated connection.
func eachWay(t *testing.T, test func(t *testing.T, d fault.Dir, way string, w io.Writer, r io.Reader)) {
	for _, way := range []string{fault.Out, fault.In} {
		t.Run(way, func(t *testing.T) {
			d := fault.Dir(t.TempDir())
			bubble.Test(t, func(t *testing.T) {
				near, far := gatedPipe(t, d)
				if way == fault.Out {
					test(t, d, way, connWriter{near}, far)
				} else {
					test(t, d, way, far, near)
				}
			})
		})
	}
}

func TestDelaysDoNotAccumulate(t *testing.T) {
	const delay, interval = time.Second, 10 * time.Millisecond
	eachWay(t, func(t *testing.T, d fault.Dir, way string, w io.Writer, r io.Reader) {
		start(t, d, fault.Fault{Verb: fault.Delay, Side: []string{"osd.0"}, Way: way, Delay: delay}, time.Hour)
		began := time.Now()
		go func() {
			for i := range 200 {
				_, _ = w.Write([]byte{byte(i)})
				time.Sleep(interval)
			}
		}()
		got := make([]byte, 1)
		for i := range 200 {
			_, err := r.Read(got)
			must(t, err)
			if took := time.Since(began) - time.Duration(i)*interval; got[0] != byte(i) || took != delay {
				t.Fatalf("message %d arrived in place %d, after %v", got[0], i, took)
			}
		}
	})
}

func TestQueueIsBounded(t *testing.T) {
	eachWay(t, func(t *testing.T, d fault.Dir, way string, w io.Writer, r io.Reader) {
		start(t, d, fault.Fault{Verb: fault.Delay, Side: []string{"osd.0"}, Way: way, Delay: time.Hour}, time.Minute)
		sent, got := make([]byte, 10*maxQueued), make([]byte, 10*maxQueued)
		rand.NewChaCha8([32]byte{}).Read(sent)
		go func() { _, _ = w.Write(sent) }()
		go func() {
			time.Sleep(time.Second)
			if n := allQueued.Load(); n < maxQueued || n > maxQueued+2*maxChunk {
				t.Errorf("%d bytes are queued, want about %d", n, maxQueued)
			}
		}()
		began := time.Now()
		_, err := io.ReadFull(r, got[:1])
		must(t, err)
		_, err = io.ReadFull(r, got[1:])
		must(t, err)
		if took := time.Since(began); !bytes.Equal(sent, got) || took > time.Minute {
			t.Errorf("after %v, the data is intact: %v; the fault's expiry should release it", took, bytes.Equal(sent, got))
		}
	})
	if n := allQueued.Load(); n != 0 {
		t.Errorf("%d bytes are still charged", n)
	}
}

// Whatever faults come and go, the stream stays intact.
func TestOrderSurvivesChanges(t *testing.T) {
	eachWay(t, func(t *testing.T, d fault.Dir, way string, w io.Writer, r io.Reader) {
		sent := make([]byte, 1<<20)
		rand.NewChaCha8([32]byte{1}).Read(sent)
		go func() {
			random := rand.New(rand.NewPCG(1, 2))
			for rest := sent; len(rest) > 0; time.Sleep(time.Duration(random.IntN(60)) * time.Millisecond) {
				if random.IntN(10) == 0 {
					f := fault.Fault{Verb: fault.Delay, Side: []string{"osd.1"}, Delay: time.Duration(random.IntN(4)) * 100 * time.Millisecond}
					_ = d.Start([]fault.Fault{f}, time.Duration(1+random.IntN(500))*time.Millisecond)
				}
				n, _ := w.Write(rest[:min(len(rest), 1+random.IntN(4000))])
				rest = rest[n:]
			}
		}()
		got := make([]byte, len(sent))
		for part := got; len(part) > 0; {
			n, err := r.Read(part[:min(len(part), 1500)])
			must(t, err)
			part = part[n:]
		}
		if !bytes.Equal(sent, got) {
			t.Error("the stream has changed")
		}
		time.Sleep(time.Second) // lets the writer finish
	})
}

func TestCloseEndsDelays(t *testing.T) {
	d := fault.Dir(t.TempDir())
	bubble.Test(t, func(t *testing.T) {
		near, far := gatedPipe(t, d)
		start(t, d, fault.Fault{Verb: fault.Delay, Side: []string{"osd.0"}, Delay: time.Hour}, time.Hour)
		errs := make(chan error, 2)
		go func() { _, err := connWriter{near}.Write(make([]byte, 2*maxQueued)); errs <- err }()
		go func() { _, err := near.Read(make([]byte, 1)); errs <- err }()
		go func() { _, _ = far.Write(make([]byte, 2*maxQueued)) }()
		synctest.Wait()
		if n, err := near.Writev([][]byte{{1}}, false); n != 0 || err != nil {
			t.Errorf("with a full queue, a write that must not wait returns %d, %v", n, err)
		}
		near.Close()
		for range 2 {
			if err := <-errs; !errors.Is(err, net.ErrClosed) {
				t.Errorf("after Close: %v", err)
			}
		}
		if n := allQueued.Load(); n != 0 {
			t.Errorf("%d bytes are still charged", n)
		}
	})
}

// The messenger must tell the gate who each peer is, and only one gate may act on a connection.
func TestFaultsBetweenMessengers(t *testing.T) {
	const never, delay = time.Duration(-1), 100 * time.Millisecond
	osd1 := []string{"osd.1"}
	for _, c := range []struct {
		injected fault.Fault
		want     map[string]time.Duration // how long a call to osd.1 takes, by caller
	}{
		{fault.Fault{Verb: fault.Cut, Side: osd1}, map[string]time.Duration{"osd.0": never, "client.x": never, healthCheck: 0}},
		{fault.Fault{Verb: fault.Cut, Side: []string{"osd.0", "osd.1"}}, map[string]time.Duration{"osd.0": 0, "mon.a": never}},
		{fault.Fault{Verb: fault.Cut, Side: osd1, From: []string{"mon.a"}, Way: fault.Out}, map[string]time.Duration{"osd.0": 0, "mon.a": never, "client.x": 0}},
		{fault.Fault{Verb: fault.Delay, Side: osd1, Delay: delay}, map[string]time.Duration{"osd.0": 2 * delay, "client.x": 2 * delay}},
		{fault.Fault{Verb: fault.Delay, Side: osd1, From: []string{fault.Clients}, Way: fault.In, Delay: delay}, map[string]time.Duration{"osd.0": 0, "client.x": delay}},
	} {
		for caller, want := range c.want {
			d := fault.Dir(t.TempDir())
			bubble.Test(t, func(t *testing.T) {
				network := inproc.New()
				open := func(name string, cfg messenger.Config) *messenger.Messenger {
					var err error
					cfg.Entity, err = wire.ParseEntity(name)
					must(t, err)
					cfg.GID, cfg.Transport = 7, network
					if cfg.Entity.Kind() != wire.Client {
						cfg.Transport = &transport{network, newGate(d, name)}
					}
					m, err := messenger.New(cfg)
					must(t, err)
					t.Cleanup(func() { m.Close(context.Background()) })
					return m
				}
				server := open("osd.1", messenger.Config{
					Listen:  map[string]string{"control": "inproc://*"},
					Handler: func(m *messenger.Message) { m.Reply(&messenger.Message{}); m.Release() },
				})
				entity, _ := wire.ParseEntity("osd.1")
				link := open(caller, messenger.Config{}).Link(messenger.Peer{Entity: entity, Addrs: server.Addrs()}, wire.Control)
				call := func() time.Duration {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					began := time.Now()
					reply, err := link.Call(ctx, &messenger.Message{Header: wire.Header{Type: wire.TypeNote}})
					if err != nil {
						return never
					}
					reply.Release()
					return time.Since(began)
				}
				if took := call(); took != 0 {
					t.Fatalf("without a fault, a call from %s took %v", caller, took)
				}
				start(t, d, c.injected, 2*time.Second)
				if took := call(); took != want {
					t.Errorf("%v: a call from %s took %v, want %v", c.injected, caller, took, want)
				}
				time.Sleep(3 * time.Second)
			})
		}
	}
}

// endless is a connection that never blocks.
type endless struct{ messenger.Conn }

func (endless) Read(p []byte) (int, error)                { return len(p), nil }
func (endless) Writev(bufs [][]byte, _ bool) (int, error) { return len(bufs[0]), nil }

func TestNoCopiesWithoutFaults(t *testing.T) {
	d := fault.Dir(t.TempDir())
	bubble.Test(t, func(t *testing.T) {
		c, bufs := newConn(endless{}, newGate(d, "osd.0"), &peer{name: "osd.1"}), [][]byte{make([]byte, 4096)}
		allocations := testing.AllocsPerRun(100, func() {
			_, _ = c.Writev(bufs, true)
			_, _ = c.Read(bufs[0])
		})
		if allocations > 0 {
			t.Errorf("a write and a read allocate %v times", allocations)
		}
	})
}
