package realtime

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// pacedTransport dials connections that call wait after each read.
type pacedTransport struct {
	messenger.Transport
	wait func(n int)
}

type pacedConn struct {
	messenger.Conn
	wait func(n int)
}

func (p pacedTransport) Dial(ctx context.Context, endpoint string, pattern messenger.Pattern) (messenger.Conn, error) {
	c, err := p.Transport.Dial(ctx, endpoint, pattern)
	if err != nil {
		return nil, err
	}
	return pacedConn{c, p.wait}, nil
}

func (c pacedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), 64<<10)])
	c.wait(n)
	return n, err
}

// pageResult is the result of a read that no read budget covers.
type pageResult struct{ core.Reply }

func (p pageResult) Bytes() int { return len(p.Bulk) }

// crowd is an OSD that replies to reads and writes with as many bytes as they ask for.
type crowd struct {
	*stage
	osd   *actor
	reads atomic.Int32 // the reads that have run
	locks atomic.Int32 // the reads that have not completed
	peak  atomic.Int64 // the most memory that replies have held
}

const pageBytes = 1 << 20

func newCrowd(t *testing.T) *crowd {
	start := time.Now()
	c := &crowd{stage: &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}}
	page, object := make([]byte, pageBytes), &store.Key{Name: "object"}
	c.osd = c.actor("osd.1", func(ev core.Event) []core.Effect {
		switch ev := ev.(type) {
		case core.ReadDone:
			c.locks.Add(-1)
			c.peak.Store(max(c.peak.Load(), c.osd.readers.turns.used()))
			if p, ok := ev.Result.(pageResult); ok {
				return []core.Effect{p.Reply}
			}
			return []core.Effect{core.Fail{To: core.Request(ev.Token.N), Err: wire.Busy.Errorf("skipped")}}
		case core.Received:
			read, ok := ev.Body.(*wire.Read)
			if !ok {
				return []core.Effect{core.Hurry{Locked: *object}, core.Reply{To: ev.Request, Body: &wire.WriteReply{}, Bulk: page}}
			}
			c.locks.Add(1)
			step := read.Steps[0]
			return []core.Effect{core.Read{
				Token: core.Token{N: uint64(ev.Request)}, Client: true, For: ev.Request,
				MaySkip: true, IsPage: step.Op == wire.StepListOmap, Locked: object,
				Do: func(store.Reader) any {
					c.reads.Add(1)
					return pageResult{core.Reply{To: ev.Request, Body: &wire.ReadReply{}, Bulk: page[:step.Length]}}
				},
			}}
		}
		return nil
	}, func(cfg *Config) { cfg.Store, cfg.Memory = mem.New(mem.Config{}), 2*leastReplyMemory })
	return c
}

// clients starts n clients that call wait after each read from their connections.
func (c *crowd) clients(name string, n int, wait func(int)) (all []*actor) {
	for i := range n {
		a := c.actor(fmt.Sprint("client.", name, i), nil, func(cfg *Config) { cfg.Transport = pacedTransport{c.transport, wait} })
		c.read(a, wire.StepRead, 1, 1) // opens the session
		c.await(a, 1)
		all = append(all, a)
	}
	return all
}

func (c *crowd) call(t wire.Type, body any, expect int) core.Call {
	return core.Call{Send: core.Send{To: c.osd.dest(0), Class: wire.Data, Type: t, Body: body}, Expect: expect, Timeout: time.Hour}
}

func (c *crowd) read(a *actor, op wire.StepOp, size, times int) {
	for range times {
		a.does(c.call(wire.TypeRead, &wire.Read{Steps: []wire.Step{{Op: op, Length: uint64(size)}}}, size))
	}
}

// await waits for n replies, and returns how many of them were wire.Busy.
func (c *crowd) await(a *actor, n int) (busy int) {
	for n > 0 {
		answer, ok := (<-a.events).(core.Answered)
		switch {
		case !ok:
			continue
		case errors.Is(answer.Err, wire.Busy):
			busy++
		case answer.Err != nil:
			c.t.Fatal(answer.Err)
		}
		n--
	}
	return busy
}

