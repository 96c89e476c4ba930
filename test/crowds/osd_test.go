package crowds

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// zeros is the payload of all requests.
var zeros = make([]byte, store.MaxWrite)

// The largest of everything are in the object "full", under the name "big".
const (
	valueBytes = 60_000
	maxSteps   = 1024
)

// pool is a pool with a single PG, so that all requests go to the same OSD.
type pool struct {
	client.Pool
	lab       *lab
	isErasure bool
	primary   core.Dest
	epoch     osdmap.Epoch
	osds      []*daemon // the primary first
}

func osdRows(t *testing.T, isEncrypted bool) {
	for _, kind := range []string{"replicated", "erasure"} {
		t.Run(kind, func(t *testing.T) {
			p := newPool(t, newLab(t, isEncrypted, "--mons", "1"), kind == "erasure")
			eachMessage(t, p.lab, p.primary, map[wire.Type]func(*testing.T){
				wire.TypeRead:     func(t *testing.T) { p.eachStep(t, wire.InRead) },
				wire.TypeWrite:    p.writes,
				wire.TypeList:     p.listings,
				wire.TypeWatch:    p.deliveries,
				wire.TypeNotify:   p.notifyResults,
				wire.TypeWatchers: p.watcherLists,
				wire.TypePing:     func(t *testing.T) { p.endure(t, p.lab.pings(p.primary, wire.Data)) },
				wire.TypeGetMaps:  p.maps,
				wire.TypeCommand:  p.commands,
			})
		})
	}
}

func newPool(t *testing.T, l *lab, isErasure bool) *pool {
	p, options := &pool{lab: l, isErasure: isErasure}, client.PoolOptions{PGNum: 1, Size: 2, MinSize: 1}
	if isErasure {
		options = client.PoolOptions{PGNum: 1, ErasureProfile: "k2m1"}
	}
	var err error
	p.Pool, err = l.admin.CreatePool(t.Context(), "data", options)
	check(t, err)
	check(t, p.bystander())
	var at struct{ Acting []osdmap.OSDID }
	answer, err := l.admin.MonCommand(t.Context(), "pg map", client.Args{"pool": "data", "object": "full"})
	check(t, err)
	check(t, json.Unmarshal(answer.JSON, &at))
	m, err := l.admin.Map(t.Context(), client.MapOptions{Fresh: true})
	check(t, err)
	for _, id := range at.Acting {
		p.osds = append(p.osds, l.daemon(id.String()))
	}
	osd, _ := m.OSD(at.Acting[0])
	p.primary = core.Dest{Peer: core.Peer{Entity: wire.Numbered(wire.OSD, int32(at.Acting[0])), GID: wire.GID(osd.GID)}, Addrs: osd.Addrs}
	p.epoch = m.Epoch()

	c := l.newCaller(t, p.primary, wire.Data)
	data := []wire.Step{{Op: wire.StepWriteFull, Length: store.MaxWrite}}
	check(t, c.insist(t.Context(), p.request(wire.InWrite, "full", data)).Err)
	attribute := []wire.Step{{Op: wire.StepSetXattr, Name: "big", Length: valueBytes}}
	check(t, c.insist(t.Context(), p.request(wire.InWrite, "full", attribute)).Err)
	check(t, c.insist(t.Context(), p.request(wire.InWrite, "full", p.largest(wire.StepSetOmap))).Err)
	return p
}

// bystander makes some small writes and reads.
func (p *pool) bystander() error {
	ctx, data := context.Background(), zeros[:4096]
	if _, err := p.Put(ctx, "bystander", bytes.NewReader(data), client.PutOptions{}); err != nil {
		return err
	}
	if err := p.SetOmap(ctx, "bystander", map[string][]byte{"key": data}); err != nil {
		return err
	}
	for _, err := range p.Omap(ctx, "bystander", "") {
		if err != nil {
			return err
		}
	}
	_, _, err := p.Get(ctx, "bystander")
	return err
}

func (p *pool) endure(t *testing.T, c *wireCrowd) {
	c.lab = p.lab
	endure(t, p.osds, c, p.bystander)
}

func (p *pool) target(object string) wire.Target {
	return wire.Target{PG: wire.PG{Pool: p.ID()}, Object: object}
}

func (p *pool) call(typ wire.Type, body any, bulk, expect int) core.Call {
	send := core.Send{To: p.primary, Class: wire.Data, Type: typ, Epoch: p.epoch, Body: body, Bulk: zeros[:bulk]}
	return core.Call{Send: send, Expect: expect}
}

// request returns a read or a write.
func (p *pool) request(in wire.Uses, object string, steps []wire.Step) core.Call {
	bulk, expect := 0, 8*len(steps)
	for _, s := range steps {
		if s.Op.Uses()&wire.SendsBulk != 0 {
			bulk += int(s.Length)
		}
		if s.Op.Uses()&wire.GetsBulk != 0 {
			expect += resultBytes(s)
		}
	}
	if in == wire.InRead {
		return p.call(wire.TypeRead, &wire.Read{Target: p.target(object), Steps: steps}, bulk, min(expect, store.MaxWrite))
	}
	write := &wire.Write{Target: p.target(object), Steps: steps, Floor: wire.PGVersion{Epoch: p.epoch}}
	return p.call(wire.TypeWrite, write, bulk, expect)
}

