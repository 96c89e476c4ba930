package crowds

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// valve pauses a client's connections to one endpoint, as if its process were suspended.
type valve struct {
	messenger.Transport
	endpoint  string
	paused    atomic.Pointer[chan struct{}] // closed on resuming; nil unless the client has been paused
	allowance atomic.Int64                  // bytes that it may still send while it is paused
}

func (v *valve) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	c, err := v.Transport.Dial(ctx, endpoint, p)
	if err != nil || endpoint != v.endpoint {
		return c, err
	}
	return valveConn{c, v}, nil
}

func (v *valve) isPaused() bool { return v.paused.Load() != nil }

func (v *valve) wait() {
	if resumed := v.paused.Load(); resumed != nil {
		<-*resumed
	}
}

func (v *valve) resume() {
	if resumed := v.paused.Swap(nil); resumed != nil {
		close(*resumed)
	}
}

type valveConn struct {
	messenger.Conn
	*valve
}

func (c valveConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.wait()
	return n, err
}

func (c valveConn) Writev(bufs [][]byte, wait bool) (int, error) {
	left := c.allowance.Load()
	switch {
	case !c.isPaused():
		return c.Conn.Writev(bufs, wait)
	case left <= 0 && !wait:
		return 0, nil
	case left <= 0:
		c.wait()
		return c.Conn.Writev(bufs, wait)
	}
	first := bufs[slices.IndexFunc(bufs, func(b []byte) bool { return len(b) > 0 })]
	n, err := c.Conn.Writev([][]byte{first[:min(int64(len(first)), left)]}, wait)
	c.allowance.Add(-int64(n))
	return n, err
}

// caller is a client that sends any message. It follows the protocol's flow control, but has no budget of its own.
type caller struct {
	*realtime.World
	valve   *valve
	pending sync.Map // of chan core.Answered, by token
}

// Step implements core.Core.
func (c *caller) Step(_ core.Time, ev core.Event) []core.Effect {
	switch ev := ev.(type) {
	case core.Call:
		return []core.Effect{ev}
	case core.Answered:
		done, _ := c.pending.LoadAndDelete(ev.Token)
		ev.Body, ev.Bulk = replySize(ev), nil
		done.(chan core.Answered) <- ev
	}
	return nil
}

// replySize returns the bytes of a reply. It takes the place of the body, so that the test needs little memory.
func replySize(a core.Answered) int {
	if a.Body == nil {
		return 0
	}
	return len(wire.AppendBody(nil, a.Body)) + len(a.Bulk)
}

var lastID atomic.Uint64

// start sends a request, and returns the channel for its reply.
func (c *caller) start(call core.Call) <-chan core.Answered {
	done := make(chan core.Answered, 1)
	call.ID = lastID.Add(1)
	call.Token, call.Timeout = core.Token{N: call.ID}, testenv.Patience
	c.pending.Store(call.Token, done)
	c.Post(call)
	return done
}

// insist repeats a request as clients do, until its reply is not an error that calls for that.
func (c *caller) insist(ctx context.Context, call core.Call) core.Answered {
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(50 * time.Millisecond) {
		if a := <-c.start(call); !(isTemporary(a.Err) || isOutage(a.Err)) || ctx.Err() != nil || time.Now().After(end) {
			return a
		}
	}
}

func isTemporary(err error) bool {
	isDisconnected := errors.Is(err, core.ErrReset) || errors.Is(err, core.ErrDown)
	return isDisconnected || errors.Is(err, wire.Busy)
}

// isOutage reports whether an error says that a PG or the quorum was changing.
func isOutage(err error) bool {
	return errors.Is(err, wire.Interrupted) || errors.Is(err, wire.WrongPrimary) || errors.Is(err, wire.NoQuorum)
}

// newCaller returns a client with an open session to a daemon.
func (l *lab) newCaller(t *testing.T, to core.Dest, class wire.Class) *caller {
	cluster := l.admin.Cluster()
	// Suspended processes do not notice that their peers have stalled either.
	limits := messenger.Limits{Stall: testenv.Patience, Hello: testenv.Patience}
	c := &caller{valve: &valve{Transport: zmq.New(zmq.Settings{ReceiveBuffer: 128 << 10})}}
	for _, a := range to.Addrs {
		if a.Name == class.String() || a.Name == "public."+class.String() {
			c.valve.endpoint = a.Addr
		}
	}
	entity, _ := wire.ParseEntity("client.admin")
	cfg := realtime.Config{Entity: entity, FSID: cluster.FSID, Transport: c.valve, Monitors: cluster.Dests(), Limits: limits}
	find := func() (*auth.Entry, error) { return cluster.Keys.FindComplete("client.admin") }
	if key, err := find(); err == nil {
		cfg.Auth = realtime.NewAuth(key, find)
	}
	var err error
	c.World, err = realtime.New(cfg)
	check(t, err)
	var running sync.WaitGroup
	running.Go(func() { c.Run(context.Background(), c) })
	t.Cleanup(func() {
		c.valve.resume()
		c.Kill()
		running.Wait()
	})
	ping := core.Call{Send: core.Send{To: to, Class: class, Type: wire.TypePing, Body: &wire.Ping{}}}
	check(t, c.insist(t.Context(), ping).Err)
	return c
}

