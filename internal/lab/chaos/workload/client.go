package workload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// Client is a workload client. If it is killed and restarted, a new incarnation continues its work.
type Client struct {
	w           *Workload
	options     targets.ClientOptions
	readPercent int      // percentage of operations that are reads
	onlyReads   []string // if set, the client does nothing but read these objects
	incarnation int      // number of times the client has been started

	restarting sync.Mutex // serializes restarts, since a random fault may race with the end-of-run cleanup

	mu     sync.Mutex
	conn   *client.Client
	pools  map[string]client.Pool
	closed chan struct{} // closed when this incarnation stops
}

// Name returns the name of the client, such as w0.
func (u *Client) Name() string { return u.options.Name }

func (u *Client) connect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	conn, err := u.w.target.Connect(ctx, u.options)
	if err != nil {
		return fmt.Errorf("client %s: %w", u.options.Name, err)
	}
	pools := map[string]client.Pool{}
	for _, name := range u.w.pools {
		if pools[name], err = conn.Pool(ctx, name); err != nil {
			conn.Close()
			return fmt.Errorf("client %s: %w", u.options.Name, err)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.conn, u.pools, u.closed = conn, pools, make(chan struct{})
	return nil
}

// startLanes starts the lanes of a new client incarnation. A lane is a goroutine that runs one operation at a time.
func (u *Client) startLanes(ctx context.Context) {
	u.incarnation++
	ended := u.closed
	for lane := range max(2, u.w.scenario.Workload.Lanes, len(u.onlyReads)) {
		seed := u.w.seed
		r := rand.New(rand.NewPCG(seed, uint64(lane)<<32|uint64(u.incarnation)<<16|Hash(u.options.Name)))
		life := u.incarnation
		u.w.wg.Go(func() { u.runLane(ctx, r, lane, fmt.Sprintf("%s.%d.%d", u.options.Name, life, lane), ended) })
	}
}

// runLane executes operations one at a time, pausing between them. It shortens the pauses whenever the operation rate
// is so low that the run risks being inconclusive.
func (u *Client) runLane(ctx context.Context, r *rand.Rand, lane int, name string, ended chan struct{}) {
	think := u.w.scenario.Workload.Think
	for n := 1; ctx.Err() == nil && !u.w.stopping.Load(); n++ {
		pause := time.Duration(r.Int64N(int64(think) + 1))
		if u.w.isSlow() {
			pause = min(think, time.Millisecond)
		}
		select {
		case <-time.After(pause):
		case <-ended:
			return
		case <-ctx.Done():
			return
		}
		kind, object := u.chooseOperation(r, lane)
		value := fmt.Sprint(name, ".", n, ";")
		if u.w.LargeValues && kind != history.Append && r.IntN(8) == 0 {
			value = largePrefix + value
		}
		u.execute(ctx, name, kind, object, value)
		if kind == history.Create { // if it has failed and yet stored its value, a read must see that before a removal
			u.execute(ctx, name, history.Read, object, "")
		}
	}
}

// chooseOperation picks the next operation and its object.
func (u *Client) chooseOperation(r *rand.Rand, lane int) (history.Kind, string) {
	if len(u.onlyReads) > 0 {
		return history.Read, u.onlyReads[lane%len(u.onlyReads)]
	}
	if u.w.contending.Load() {
		return history.Contending[r.IntN(len(history.Contending))], u.contended(lane)
	}
	registers, logs := objectCounts(u.w.scenario)
	mix := &u.w.scenario.Workload
	appends := r.IntN(100_00) < 25_00
	if mix.Append > 0 || u.w.scenario.SetsZero("workload.append") {
		appends = r.IntN(100_00) < int(mix.Append)
	}
	object := fmt.Sprint("reg.", mix.Pick(r, registers))
	if appends {
		object = fmt.Sprint("log.", mix.Pick(r, logs))
	}
	if r.IntN(100) < u.readPercent {
		if r.IntN(20) == 0 {
			object = fmt.Sprint("still.", r.IntN(staticObjects))
		}
		return history.Read, object
	}
	swap, remove := u.w.scenario.WriteShares()
	switch n := scenario.Percent(r.IntN(100_00)); {
	case appends:
		return history.Append, object
	case n < 100_00-swap-remove:
		return history.Write, object
	case n < 100_00-remove:
		return history.Swap, object
	}
	return history.Remove, object
}

// Kill stops a client and aborts its in-flight operations, as if its process had been killed.
func (u *Client) Kill() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.conn != nil {
		close(u.closed)
		u.conn.Close()
		u.conn = nil
	}
}