func (c *crowd) checkNothingIsLeft() {
	time.Sleep(2 * turnPatience)
	r := c.osd.readers
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.turns; t.used() != 0 || t.waiting+len(t.byToken)+len(t.bySession)+len(t.largeAt)+len(t.lines)+len(t.byKey) != 0 {
		c.t.Errorf("left over: %d bytes, %+v", t.used(), t)
	}
}

// Clients that stop reading get wire.Busy beyond the budget. Others are served at once, and no write loses its reply.
func TestPausedReadersStayWithinBudget(t *testing.T) {
	const clients, readsEach = 50, 16
	bubble.Test(t, func(t *testing.T) {
		c := newCrowd(t)
		var resumeAt atomic.Int64
		paused := c.clients("paused", clients, func(int) { time.Sleep(time.Duration(resumeAt.Load()) - c.clock()) })
		bystander := c.clients("bystander", 1, func(int) {})[0]
		resumeAt.Store(int64(c.clock() + 2*time.Second))
		for _, a := range paused {
			c.read(a, wire.StepListOmap, pageBytes, readsEach)
		}
		time.Sleep(turnPatience / 2)
		if held := c.osd.replies.Held(); held < leastReplyMemory {
			t.Fatalf("the replies hold only %d bytes", held)
		}
		began := time.Now()
		c.read(bystander, wire.StepRead, 64<<10, 100)
		c.read(bystander, wire.StepListOmap, 2000, 100)
		if busy := c.await(bystander, 200); busy > 0 || time.Since(began) > 0 {
			t.Errorf("the bystander waited %v, and %d of its small reads were refused", time.Since(began), busy)
		}
		bystander.does(c.call(wire.TypeWrite, &wire.Write{}, pageBytes))
		if c.await(bystander, 1) > 0 {
			t.Error("the reply to a write was refused")
		}
		busy := 0
		for _, a := range paused {
			busy += c.await(a, readsEach)
		}
		if busy == 0 || c.peak.Load() > 2*leastReplyMemory {
			t.Errorf("%d reads were refused, and the replies held %d bytes", busy, c.peak.Load())
		}
		if n := int(c.reads.Load()) - 200; n > clients*readsEach/2 {
			t.Errorf("%d reads ran, although most had no room", n)
		}
		c.checkNothingIsLeft()
	})
}

// Reads hold their object's lock, so they stop waiting for their turns once a write needs it.
func TestWriteDoesNotWaitForTurns(t *testing.T) {
	const clients, readsEach = 3, 32
	bubble.Test(t, func(t *testing.T) {
		c := newCrowd(t)
		all := c.clients("slow", clients, func(n int) { time.Sleep(time.Duration(n) * time.Second / (8 << 20)) })
		writer := c.clients("writer", 1, func(int) {})[0]
		for _, a := range all {
			c.read(a, wire.StepListOmap, pageBytes, readsEach)
		}
		time.Sleep(turnPatience / 4)
		if c.locks.Load() == 0 {
			t.Fatal("no read is waiting")
		}
		writer.does(c.call(wire.TypeWrite, &wire.Write{}, pageBytes))
		synctest.Wait()
		if n := c.locks.Load(); n > 0 {
			t.Errorf("%d reads still hold the lock", n)
		}
		for _, a := range all {
			c.await(a, readsEach)
		}
		if c.peak.Load() > 2*leastReplyMemory {
			t.Errorf("the replies held %d bytes", c.peak.Load())
		}
		c.checkNothingIsLeft()
	})
}

// Clients that ask for more than the budget, but keep reading, wait for their turns and keep their links busy.
func TestRunningReadersAreNotRefused(t *testing.T) {
	const clients, readsEach, rate = 8, 16, 32 << 20
	bubble.Test(t, func(t *testing.T) {
		c := newCrowd(t)
		all := c.clients("running", clients, func(n int) { time.Sleep(time.Duration(n) * time.Second / rate) })
		began := time.Now()
		for _, a := range all {
			c.read(a, wire.StepListOmap, pageBytes, readsEach)
		}
		for _, a := range all {
			if busy := c.await(a, readsEach); busy > 0 {
				t.Errorf("%d reads were refused", busy)
			}
		}
		if took, least := time.Since(began), readsEach*pageBytes*time.Second/rate; took > least*21/20 {
			t.Errorf("the reads took %v, and the links need %v", took, least)
		}
		c.checkNothingIsLeft()
	})
}
