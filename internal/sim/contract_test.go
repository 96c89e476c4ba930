//go:build !js

package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// TestNetworkContract checks that a core observes the same from the real messenger and from the simulated network. If
// the real one can do something that the simulated one cannot, no seed finds the bugs that depend on it.
func TestNetworkContract(t *testing.T) {
	t.Parallel()
	for name, check := range networkContract {
		t.Run(name+"/real", func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				check(newContract(t, func(cores [2]core.Core) contractNetwork { return newRealNetwork(t, cores) }))
			})
		})
		t.Run(name+"/simulated", func(t *testing.T) {
			for seed := range uint64(10) {
				check(newContract(t, func(cores [2]core.Core) contractNetwork { return newSimulatedNetwork(seed, cores) }))
			}
		})
	}
}

const (
	callTimeout = 3 * time.Second

	// A slow link needs crossingTime for payloadSize bytes.
	payloadSize  = 2 << 20
	crossingTime = 4 * callTimeout
)

func withPayload(call *core.Call) { call.Bulk = make([]byte, payloadSize) }

var networkContract = map[string]func(*contract){
	"requests keep their order, and replies need not": func(c *contract) {
		c.lagging(listener, time.Second, func() { c.call("a", 1) })
		c.call("b", 2)
		c.pass(time.Second)
		c.want(listener, "a, b")
		c.reply("b")
		c.reply("a")
		c.want(dialler, "b: reply to b, a: reply to a")
	},
	"a late reply is dropped if no call has its id": func(c *contract) {
		c.timeOut("a", 1)
		c.call("b", 2)
		c.reply("a")
		c.want(dialler, "")
	},
	"a late reply completes the resend": func(c *contract) {
		c.timeOut("a", 1)
		c.call("b", 1)
		c.reply("a")
		c.reply("b")
		c.want(dialler, "b: reply to a")
	},
	"a resend arrives after a late error has completed it": func(c *contract) {
		c.timeOut("a", 1)
		c.lagging(listener, time.Second, func() { c.call("b", 1) })
		c.do(listener, core.Fail{To: c.handleOf("a"), Err: wire.Full.Errorf("a")})
		c.want(dialler, "b: full: a")
		c.want(listener, "a")
		c.pass(time.Second)
		c.want(listener, "b")
	},
	"a reply can be delayed beyond the timeout": func(c *contract) {
		c.call("a", 1)
		c.lagging(dialler, 2*wire.StallTimeout, func() { c.reply("a") })
		c.pass(2*wire.StallTimeout - time.Second)
		c.call("b", 1)
		c.pass(time.Second)
		c.want(dialler, "a: no answer in time, b: reply to a")
	},
	"a request can arrive after its timeout": func(c *contract) {
		c.lagging(listener, callTimeout+time.Second, func() { c.timeOut("a", 1) })
		c.want(listener, "")
		c.pass(time.Second)
		c.want(listener, "a")
	},
	"a request gets at most one reply": func(c *contract) {
		c.call("a", 1)
		c.reply("a")
		c.call("b", 1)
		c.reply("a")
		c.want(dialler, "a: reply to a")
	},
	"an id is in flight only once": func(c *contract) {
		c.call("a", 1)
		c.call("b", 1)
		c.want(dialler, "b: queue full")
		c.want(listener, "a")
	},
	"a patient call waits while the OSD works on it, but not once it is dropped": func(c *contract) {
		c.call("a", 1, func(call *core.Call) { call.Patience = time.Minute })
		c.pass(3 * callTimeout)
		c.want(dialler, "")
		c.do(listener, core.Drop{To: c.handleOf("a")})
		c.pass(callTimeout)
		c.want(dialler, "a: no answer in time")
	},
	"a reset fails the calls, and loses their replies": func(c *contract) {
		c.call("a", 1)
		c.reset()
		c.pass(time.Second)
		c.call("b", 1)
		c.reply("a")
		c.want(dialler, "a: session reset, reset")
		c.want(listener, "a, reset, b")
	},
	"a new session does not overtake the old one": func(c *contract) {
		c.lagging(listener, time.Second, func() { c.call("a", 1) })
		c.reset()
		c.pass(time.Second / 2)
		c.call("b", 1)
		c.pass(time.Second)
		c.want(listener, "a, reset, b", "reset, b")
	},
	"another class can overtake": func(c *contract) {
		c.lagging(listener, time.Second, func() { c.call("a", 1) })
		c.call("b", 1, func(call *core.Call) { call.Class = wire.Control })
		c.pass(time.Second)
		c.want(listener, "b, a")
	},
	"a slow link holds the timeouts of a request and of those behind it, until they have arrived": func(c *contract) {
		c.slowDown()
		c.call("a", 1, withPayload)
		c.call("b", 2)
		c.pass(crossingTime - time.Second)
		c.want(listener, "")
		c.wantBacklog(true)
		c.pass(2 * time.Second)
		c.want(listener, "a, b")
		c.reply("a")
		c.want(dialler, "a: reply to a")
		c.pass(callTimeout)
		c.want(dialler, "b: no answer in time")
		c.wantBacklog(false)
	},
	"a slow link holds the timeouts of a reply and of those behind it": func(c *contract) {
		c.slowDown()
		c.call("a", 1, func(call *core.Call) { call.Expect = payloadSize })
		c.call("b", 2)
		c.do(listener, core.Reply{To: c.handleOf("a"), Body: &wire.Echo{Text: "data"}, Bulk: make([]byte, payloadSize)})
		c.reply("b")
		c.pass(crossingTime - time.Second)
		c.want(dialler, "")
		c.wantBacklog(true)
		c.pass(2 * time.Second)
		c.want(dialler, "a: data, b: reply to b")
	},
	"a slow link does not hold the timeout of a request that has arrived": func(c *contract) {
		c.slowDown()
		c.call("a", 1)
		c.call("b", 2, withPayload)
		c.pass(callTimeout)
		c.want(dialler, "a: no answer in time")
	},
	"a call to a stopped peer is not sent": func(c *contract) {
		c.stopOSD()
		c.pass(time.Second)
		c.call("a", 1)
		c.want(dialler, "reset, a: peer not connected")
	},
	"an oversized call is not sent": func(c *contract) {
		c.call("a", 1, func(call *core.Call) { call.Class, call.Bulk = wire.Control, make([]byte, wire.MaxControlFrame) })
		c.want(dialler, "a: message too large")
		c.want(listener, "")
	},
	"a call that meets a full queue is not sent": func(c *contract) {
		c.expectFullQueue()
		if rejected, arrived := c.flood(1<<20, core.ErrQueueFull); rejected == 0 || arrived > 0 {
			c.t.Errorf("%d calls were rejected, of which %d arrived", rejected, arrived)
		}
	},
	"a call can time out without being sent": func(c *contract) {
		c.expectNoCredit()
		if timedOut, arrived := c.flood(0, core.ErrTimeout); arrived == timedOut {
			c.t.Errorf("all %d calls that timed out have arrived", timedOut)
		}
	},
}