// Restart starts a new incarnation of a client that was killed. It does nothing if the client is running, or if the
// workload is stopping.
func (u *Client) Restart(ctx context.Context) error {
	u.restarting.Lock()
	defer u.restarting.Unlock()
	u.mu.Lock()
	lives := u.conn != nil
	u.mu.Unlock()
	if lives || u.w.stopping.Load() {
		return nil
	}
	if err := u.connect(ctx); err != nil {
		return err
	}
	u.startLanes(ctx)
	return nil
}

// valueAttr is the xattr that holds an object's value, for use by compare-and-swap. The object's data also starts with
// the value.
const valueAttr = "v"

// execute performs an operation and records its outcome. value must be unique within the run, so that a read identifies
// the write that it observed.
func (u *Client) execute(ctx context.Context, lane string, kind history.Kind, object, value string) {
	pool, ok := u.pool(object)
	if !ok {
		return
	}
	op := record.Op{Client: lane, Object: object, Kind: kind.String(), Begin: u.w.Now()}
	var err error
	switch kind {
	case history.Read:
		var data []byte
		if data, _, err = pool.Get(ctx, object); err == nil {
			op.Value = ReadValue(object, data)
		}
	case history.Append:
		op.Value = value
		_, err = pool.Append(ctx, object, []byte(value))
	case history.Remove:
		err = u.w.remove(ctx, pool, object)
	case history.Write, history.Create:
		op.Value = value
		options := client.PutOptions{IfAbsent: kind == history.Create, Xattrs: map[string][]byte{valueAttr: []byte(value)}}
		_, err = pool.Put(ctx, object, bytes.NewReader(ValueBody(value)), options)
	case history.Swap, history.RemoveIf, history.Compare:
		op.Expected = u.w.lastSeen(object)
		w := new(client.Write).Exists().IsXattr(valueAttr, []byte(op.Expected))
		switch kind {
		case history.Swap:
			op.Value = value
			w.Truncate(0).WriteAt(0, ValueBody(value)).SetXattr(valueAttr, []byte(value))
		case history.RemoveIf:
			w.Remove()
		}
		_, err = pool.Apply(ctx, object, w)
	default:
		panic("workload: unknown operation " + kind.String())
	}
	op.End = u.w.Now()
	op.Outcome = outcomeOf(kind, err)
	if err != nil && (op.Outcome == "unknown" || op.Outcome == record.Unchanged) {
		op.Error, op.Cause = err.Error(), cause.Of(err)
	}
	u.w.add(op)
}

// outcomeOf returns the outcome of an operation that returned err.
func outcomeOf(kind history.Kind, err error) string {
	switch {
	case err == nil:
		return "done"
	case errors.Is(err, client.ErrUnknown):
		if kind == history.Read {
			return record.Unchanged
		}
		return "unknown"
	case errors.Is(err, client.ErrNotFound):
		return "missing"
	case errors.Is(err, client.ErrMismatch) && kind.Expects(), errors.Is(err, client.ErrExists) && kind == history.Create:
		return "differs"
	}
	return record.Unchanged
}

func (u *Client) pool(object string) (client.Pool, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.conn == nil {
		return client.Pool{}, false
	}
	return u.pools[u.w.PoolOf(object)], true
}