// wireCrowd is a crowd of clients of an OSD or a monitor.
type wireCrowd struct {
	lab           *lab
	clients, each int
	// request returns a client's nth request.
	request func(client, n int) core.Call
	// isExpected, if set, reports whether an error is a proper reply to the request.
	isExpected func(error) bool
	isStuck    bool // the clients send their whole requests, which an outage may interrupt
	least      int  // the size in bytes that the reply must reach for the row to be meaningful

	callers []*caller
	replies [][]<-chan core.Answered
}

// slowFrom is the size in bytes from which every other client stops shortly before the end of its first request.
const slowFrom = 256 << 10

func (c *wireCrowd) stall(t *testing.T) {
	first := c.request(0, 0)
	size := len(wire.AppendBody(nil, first.Body)) + len(first.Bulk)
	for range c.clients {
		c.callers = append(c.callers, c.lab.newCaller(t, first.To, first.Class))
	}
	c.replies = make([][]<-chan core.Answered, c.clients)
	for i, caller := range c.callers {
		caller.valve.allowance.Store(1 << 40)
		if i%2 == 1 && size >= slowFrom && !c.isStuck {
			caller.valve.allowance.Store(int64(size - 1024))
		}
		caller.valve.paused.Store(new(make(chan struct{})))
	}
	for i, caller := range c.callers {
		for n := range c.each {
			c.replies[i] = append(c.replies[i], caller.start(c.request(i, n)))
		}
	}
}

func (c *wireCrowd) resume(t *testing.T) {
	for _, caller := range c.callers {
		caller.valve.resume()
	}
	outcomes := map[string]int{}
	for _, replies := range c.replies {
		for _, reply := range replies {
			outcomes[c.outcome(t, (<-reply).Err)]++
		}
	}
	for _, text := range slices.Sorted(maps.Keys(outcomes)) {
		t.Logf("%d %s", outcomes[text], text)
	}
	if t.Failed() {
		return
	}
	// The daemon has recovered, and the request is valid.
	a := c.callers[0].insist(t.Context(), c.request(0, 0))
	if size := a.Body.(int); c.outcome(t, a.Err) != "completed" || size < c.least {
		t.Errorf("a repeated request: %d bytes, want at least %d: %v", size, c.least, a.Err)
	}
}

func (c *wireCrowd) outcome(t *testing.T, err error) string {
	switch {
	case err == nil, c.isExpected != nil && c.isExpected(err):
		return "completed"
	case errors.Is(err, wire.Busy):
		return "were refused as busy"
	case c.isStuck && isOutage(err):
		return "were told to retry"
	case isTemporary(err):
		return "were disconnected"
	}
	t.Fail()
	return fmt.Sprintf("FAILED: %.100v", err)
}

// eachMessage runs the rows of every type of request. For a type without rows, the daemon must reject clients.
func eachMessage(t *testing.T, l *lab, to core.Dest, rows map[wire.Type]func(*testing.T)) {
	for _, typ := range wire.Types() {
		if row := rows[typ]; row != nil {
			t.Run(typ.String(), row)
		}
	}
	t.Run("other messages", func(t *testing.T) {
		for _, class := range []wire.Class{wire.Control, wire.Data} {
			if class == wire.Data && to.Entity.Kind() == wire.Mon {
				continue
			}
			c := l.newCaller(t, to, class)
			for _, typ := range wire.Types() {
				if rows[typ] != nil || typ == wire.TypeHello || typ == wire.TypeCredit || !typ.TravelsBy(class) || typ.OneWay() {
					continue
				}
				a := c.insist(t.Context(), core.Call{Send: core.Send{To: to, Class: class, Type: typ, Body: typ.NewBody(0)}})
				if !errors.Is(a.Err, wire.NoAccess) && !errors.Is(a.Err, wire.NoHandler) {
					t.Errorf("%q needs a row, because clients may send it: the reply was %v", typ, a.Err)
				}
			}
		}
	})
}
