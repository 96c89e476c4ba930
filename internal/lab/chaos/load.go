package chaos

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"zeph/internal/core"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/loadgen"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/workload"
	"zeph/pkg/client"
	"zeph/pkg/store"
)

// Limits on the number of requests in flight. An open loop that reaches its limit sends requests late, but their
// latency still counts from when they were due.
const (
	preloadDepth = 16
	openDepth    = 1024
)

// settleTime is how long OSDs take to count as idle after the preload, which lets them recover at full speed.
const settleTime = 2 * time.Second

// load sends the requests of an experiment to a real cluster.
type load struct {
	scenario *scenario.Scenario
	plan     *workload.Plan
	seed     uint64
	payload  []byte // every write takes its data from here
	planned  []workload.Client
	clients  []*client.Client
	pools    [][]client.Pool // by client, then as in Scenario.AllPools
}

// connect connects the clients. It connects one even for an idle workload, to write the data.
func (l *load) connect(ctx context.Context, t targets.Target) error {
	l.payload = make([]byte, scenario.MaxPut)
	rand.Read(l.payload)
	l.planned = workload.Clients(l.scenario)
	for i := range max(1, len(l.planned)) {
		isReader := i < len(l.planned) && !l.planned[i].IsWriter
		c, err := t.Connect(ctx, targets.ClientOptions{Name: fmt.Sprint("c", i), KeepOldMap: isReader})
		if err != nil {
			return err
		}
		l.clients, l.pools = append(l.clients, c), append(l.pools, nil)
		for _, p := range l.scenario.AllPools() {
			pool, err := c.Pool(ctx, p.Name)
			if err != nil {
				return err
			}
			l.pools[i] = append(l.pools[i], pool)
		}
	}
	return nil
}

func (l *load) close() {
	for _, c := range l.clients {
		c.Close()
	}
}

// storedBytes returns the size of the preloaded objects, with all their replicas and shards. It stops counting
// once it exceeds the limit.
func (l *load) storedBytes(limit uint64) (sum uint64) {
	pools := l.scenario.AllPools()
	for o := range l.plan.Preloaded() {
		k := max(1, pools[o.Pool].K)
		if sum += uint64(pools[o.Pool].Size * max(store.BlockSize, o.Size/k)); sum > limit {
			break
		}
	}
	return sum
}

// preload writes the objects that exist before the first request.
func (l *load) preload(ctx context.Context, progress func(string, ...any)) error {
	objects := slices.Collect(l.plan.Preloaded())
	err := loadgen.Each(ctx, preloadDepth, len(objects), func(ctx context.Context, i int) error {
		if i%(len(objects)/20+1) == 0 {
			progress("writing object %d of %d", i+1, len(objects))
		}
		o := objects[i]
		_, err := l.pools[i%len(l.pools)][o.Pool].Put(ctx, o.Name, bytes.NewReader(l.payload[:o.Size]), client.PutOptions{})
		return err
	})
	if err != nil || len(objects) == 0 || len(l.scenario.Steps) == 0 { // without steps, nothing recovers
		return err
	}
	return lab.Sleep(ctx, settleTime)
}

// run sends requests until running is done. Unless ctx is done too, it then records those that are overdue. It closes
// replayed once all traces have ended.
func (l *load) run(ctx, running context.Context, m *meter, replayed chan<- struct{}) error {
	var endless, traces sync.WaitGroup
	lane := 0
	for i, c := range l.planned {
		for range c.Lanes {
			r := core.RandFor(l.seed, fmt.Sprint("lane ", lane))
			endless.Go(func() { l.runLane(running, m, i, r) })
			lane++
		}
	}
	errs := make([]error, len(l.plan.Parts()))
	for i, part := range l.plan.Parts() {
		group := &endless
		if part.IsTrace() {
			group = &traces
		}
		if part.IsOpen() {
			group.Go(func() { errs[i] = l.runOpenLoop(ctx, running, m, part) })
		}
	}
	traces.Wait()
	close(replayed)
	endless.Wait()
	return errors.Join(errs...)
}

// measure sends a request and records its outcome.
func (l *load) measure(running context.Context, m *meter, req workload.Request) {
	outcome := measure.Done
	switch err := l.send(running, req); {
	case errors.Is(err, client.ErrNotFound) && !l.plan.PartOf(req.Client).IsTrace(): // only a trace removes objects
		m.lose(err)
	case err != nil && !errors.Is(err, client.ErrNotFound):
		outcome = measure.Failed
	}
	m.op(l.planned[req.Client].Workload, req, outcome)
}

// runLane runs one of a client's closed loops.
func (l *load) runLane(running context.Context, m *meter, client int, r *core.Rand) {
	think := l.planned[client].Think
	for running.Err() == nil {
		if think > 0 && lab.Sleep(running, time.Duration(r.Uint64()%uint64(think))) != nil {
			return
		}
		req := l.plan.Next(r, client)
		req.Due = m.now()
		l.measure(running, m, req)
	}
}

// runOpenLoop sends each request of one workload when it is due, and waits for them.
func (l *load) runOpenLoop(ctx, running context.Context, m *meter, part *workload.Plan) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, openDepth)
	for req, err := range part.Arrivals() {
		if err != nil {
			return err
		}
		if wait := req.Due - m.now(); wait > 0 && lab.Sleep(running, wait) != nil {
			return nil
		}
		select {
		case slots <- struct{}{}:
			wg.Go(func() { l.measure(running, m, req); <-slots })
		case <-running.Done():
			if ctx.Err() != nil || !m.op(l.planned[req.Client].Workload, req, measure.Unfinished) {
				return nil
			}
		}
	}
	return nil
}

// send executes a request, a few chunks at a time.
func (l *load) send(ctx context.Context, req workload.Request) error {
	if req.Chunks() == 1 {
		return l.sendChunk(ctx, req.Chunk(0))
	}
	return loadgen.Each(ctx, workload.ChunkWindow, req.Chunks(), func(ctx context.Context, i int) error {
		if err := l.sendChunk(ctx, req.Chunk(i)); !errors.Is(err, client.ErrNotFound) {
			return err
		}
		return nil
	})
}

// sendChunk takes a single operation on the OSDs, as in the simulator, unless the request creates its object.
func (l *load) sendChunk(ctx context.Context, req workload.Request) (err error) {
	pool, data := l.pools[req.Client][req.Pool], l.payload[:req.Size]
	switch req.Op {
	case workload.Read:
		var release func()
		if _, release, err = pool.ReadChunk(ctx, req.Object, uint64(req.Offset), cmp.Or(len(data), scenario.MaxPut)); err == nil {
			release()
		} else if err == io.EOF {
			err = nil
		}
	case workload.Stat:
		_, err = pool.Stat(ctx, req.Object)
	case workload.Write:
		_, err = pool.Apply(ctx, req.Object, new(client.Write).WriteAt(uint64(req.Offset), data))
	case workload.Replace:
		_, err = pool.Put(ctx, req.Object, bytes.NewReader(data), client.PutOptions{})
	case workload.Delete:
		err = pool.Remove(ctx, req.Object)
	default:
		err = fmt.Errorf("unknown operation %v", req.Op)
	}
	return err
}
