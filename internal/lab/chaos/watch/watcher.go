package watch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Watcher polls the state of the cluster as any client could, and records each change.
type Watcher struct {
	target   targets.Target
	client   *client.Client
	now      func() time.Duration
	file     *record.Lines
	scenario *scenario.Scenario
	own      []osdmap.PoolID // the ids of the scenario's pools in the user's cluster; nil if the run created the cluster

	mu        sync.Mutex
	last      record.Sample
	lastStart time.Duration // when the last poll of all PGs started
	maxGap    time.Duration // longest gap between the starts of full PG polls
	updated   chan struct{} // closed and replaced on every full PG poll
	osdMap    *osdmap.Map   // the newest map; nil if there is none yet
	moved     movedBytes
	totals    osdTotals
}

// IgnoredPool is the name of a pool whose PGs are left out of samples. No client of the workload uses it, so a fault
// may create and remove it.
const IgnoredPool = "short-lived"

// Polling intervals. The osdmap can be polled more often, because it is read from the watcher's own client, whereas
// each status poll is a request to the monitors.
const (
	MapInterval    = 10 * time.Millisecond
	statusInterval = 200 * time.Millisecond
	statusTimeout  = time.Second
)

// New returns a watcher that observes a scenario's cluster and writes samples to file. now is the run's clock.
func New(t targets.Target, c *client.Client, s *scenario.Scenario, now func() time.Duration, file *record.Lines) *Watcher {
	w := &Watcher{target: t, client: c, now: now, file: file, scenario: s, updated: make(chan struct{})}
	if shared, ok := t.(interface{ PoolIDs() []osdmap.PoolID }); ok {
		w.own = shared.PoolIDs()
	}
	return w
}

// isUsers reports whether a PG is in one of the user's pools. A scenario's conditions and expectations do not cover
// such PGs, because it knows nothing about their size and min_size.
func (w *Watcher) isUsers(pg string) bool {
	id, err := osdmap.ParsePGID(pg)
	return err == nil && w.own != nil && !slices.Contains(w.own, id.Pool)
}

// isSound reports whether one of the user's PGs is active+clean and has no corrupt or missing objects.
func isSound(pg *status.PG) bool {
	has := func(word string) bool { return scenario.HasWord(pg.State, word) }
	return has("active") && has("clean") && !has("inconsistent") && pg.Damaged+pg.Unfound+pg.InDoubt == 0
}

// pgsOf returns the PGs of a scenario's pools in m, including the pools that its steps have created, or the initial PGs
// if m is nil.
func (w *Watcher) pgsOf(m *osdmap.Map) []osdmap.PGID {
	s := w.scenario
	var all []osdmap.PGID
	for i, p := range s.AllPools() {
		id, n := osdmap.PoolID(i+1), uint32(p.PGs)
		if w.own != nil {
			id = w.own[i]
		}
		if m != nil {
			pool, _ := m.Pool(id)
			n = max(n, pool.PGNum)
		}
		for seed := range n {
			all = append(all, osdmap.PGID{Pool: id, Seed: seed})
		}
	}
	for i := range s.Steps {
		if m != nil && s.Steps[i].Do == "create" {
			// until the step has run, the pool does not exist and contributes no PGs
			pool, _ := m.PoolNamed(s.Steps[i].Pool)
			for seed := range pool.PGNum {
				all = append(all, osdmap.PGID{Pool: pool.ID, Seed: seed})
			}
		}
	}
	return all
}

// Run polls until ctx is done.
func (w *Watcher) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() {
		for lab.Sleep(ctx, MapInterval) == nil {
			w.pollMap(ctx)
		}
	})
	wg.Go(func() {
		for pause := time.Duration(0); lab.Sleep(ctx, pause) == nil; pause = statusInterval {
			w.pollOSDs(ctx)
		}
	})
	for {
		w.pollStatus(ctx)
		if lab.Sleep(ctx, statusInterval) != nil {
			break
		}
	}
	wg.Wait()
}

// pollMap picks up the client's newest map.
func (w *Watcher) pollMap(ctx context.Context) {
	m, err := w.client.Map(ctx, client.MapOptions{})
	if err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last.Epoch >= uint32(m.Epoch()) {
		return
	}
	w.osdMap = m
	w.moved.updateMap(w.now(), m)
	s := w.last
	s.Epoch, s.Up, s.In = uint32(m.Epoch()), nil, nil
	for id := range m.OSDs() {
		if m.IsUp(id) {
			s.Up = append(s.Up, int(id))
		}
		if m.IsIn(id) {
			s.In = append(s.In, int(id))
		}
	}
	w.update(s)
}

// update timestamps a sample and writes it to the file if it differs from the previous one. The caller holds mu.
func (w *Watcher) update(s record.Sample) {
	s.At = w.now()
	if !s.EqualExceptTime(&w.last) {
		w.file.Write(s)
	}
	w.last = s
}