// contract drives the two cores of a contractNetwork, and records what they observe.
type contract struct {
	contractNetwork
	t  *testing.T
	to core.Dest

	mu      sync.Mutex
	names   []string                // of the calls, by token
	handles map[string]core.Request // of the requests that have arrived, by name
	seen    [2][]string             // by side

	now, backlogEnd time.Duration // the time of the client's last event, and until when its last Backlog applies
}

// newContract returns a contract whose session is open.
func newContract(t *testing.T, connect func([2]core.Core) contractNetwork) *contract {
	c := &contract{t: t, handles: map[string]core.Request{}}
	c.contractNetwork = connect([2]core.Core{contractCore{c, dialler}, contractCore{c, listener}})
	c.to = c.osd()
	c.call("hello", 0)
	c.reply("hello")
	c.want(listener, "hello")
	c.want(dialler, "hello: reply to hello")
	return c
}

// contractCore emits the effects that it is handed, and records its other events.
type contractCore struct {
	*contract
	side int
}

func (c contractCore) Step(now core.Time, ev core.Event) []core.Effect {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := &c.seen[c.side]
	if c.side == dialler {
		c.now = now.Mono
	}
	switch ev := ev.(type) {
	case core.Backlog:
		c.backlogEnd = now.Mono + core.BacklogLasts
	case []core.Effect:
		return ev
	case core.SessionReset:
		*seen = append(*seen, "reset")
	case core.Received:
		name := ev.Body.(*wire.Echo).Text
		c.handles[name] = ev.Request
		*seen = append(*seen, name)
	case core.Answered:
		*seen = append(*seen, c.names[ev.Token.N]+": "+describeAnswer(ev))
	}
	return nil
}