// resultBytes returns the most that a step returns from the object "full".
func resultBytes(s wire.Step) int {
	switch s.Op {
	case wire.StepRead:
		return int(s.Length)
	case wire.StepListOmap:
		return store.MaxPageBytes + store.MaxRowValue
	case wire.StepScanOmap:
		return int(s.Offset) + store.MaxRowValue
	}
	return store.MaxAttrs
}

// step returns one step with a name or value of "full", or else with the largest payload. It relies on the table of steps.
func step(op wire.StepOp) wire.Step {
	s, uses := wire.Step{Op: op}, op.Uses()
	switch {
	case op == wire.StepListOmap:
	case op == wire.StepScanOmap:
		s.Offset = store.MaxWrite - 2*store.MaxRowValue
	case op == wire.StepRemoveOmapRange:
		s.Length = store.MaxRowKey
	case uses&wire.UsesName != 0 && uses&wire.SendsBulk != 0:
		s.Name, s.Length = "big", valueBytes
	case uses&wire.UsesName != 0:
		s.Name = "big"
	case uses&(wire.SendsBulk|wire.GetsBulk) != 0:
		s.Length = store.MaxWrite
	}
	return s
}

// largest repeats a step as often as a request or its reply has room for.
func (p *pool) largest(op wire.StepOp) (steps []wire.Step) {
	s, room := step(op), store.MaxWrite
	if op == wire.StepSetOmap && p.isErasure {
		room = store.MaxShardOmap - store.MaxRowValue
	}
	size := int(s.Length)
	if op.Uses()&wire.GetsBulk != 0 {
		size = resultBytes(s)
	}
	n := min(maxSteps, room/max(1, size))
	if op == wire.StepRollback || op == wire.StepMatchesSnap { // each must be the last step
		n = 1
	}
	for i := range n {
		steps = append(steps, s)
		if op == wire.StepSetOmap && i > 0 {
			steps[i].Name = fmt.Sprint("key-", i)
		}
	}
	return steps
}

// eachStep runs rows for every step that a read or a write may contain: with the largest request, and for a step that
// returns data, also with many requests of a single step.
func (p *pool) eachStep(t *testing.T, in wire.Uses) {
	for n := range 256 {
		op := wire.StepOp(n)
		if op.Uses()&in == 0 {
			continue
		}
		t.Run(op.String(), func(t *testing.T) { p.steps(t, in, p.largest(op)) })
		if op.Uses()&wire.GetsBulk == 0 || op == wire.StepScanOmap {
			continue
		}
		small := step(op)
		small.Length = min(small.Length, 64<<10)
		t.Run("many of "+op.String(), func(t *testing.T) { p.steps(t, in, []wire.Step{small}) })
		if op == wire.StepRead {
			t.Run("read in small steps", func(t *testing.T) { p.steps(t, in, slices.Repeat([]wire.Step{small}, 256)) })
		}
	}
}

// steps sends requests that add up to more than the limit, if that takes no more than 256 for each client.
func (p *pool) steps(t *testing.T, in wire.Uses, steps []wire.Step) {
	call := p.request(in, "full", steps)
	size := max(call.Expect, len(call.Bulk), len(steps)*256) // decoded, and with what the OSD derives from them
	c := &wireCrowd{clients: 100, each: min(max(1, 12<<20/size), 256)}
	c.request = func(int, int) core.Call { return call }
	if steps[0].Op.Uses()&wire.GetsBulk != 0 {
		c.least = call.Expect / 3
	}
	if in == wire.InWrite {
		if len(call.Bulk) > 4<<20 {
			c.clients = 40 // they all reach the disk in the end
		}
		c.each = min(c.each, 8)
		c.request = func(i, _ int) core.Call { return p.request(in, fmt.Sprint("written-", i), steps) }
		c.isExpected = func(err error) bool { return errors.Is(err, wire.NoSnapshot) }
		defer func() {
			remove := []wire.Step{{Op: wire.StepRemove}}
			for i, caller := range c.callers {
				if !t.Failed() {
					check(t, caller.insist(t.Context(), p.request(in, fmt.Sprint("written-", i), remove)).Err)
				}
			}
		}()
	}
	p.endure(t, c)
}

// inParallel calls f with the numbers below n.
func inParallel(t *testing.T, n int, f func(i int) error) {
	const workers = 32
	errs := make([]error, workers)
	var all sync.WaitGroup
	for w := range workers {
		all.Go(func() {
			for i := w; i < n && errs[w] == nil; i += workers {
				errs[w] = f(i)
			}
		})
	}
	all.Wait()
	check(t, errors.Join(errs...))
}