// pollStatus asks the monitors for the state of all PGs. If they do not reply, it asks the PGs' primaries.
func (w *Watcher) pollStatus(ctx context.Context) {
	began := w.now()
	short, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	pgs := map[string]string{}
	leader, health, otherUnclean := "", []string(nil), 0
	st, err := targets.Query[status.Status](short, w.client, "status", nil)
	var list *status.PGList
	if err == nil {
		list, err = targets.Query[status.PGList](short, w.client, "pg ls", nil)
	}
	balancer := &status.Balancer{}
	if err == nil && w.scenario.UsesBalancer() {
		if b, err := targets.Query[status.Balancer](short, w.client, "balancer status", nil); err == nil {
			balancer = b
		}
	}
	if err == nil {
		leader = st.Mons.Leader
		for _, c := range st.Health.Checks {
			health = append(health, c.Code)
		}
		for i := range list.PGs {
			switch pg := &list.PGs[i]; {
			case w.isUsers(pg.PG):
				if !isSound(pg) {
					otherUnclean++
				}
			case pg.Pool != IgnoredPool:
				pgs[pg.PG] = pg.State
			}
		}
		w.confirmPeering(ctx, pgs, st.Epoch)
	} else if ctx.Err() == nil {
		pgs = w.askPrimaries(ctx, w.PGs(), statusTimeout)
	}
	gone := w.notRunning(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	s := w.last
	// A newly elected leader has no PG reports yet and lists PGs as "unknown", so keep their previous states.
	for id, state := range pgs {
		if state == "unknown" && leader != "" && s.PGs[id] != "" {
			pgs[id] = s.PGs[id]
		}
	}
	if w.osdMap != nil {
		markStopped(pgs, w.osdMap, w.pgsOf(w.osdMap), gone)
	}
	if err == nil {
		w.moved.updatePGs(w.now(), list)
		s.Resizing, s.OtherUnclean = nil, otherUnclean
		for _, r := range st.Resizing {
			if w.own == nil { // in the user's cluster, only the user resizes pools
				s.Resizing = append(s.Resizing, "pool "+r.Pool+": "+r.Progress())
			}
		}
	}
	s.PGs, s.Health, s.Leader, s.Balancer = pgs, health, leader, balancer.State
	s.HealthUnknown = err == nil && st.Health.Status == status.Unknown
	w.update(s)
	w.maxGap = max(w.maxGap, began-w.lastStart)
	w.lastStart = began
	close(w.updated)
	w.updated = make(chan struct{})
}

// notRunning reports for each daemon whether its process is paused or not running.
func (w *Watcher) notRunning(ctx context.Context) map[string]bool {
	daemons, err := w.target.Daemons(ctx)
	if err != nil {
		return nil
	}
	all := map[string]bool{}
	for i := range daemons {
		all[daemons[i].Name] = daemons[i].State != deployment.Running
	}
	return all
}

// markStopped sets a PG's state to "unknown" if its primary is not running, because the monitors may not have noticed
// yet and still report the old state.
func markStopped(pgs map[string]string, m *osdmap.Map, all []osdmap.PGID, gone map[string]bool) {
	for _, id := range all {
		if acting := targets.Acting(m, id); len(acting) == 0 || gone[acting[0].String()] {
			pgs[id.String()] = "unknown"
		}
	}
}

// NextSample waits for a poll that starts after this call, and returns its sample.
func (w *Watcher) NextSample(ctx context.Context) (record.Sample, error) {
	from := w.now()
	for {
		w.mu.Lock()
		s, asked, looked := w.last, w.lastStart, w.updated
		w.mu.Unlock()
		if asked > from {
			return s, nil
		}
		select {
		case <-looked:
		case <-ctx.Done():
			return s, context.Cause(ctx)
		}
	}
}

// AwaitCondition waits until a condition holds. Samples from before the call do not count, because the previous step
// may have changed the state. "all pgs clean" also waits for the user's pools, since it decides when the next
// fault is safe.
func (w *Watcher) AwaitCondition(ctx context.Context, c *scenario.Condition) error {
	wantsAllClean := c.Of == "pgs" && c.Is == "clean" && !c.Not
	for {
		s, err := w.NextSample(ctx)
		if err != nil {
			return fmt.Errorf("%w: condition %q does not hold: %s", err, c, s.Summary())
		}
		if c.Holds(&s) && (!wantsAllClean || s.OtherUnclean == 0) {
			return nil
		}
	}
}

// LongestGap returns the longest time without a poll of all PGs.
func (w *Watcher) LongestGap() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.maxGap, w.now()-w.lastStart)
}

// LastSample returns the newest sample.
func (w *Watcher) LastSample() record.Sample {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// NewestMap returns the newest osdmap, or nil.
func (w *Watcher) NewestMap() *osdmap.Map {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.osdMap
}

// PGs returns the PGs of the scenario's pools in the newest map.
func (w *Watcher) PGs() []osdmap.PGID { return w.pgsOf(w.NewestMap()) }

// DiskEmptied records that an OSD has lost all its data, which therefore has to be copied again.
func (w *Watcher) DiskEmptied(osd string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.moved.diskEmptied(osd)
}

// Moved returns how many bytes were copied between OSDs, and the minimum necessary given the operations and faults of
// the run. The count misses what an OSD copied between the last poll and its death; see CountMoved. poolOf returns the
// name of an object's pool.
func (w *Watcher) Moved(poolOf func(object string) string, ops []record.Op, marks []record.Mark) (copied, least uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// The PGs' reports matter only for OSDs of older releases, which keep no total.
	return max(w.totals.copied, w.moved.copied), w.moved.least(w.osdMap, poolOf, ops, marks)
}
