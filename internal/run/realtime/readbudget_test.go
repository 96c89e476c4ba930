package realtime

import (
	"context"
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

// slowTransport dials connections that receive 160 KiB a second.
type slowTransport struct{ messenger.Transport }

type slowConn struct{ messenger.Conn }

func (s slowTransport) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	c, err := s.Transport.Dial(ctx, endpoint, p)
	if err != nil {
		return nil, err
	}
	return slowConn{c}, nil
}

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), 16<<10)])
	time.Sleep(time.Duration(n) * time.Second / (160 << 10))
	return n, err
}

// sizedReplies returns a core that replies with as many bytes as a read asks for. If isErasure is set, it first
// reserves the reply and reads a shard, as the primary of an erasure-coded PG does.
func sizedReplies(isErasure bool, replies *atomic.Int32) func(core.Event) []core.Effect {
	return func(ev core.Event) []core.Effect {
		switch ev := ev.(type) {
		case core.ReadDone:
			if _, isReply := ev.Result.(core.Reply); isReply {
				replies.Add(1)
			}
			return []core.Effect{ev.Result}
		case core.Received:
			n := int(ev.Body.(*wire.Read).Steps[0].Length)
			read := func(request core.Request, do func(*meteredReader) any) core.Read {
				return core.Read{Token: core.Token{N: uint64(ev.Request)}, Client: true, For: request,
					Do: func(r store.Reader) any { return do(r.(*meteredReader)) }}
			}
			reply := read(ev.Request, func(m *meteredReader) any {
				data, _ := m.Extend(nil, n)
				return core.Reply{To: ev.Request, Body: &wire.ReadReply{}, Bulk: data}
			})
			if !isErasure {
				return []core.Effect{reply}
			}
			return []core.Effect{read(ev.Request, func(m *meteredReader) any {
				m.ReserveReply(n)
				return read(0, func(m *meteredReader) any {
					m.take(n)
					return reply
				})
			})}
		}
		return nil
	}
}

// A new client is served while the replies to slow ones fill their memory, and the slow ones still finish.
func TestFastReadsPassSlowOnes(t *testing.T) {
	const size, memory, slowClients, readsEach = 2 << 20, 64 << 20, 5, 2
	for _, isErasure := range []bool{false, true} {
		bubble.Test(t, func(t *testing.T) {
			start := time.Now()
			s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
			var replies atomic.Int32
			osd := s.actor("osd.1", sizedReplies(isErasure, &replies), func(c *Config) {
				c.Store, c.Memory = mem.New(mem.Config{}), memory
			})
			client := func(name string, transport messenger.Transport) *actor {
				return s.actor(name, nil, func(c *Config) { c.Transport = transport })
			}
			ask := func(a *actor, n int) {
				body := &wire.Read{Steps: []wire.Step{{Op: wire.StepRead, Length: uint64(n)}}}
				send := core.Send{To: osd.dest(0), Class: wire.Data, Type: wire.TypeRead, Body: body}
				a.does(core.Call{Send: send, Expect: n, Timeout: time.Hour})
			}
			await := func(a *actor) {
				for ev := range a.events {
					if answer, ok := ev.(core.Answered); ok && answer.Err != nil {
						t.Fatal(answer.Err)
					} else if ok {
						return
					}
				}
			}
			proven := client("client.proven", s.transport)
			ask(proven, size)
			await(proven)
			var slow []*actor
			for i := range slowClients {
				slow = append(slow, client(fmt.Sprint("client.slow", i), slowTransport{s.transport}))
				for range readsEach {
					ask(slow[i], size)
				}
			}
			time.Sleep(3 * time.Second)
			before, r := replies.Load(), osd.readers
			if !r.starving(time.Second) || r.used() > memory/16*3 {
				t.Errorf("erasure %v: want waiting reads within the budget; they use %d bytes", isErasure, r.used())
			}
			fresh := client("client.fresh", s.transport)
			ask(fresh, 100_000)
			await(fresh)
			ask(proven, size)
			await(proven)
			if n := replies.Load() - before - 2; n != 0 {
				t.Errorf("erasure %v: the fast clients waited for %d slow reads", isErasure, n)
			}
			for _, a := range slow {
				for range readsEach {
					await(a)
				}
			}
			time.Sleep(time.Second)
			if used := r.used(); used+len(r.reserved)+len(r.bySession)+len(r.byHost) != 0 {
				t.Errorf("erasure %v: left over: %d bytes, %v, %v", isErasure, used, r.reserved, r.byHost)
			}
		})
	}
}

type untriedSession struct{}

func (untriedSession) SendsFast() (isFast, isKnown bool) { return false, false }

func TestReservesForUntriedClients(t *testing.T) {
	r := &readers{byHost: map[string]int{"busy": 1}}
	for link, want := range map[messenger.Downlink]budgetSet{
		{Host: "idle", IsNear: true, IsLocal: true}: 1<<fastClients | 1<<untriedClients,
		{Host: "busy", IsNear: true, IsLocal: true}: 1 << untriedClients,
		{Host: "idle", IsNear: true}:                1 << untriedClients,
		{Host: "busy", IsNear: true}:                0,
		{Host: "idle"}:                              0,
	} {
		to := recipient{isClient: true, request: 1, session: untriedSession{}, link: link}
		if got := r.openTo(&to, 4<<20) &^ (1 << anyClient); got != want {
			t.Errorf("%+v: reserves %04b, want %04b", link, got, want)
		}
	}
}

// However a request ends, its reservation is released at once, and a read that finishes later makes no new one.
func TestReservationEndsWithItsRequest(t *testing.T) {
	const size = 1 << 20
	endings := map[string]func(osd, client *actor, r core.Request){
		"reply":          func(osd, _ *actor, r core.Request) { osd.does(core.Reply{To: r, Body: &wire.ReadReply{}}) },
		"error":          func(osd, _ *actor, r core.Request) { osd.does(core.Fail{To: r, Err: wire.Busy.Errorf("no")}) },
		"drop":           func(osd, _ *actor, r core.Request) { osd.does(core.Drop{To: r}) },
		"closed session": func(_, client *actor, _ core.Request) { client.kill() },
	}
	for name, ending := range endings {
		for _, when := range []string{"before", "during", "after"} {
			bubble.Test(t, func(t *testing.T) {
				s := &stage{t: t, transport: inproc.New(), listenAt: "inproc://*"}
				osd := s.actor("osd.1", nil, func(c *Config) { c.Store = mem.New(mem.Config{}) })
				client := s.actor("client.a", nil)
				send := core.Send{To: osd.dest(0), Class: wire.Data, Type: wire.TypeRead, Body: &wire.Read{}}
				client.does(core.Call{Send: send, Timeout: time.Hour})
				request := next[core.Received](osd).Request
				endAt := func(moment string) {
					if moment == when {
						ending(osd, client, request)
						synctest.Wait()
					}
				}
				read := core.Read{Client: true, For: request, Do: func(r store.Reader) any {
					r.(*meteredReader).ReserveReply(size)
					endAt("during")
					return nil
				}}
				endAt("before")
				osd.readers.read(reading{Read: read, memory: osd.readers.initialMemory(&read)})
				if used := osd.readers.used(); when == "after" && used != size {
					t.Errorf("a live request has reserved %d bytes", used)
				}
				endAt("after")
				if r := osd.readers; r.used()+len(r.reserved)+len(r.bySession)+len(r.byHost) != 0 {
					t.Errorf("%s %s the read: left over: %d bytes, %v, %v", name, when, r.used(), r.reserved, r.byHost)
				}
			})
		}
	}
}