func (p *pool) writes(t *testing.T) {
	p.eachStep(t, wire.InWrite)
	// A write holds its object's attributes until the other OSDs have stored it.
	t.Run("behind a paused replica", func(t *testing.T) {
		const clients, each = 100, 90
		name := func(i int) string { return fmt.Sprint("attributes-", i) }
		inParallel(t, clients*each, func(i int) error { return p.SetXattr(t.Context(), name(i), "big", zeros[:valueBytes]) })
		defer inParallel(t, clients*each, func(i int) error { return p.Remove(t.Context(), name(i)) })
		replica, err := os.FindProcess(p.osds[1].pid)
		check(t, err)
		defer replica.Signal(syscall.SIGCONT)
		c := &wireCrowd{lab: p.lab, clients: clients, each: each, request: func(i, n int) core.Call {
			if i == 0 && n == 1 {
				check(t, replica.Signal(syscall.SIGSTOP))
			}
			return p.request(wire.InWrite, name(i*each+n), []wire.Step{{Op: wire.StepWrite, Length: 1}})
		}}
		endure(t, p.osds, c, func() error {
			check(t, replica.Signal(syscall.SIGCONT)) // the PG cannot serve anyone without it
			return p.bystander()
		})
	})
}

func (p *pool) listings(t *testing.T) {
	space, err := p.Namespace(strings.Repeat("n", 200))
	check(t, err)
	inParallel(t, store.MaxPage, func(i int) error {
		_, err := space.Put(t.Context(), fmt.Sprintf("%0900d", i), bytes.NewReader(nil), client.PutOptions{})
		return err
	})
	list := &wire.List{PG: wire.PG{Pool: p.ID()}, Namespace: strings.Repeat("n", 200)}
	call := p.call(wire.TypeList, list, 0, store.MaxPageBytes+store.MaxRowValue)
	p.endure(t, &wireCrowd{clients: 100, each: 12, least: call.Expect / 2, request: func(int, int) core.Call { return call }})
}

// deliveries sends the largest notify to as many paused watchers as an OSD accepts.
func (p *pool) deliveries(t *testing.T) {
	const objects = wire.MaxOSDWatchers / wire.MaxWatchers
	name := func(n int) string { return fmt.Sprint("delivered-", n) }
	notifier := p.lab.newCaller(t, p.primary, wire.Data)
	for n := range objects { // a new watch gets the notifies in progress, which wait for this watcher
		watch := &wire.Watch{Target: p.target(name(n)), Cookie: 1, Start: true}
		check(t, notifier.insist(t.Context(), p.call(wire.TypeWatch, watch, 0, wire.MaxNotifyPayload)).Err)
		notifier.start(p.call(wire.TypeNotify, &wire.Notify{Target: watch.Target, Timeout: 10_000}, wire.MaxNotifyPayload, 0))
	}
	p.endure(t, &wireCrowd{clients: wire.MaxWatchers - 1, each: objects, request: func(_, n int) core.Call {
		return p.call(wire.TypeWatch, &wire.Watch{Target: p.target(name(n)), Cookie: 1, Start: true}, 0, wire.MaxNotifyPayload)
	}})
}

// watchFully registers all the watchers that an object may have. They send the largest reply to every notify.
func (p *pool) watchFully(t *testing.T, object string) {
	ctx, cancel := context.WithCancel(context.Background())
	var started, running sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	for range wire.MaxWatchers {
		started.Add(1)
		running.Go(func() {
			start := sync.OnceFunc(started.Done)
			defer start()
			for ctx.Err() == nil { // the OSD may be full of an earlier row's watches, until they expire
				for ev, err := range p.Watch(ctx, object) {
					if err != nil {
						time.Sleep(100 * time.Millisecond)
						break
					}
					start()
					if ev.Kind == client.Notified {
						_ = ev.Reply(zeros[:wire.MaxNotifyReply])
					}
				}
			}
		})
	}
	started.Wait()
}

func (p *pool) notifyResults(t *testing.T) {
	p.watchFully(t, "notified")
	call := p.call(wire.TypeNotify, &wire.Notify{Target: p.target("notified")}, 1, wire.MaxWatchers*(wire.MaxNotifyReply+128))
	c := &wireCrowd{clients: 100, each: 16, least: call.Expect / 2, request: func(int, int) core.Call { return call }}
	p.endure(t, c)
}

func (p *pool) watcherLists(t *testing.T) {
	p.watchFully(t, "listed")
	call := p.call(wire.TypeWatchers, &wire.Watchers{Target: p.target("listed")}, 0, 0)
	p.endure(t, &wireCrowd{clients: 100, each: 1000, request: func(int, int) core.Call { return call }})
}

func (p *pool) maps(t *testing.T) {
	p.lab.growHistory(t)
	for _, class := range []wire.Class{wire.Control, wire.Data} {
		t.Run(class.String(), func(t *testing.T) { p.endure(t, p.lab.mapRequests(p.primary, class)) })
	}
}

func (p *pool) commands(t *testing.T) {
	p.lab.growHistory(t)
	for _, name := range []string{"export maps", "osd ops", "config show"} {
		t.Run(name, func(t *testing.T) { p.endure(t, p.lab.commands(p.primary, &wire.Command{Name: name})) })
	}
}
