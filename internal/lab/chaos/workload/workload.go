package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// MinRate is the minimum number of completed operations per second for a run to be conclusive. At a lower rate, clients
// could miss the effects of a fault. If a scenario makes the cluster unavailable for a while, clients compensate by
// pausing less before and after the outage.
const MinRate = 50

// Workload runs the clients of a run. Each client has a few goroutines, called lanes, and each lane executes one
// operation at a time. All operations and their outcomes are recorded.
type Workload struct {
	LargeValues bool // makes one in eight register values 1 MiB long; must be set before Start

	target   targets.Target
	scenario *scenario.Scenario
	pools    []string
	seed     uint64
	started  time.Time
	history  *record.Lines

	answered atomic.Int64 // number of operations that got a definite result
	stopping atomic.Bool  // set to stop clients from starting new operations
	wg       sync.WaitGroup

	contending atomic.Bool // see Contend

	mu  sync.Mutex
	ops []record.Op
	// The last value written to or read from each object. Compare-and-swap operations use it as the expected value.
	newestValue map[string]string
	clients     []*Client
}

// New returns the workload of a scenario, which records all operations in history.
func New(t targets.Target, s *scenario.Scenario, seed uint64, history *record.Lines) *Workload {
	w := &Workload{target: t, scenario: s, seed: seed, history: history, newestValue: map[string]string{}, started: time.Now()}
	for _, p := range s.AllPools() {
		w.pools = append(w.pools, p.Name)
	}
	return w
}

// Now returns the time since the clients started, which is the time base for the whole run.
func (w *Workload) Now() time.Duration { return time.Since(w.started) }

// Start connects the clients, writes the static objects, and starts the clients' operations. m must be the current
// osdmap.
func (w *Workload) Start(ctx context.Context, m *osdmap.Map) error {
	var clients []targets.ClientOptions
	for i := range w.scenario.Workload.Writers {
		clients = append(clients, targets.ClientOptions{Name: fmt.Sprint("w", i)})
	}
	beside := w.readerDaemons(m)
	readers := w.scenario.Workload.Readers
	if !w.scenario.SetsZero("workload.readers") {
		readers = max(1, readers)
	}
	for i := range readers { // readers keep an old map for as long as they can
		clients = append(clients, targets.ClientOptions{Name: fmt.Sprint("r", i), KeepOldMap: true, Beside: beside[i%len(beside)]})
	}
	for _, options := range clients {
		u := &Client{w: w, options: options, readPercent: 15}
		if options.KeepOldMap {
			u.readPercent = 80
		}
		if options.Beside != "" {
			u.onlyReads = w.objectsLedBy(m, options.Beside)
		}
		if err := u.connect(ctx); err != nil {
			return err
		}
		w.clients = append(w.clients, u)
	}
	w.started = time.Now()
	for i := range staticObjects {
		u := w.clients[i%len(w.clients)]
		u.execute(ctx, u.options.Name, history.Write, fmt.Sprint("still.", i), fmt.Sprint("s.", i, ";"))
	}
	for _, u := range w.clients {
		u.startLanes(ctx)
	}
	return nil
}

// Clients returns all clients. Call it only after Start has returned.
func (w *Workload) Clients() []*Client { return w.clients }

// Ops returns the operations that have completed so far.
func (w *Workload) Ops() []record.Op {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.ops)
}

// readerDaemons returns the daemons whose network namespaces the readers run in; readers are assigned to them
// round-robin. The list holds the OSDs that the scenario will partition, followed by "", which means outside any
// daemon's namespace. A reader in a partitioned OSD's namespace can reach only that OSD, whereas a reader outside it
// can reach both the old primary and the new one.
func (w *Workload) readerDaemons(m *osdmap.Map) []string {
	var all []string
	for i := range w.scenario.Steps {
		step := &w.scenario.Steps[i]
		if step.Do != "cut" && step.Do != "refuse" {
			continue
		}
		for _, t := range step.Selectors() {
			name := ""
			switch t.Kind {
			case scenario.OneOSD:
				name = t.String()
			case scenario.Primary:
				if id, err := osdmap.ParsePGID(t.Name); err == nil && len(targets.Acting(m, id)) > 0 {
					name = targets.Acting(m, id)[0].String()
				}
			}
			if name != "" && !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return append(all, "")
}

// ClientsBeside maps each client that shares a daemon's network namespace to that daemon's name.
func (w *Workload) ClientsBeside() map[string]string {
	all := map[string]string{}
	for _, u := range w.clients {
		if u.options.Beside != "" {
			all[u.options.Name] = u.options.Beside
		}
	}
	return all
}

// isSlow reports whether the operation rate is so low that pausing between operations could make the run inconclusive.
func (w *Workload) isSlow() bool {
	return float64(w.answered.Load()) < 2*MinRate*w.Now().Seconds()
}

func (w *Workload) lastSeen(object string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if v := w.newestValue[object]; v != "" {
		return v
	}
	return "nothing;"
}

// add appends an operation to the history.
func (w *Workload) add(op record.Op) {
	w.mu.Lock()
	w.ops = append(w.ops, op)
	if op.Outcome == "done" && op.Value != "" && op.Kind != "append" {
		w.newestValue[op.Object] = op.Value
	}
	w.mu.Unlock()
	w.history.Write(op)
	if op.IsAnswered() {
		w.answered.Add(1)
	}
}

// Stop stops the workload once all in-flight operations have completed.
func (w *Workload) Stop() {
	w.stopping.Store(true)
	w.wg.Wait()
}

// Close stops all clients and aborts their in-flight operations.
func (w *Workload) Close() {
	w.stopping.Store(true)
	for _, u := range w.clients {
		u.Kill()
	}
	w.wg.Wait()
}

// ReadBack reads every object a final time, from two clients. Some objects are then modified and read again.
func (w *Workload) ReadBack(ctx context.Context) {
	registers, _ := objectCounts(w.scenario)
	var wg sync.WaitGroup
	for i, object := range ObjectNames(w.scenario) {
		readers := []*Client{w.clients[i%len(w.clients)], w.clients[(i+1)%len(w.clients)]}
		wg.Go(func() {
			for _, u := range readers {
				u.execute(ctx, "back."+u.options.Name, history.Read, object, "")
			}
			switch {
			case i < registers && i%2 == 0:
				readers[0].execute(ctx, "back.0", history.Write, object, fmt.Sprint("end.", i, ";"))
			case strings.HasPrefix(object, "log.") && !w.scenario.SetsZero("workload.append"):
				readers[0].execute(ctx, "back.0", history.Append, object, fmt.Sprint("end.", i, ";"))
			}
			readers[1].execute(ctx, "back.1", history.Read, object, "")
		})
		if i%8 == 7 {
			wg.Wait()
		}
	}
	wg.Wait()
}