// describeAnswer describes how a call has ended, without the details that only the real messenger adds.
func describeAnswer(a core.Answered) string {
	for _, err := range []error{core.ErrDown, core.ErrQueueFull, core.ErrTooLarge, core.ErrReset, core.ErrTimeout} {
		if errors.Is(a.Err, err) {
			return err.Error()
		}
	}
	if a.Err != nil {
		return a.Err.Error()
	}
	return a.Body.(*wire.Echo).Text
}

// do emits effects on one side, and gives them the time to arrive.
func (c *contract) do(side int, effects ...core.Effect) {
	c.post(side, effects)
	c.pass(20 * time.Millisecond)
}

func (c *contract) newCall(name string, id uint64) core.Call {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = append(c.names, name)
	send := core.Send{To: c.to, Class: wire.Data, Type: wire.TypeEcho, Body: &wire.Echo{Text: name}}
	return core.Call{Send: send, Token: core.Token{N: uint64(len(c.names) - 1)}, ID: id, Timeout: callTimeout}
}

func (c *contract) call(name string, id uint64, edits ...func(*core.Call)) {
	call := c.newCall(name, id)
	for _, edit := range edits {
		edit(&call)
	}
	c.do(dialler, call)
}

// timeOut makes a call, and lets it time out.
func (c *contract) timeOut(name string, id uint64) {
	c.t.Helper()
	c.call(name, id)
	c.pass(callTimeout)
	c.want(dialler, name+": no answer in time")
}

func (c *contract) handleOf(name string) core.Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.handles[name]
}

func (c *contract) reply(name string) {
	c.do(listener, core.Reply{To: c.handleOf(name), Body: &wire.Echo{Text: "reply to " + name}})
}

// lagging delays the messages that send causes on their way to one side.
func (c *contract) lagging(to int, by time.Duration, send func()) {
	c.delayTo(to, by)
	send()
	c.delayTo(to, 0)
}

// flood makes many calls of the given size, which expect large replies and get none. It returns how many of them end
// with err, and how many of those reach the OSD.
func (c *contract) flood(size int, err error) (ended, arrived int) {
	bulk := make([]byte, size)
	var calls []core.Effect
	for n := range 200 {
		call := c.newCall(fmt.Sprint(n), 0)
		call.Bulk, call.Expect = bulk, wire.MaxDataFrame/2
		calls = append(calls, call)
	}
	c.do(dialler, calls...)
	c.pass(3 * callTimeout)
	results := c.take(dialler)
	if len(results) != len(calls) {
		c.t.Errorf("%d calls have caused %d events", len(calls), len(results))
	}
	for _, result := range results {
		if name, ok := strings.CutSuffix(result, ": "+err.Error()); ok {
			ended++
			if c.handleOf(name) != 0 {
				arrived++
			}
		}
	}
	return ended, arrived
}

// take returns what one side has observed since the last time.
func (c *contract) take(side int) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := c.seen[side]
	c.seen[side] = nil
	return seen
}

// want checks that one side has observed one of the allowed sequences since the last time.
func (c *contract) want(side int, allowed ...string) {
	c.t.Helper()
	if got := strings.Join(c.take(side), ", "); !slices.Contains(allowed, got) {
		c.t.Errorf("%s has observed %q, want one of %q", contractEntities[side], got, allowed)
	}
}

// wantBacklog checks whether the client has been told recently that its messages are waiting for a slow link.
func (c *contract) wantBacklog(want bool) {
	c.t.Helper()
	c.do(dialler)
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := c.now < c.backlogEnd; got != want {
		c.t.Errorf("the client knows of a backlog: %v, want %v", got, want)
	}
}
