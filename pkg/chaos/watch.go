package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/scenario"
	"zeph/pkg/status"
)

// watcher polls the state of the cluster as any client could, and records each change.
type watcher struct {
	target Target
	client *client.Client
	now    func() time.Duration
	file   *jsonLines
	pgs    []osdmap.PGID

	mu        sync.Mutex
	last      Sample
	lastStart time.Duration // when the last poll of all PGs began
	maxGap    time.Duration // longest time between the beginnings of two such polls
	updated   chan struct{} // closed and replaced by each such poll
	osdMap    *osdmap.Map   // the newest map; nil: none yet
	moved     movedBytes
}

// The watcher's intervals. It takes the newest map from its own client, but has to ask the monitors for the status.
const (
	mapInterval    = 10 * time.Millisecond
	statusInterval = 200 * time.Millisecond
	statusTimeout  = time.Second
)

func newWatcher(t Target, c *client.Client, s *scenario.Scenario, now func() time.Duration, file *jsonLines) *watcher {
	w := &watcher{target: t, client: c, now: now, file: file, updated: make(chan struct{})}
	id := osdmap.PoolID(1)
	for _, p := range s.AllPools() {
		for seed := range p.PGs {
			w.pgs = append(w.pgs, osdmap.PGID{Pool: id, Seed: uint32(seed)})
		}
		id++
	}
	return w
}

// run polls until ctx ends.
func (w *watcher) run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() {
		for lab.Sleep(ctx, mapInterval) == nil {
			w.pollMap(ctx)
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

// pollMap takes the newest map that the client has.
func (w *watcher) pollMap(ctx context.Context) {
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
	w.record(s)
}

// record sets the time of a sample and writes it to the file, if something changed. The caller holds mu.
func (w *watcher) record(s Sample) {
	s.At = w.now()
	if !s.equalExceptTime(&w.last) {
		w.file.write(s)
	}
	w.last = s
}

// pollStatus asks the monitors for the state of all PGs. If they do not answer, it asks the PGs' primaries.
func (w *watcher) pollStatus(ctx context.Context) {
	began := w.now()
	short, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	pgs := map[string]string{}
	leader, health := "", []string(nil)
	st, err := queryMons[status.Status](short, w.client, "status", nil)
	var list *status.PGList
	if err == nil {
		list, err = queryMons[status.PGList](short, w.client, "pg ls", nil)
	}
	if err == nil {
		leader = st.Mons.Leader
		for _, c := range st.Health.Checks {
			health = append(health, c.Code)
		}
		for i := range list.PGs {
			if pg := &list.PGs[i]; pg.Pool != shortLived {
				pgs[pg.PG] = pg.State
			}
		}
	} else if ctx.Err() == nil {
		pgs = w.askPrimaries(ctx)
	}
	gone := w.notRunning(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	s := w.last
	for id, state := range pgs { // a new leader has not received the states yet
		if state == "unknown" && leader != "" && s.PGs[id] != "" {
			pgs[id] = s.PGs[id]
		}
	}
	if w.osdMap != nil {
		markStopped(pgs, w.osdMap, w.pgs, gone)
	}
	if err == nil {
		w.moved.updatePGs(w.now(), list)
	}
	s.PGs, s.Health, s.Leader = pgs, health, leader
	w.record(s)
	w.maxGap = max(w.maxGap, began-w.lastStart)
	w.lastStart = began
	close(w.updated)
	w.updated = make(chan struct{})
}

// askPrimaries asks the primary of each PG for its state.
func (w *watcher) askPrimaries(ctx context.Context) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var mu sync.Mutex
	states := map[string]string{}
	inParallel(w.pgs, func(id osdmap.PGID) error {
		state := "unknown"
		var q status.Query
		if answer, err := w.client.PGCommand(ctx, id, "pg query", nil); err == nil && json.Unmarshal(answer.JSON, &q) == nil {
			state = q.State
		}
		mu.Lock()
		defer mu.Unlock()
		states[id.String()] = state
		return nil
	})
	return states
}

// notRunning reports for each daemon whether its process is paused or does not run.
func (w *watcher) notRunning(ctx context.Context) map[string]bool {
	daemons, err := w.target.Daemons(ctx)
	if err != nil {
		return nil
	}
	all := map[string]bool{}
	for i := range daemons {
		all[daemons[i].Name] = daemons[i].State != Running
	}
	return all
}

// markStopped sets the state of PGs whose primary does not run to unknown, since the monitors may not have noticed yet.
func markStopped(pgs map[string]string, m *osdmap.Map, all []osdmap.PGID, gone map[string]bool) {
	for _, id := range all {
		if acting := actingOf(m, id); len(acting) == 0 || gone[acting[0].String()] {
			pgs[id.String()] = "unknown"
		}
	}
}

// actingOf returns a PG's acting set, with the primary first.
func actingOf(m *osdmap.Map, id osdmap.PGID) []osdmap.OSDID {
	pool, ok := m.Pool(id.Pool)
	mapper, err := placement.New(m)
	if !ok || err != nil {
		return nil
	}
	at := mapper.Map(new(placement.Scratch), &pool, id)
	if at.ActingPrimary < 0 {
		return nil
	}
	acting := []osdmap.OSDID{at.ActingPrimary}
	for _, id := range at.Acting {
		if id >= 0 && id != at.ActingPrimary {
			acting = append(acting, id)
		}
	}
	return acting
}

// nextSample waits for a poll that begins after this call, and returns its sample.
func (w *watcher) nextSample(ctx context.Context) (Sample, error) {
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

// awaitCondition waits until a condition holds. Samples from before the call do not count: the step before may have
// changed the state.
func (w *watcher) awaitCondition(ctx context.Context, c *scenario.Condition) error {
	for {
		s, err := w.nextSample(ctx)
		if err != nil {
			return fmt.Errorf("%w: condition %q does not hold: %s", err, c, s.summary())
		}
		if c.Holds(&s) {
			return nil
		}
	}
}

// longestGap returns the longest time without a poll of all PGs.
func (w *watcher) longestGap() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.maxGap, w.now()-w.lastStart)
}

// lastSample returns the newest sample.
func (w *watcher) lastSample() Sample {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// newestMap returns the newest osdmap, or nil.
func (w *watcher) newestMap() *osdmap.Map {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.osdMap
}

// summary describes the state of the cluster for people.
func (s *Sample) summary() string {
	count := map[string]int{}
	for _, state := range s.PGs {
		count[state]++
	}
	text := fmt.Sprintf("epoch %d, up %v, pgs", s.Epoch, s.Up)
	for _, state := range slices.Sorted(maps.Keys(count)) {
		text += fmt.Sprintf(" %d %s,", count[state], state)
	}
	return text + fmt.Sprintf(" health %v", s.Health)
}
