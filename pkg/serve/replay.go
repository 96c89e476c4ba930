package serve

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/scenario"
	"zeph/pkg/status"
)

const (
	firstStep = 3 * time.Second // offset of a scenario's first step; gives its clients time to start
	maxSteps  = 500             // number of recent steps kept
	downOut   = "mon_osd_down_out_interval"
)

// taken records the steps taken in the web UI and their times, so that they can be replayed as a scenario.
type taken struct {
	mu    sync.Mutex
	steps []scenario.Step // At is relative to began
	began time.Time
	shape *scenario.Scenario // the cluster's layout before the first step that grew it; nil until then
}

// add records a step that was taken at the given time.
func (t *taken) add(step scenario.Step, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.steps) == 0 {
		t.began = at
	}
	step.At = at.Sub(t.began).Truncate(time.Millisecond)
	t.steps = append(t.steps, step)
	if len(t.steps) > maxSteps {
		t.steps = t.steps[1:]
	}
}

// initialShape returns the cluster's layout as it was before any step added or changed OSDs or pools. Call it with keep
// set before executing such a step, so that the current layout is saved and returned by later calls.
func (t *taken) initialShape(ctx context.Context, cluster *client.Client, keep bool) (scenario.Scenario, error) {
	t.mu.Lock()
	shape := t.shape
	t.mu.Unlock()
	if shape != nil {
		return *shape, nil
	}
	shape, err := shapeOf(ctx, cluster)
	if err != nil {
		return scenario.Scenario{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if keep && t.shape == nil {
		t.shape = shape
	}
	return *shape, nil
}

// renumbered returns selectors with hosts and racks numbered from 0, as in a scenario, instead of from 1, as in a lab.
func renumbered(all scenario.Selectors) scenario.Selectors {
	all = slices.Clone(all)
	for i, t := range all {
		if t.Kind == scenario.Host || t.Kind == scenario.Rack {
			all[i].N = max(0, t.N-1)
		}
	}
	return all
}

// list returns the recorded steps, shifted so that the first one occurs at firstStep.
func (t *taken) list() []scenario.Step {
	t.mu.Lock()
	defer t.mu.Unlock()
	steps := make([]scenario.Step, len(t.steps))
	for i, s := range t.steps {
		s.At += firstStep - t.steps[0].At
		s.On, s.From = renumbered(s.On), renumbered(s.From)
		steps[i] = s
	}
	return steps
}

// done responds with a scenario file that replays the steps taken so far on a cluster with the same layout.
func (a *actions) done(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), askTimeout)
	defer cancel()
	steps := a.taken.list()
	if len(steps) == 0 {
		refuse(w, http.StatusNotFound, errors.New("no steps have been taken in the web UI yet: break something first"))
		return
	}
	cluster, err := a.with.connected(ctx)
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return
	}
	s, err := a.taken.initialShape(ctx, cluster, false)
	if err != nil {
		refuse(w, codeOf(err), err)
		return
	}
	s.Steps, s.Pools = steps, slices.Clone(s.Pools) // clone the pools, because Fill modifies them
	if s.Fill(); s.Validate() != nil {              // scenarios reject some pools, such as those with more replicas than hosts
		s.Pools = nil
		s.Fill()
	}
	text, err := json.Marshal(map[string]string{"yaml": string(s.Format())})
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	answer(w, text)
}

// shapeOf returns a scenario that has no steps and matches the cluster's daemons, hosts, racks and pools.
func shapeOf(ctx context.Context, cluster *client.Client) (*scenario.Scenario, error) {
	var now *status.Status
	var tree *status.OSDTree
	var settings *status.Config
	if err := together(
		func() error { return query(ctx, cluster, "status", nil, &now) },
		func() error { return query(ctx, cluster, "osd tree", nil, &tree) },
		func() error { return query(ctx, cluster, "config ls", nil, &settings) },
	); err != nil {
		return nil, err
	}
	m, err := cluster.Map(ctx, client.MapOptions{AtLeast: now.Epoch})
	if err != nil {
		return nil, err
	}
	s := &scenario.Scenario{Name: "from-the-page", About: "steps recorded in a cluster's web UI", Mons: now.Mons.Total}
	for _, n := range tree.Nodes {
		switch n.Type {
		case "osd":
			s.OSDs++
		case "host":
			s.Hosts++
		case "rack":
			s.Racks++
		}
	}
	for p := range m.Pools() {
		s.Pools = append(s.Pools, scenario.Pool{Name: p.Name, PGs: int(p.PGNum), Size: int(p.Size), MinSize: int(p.MinSize), K: int(p.K)})
	}
	for _, set := range settings.Settings {
		if d, err := time.ParseDuration(set.Value); err == nil && set.Name == downOut {
			s.DownOut = d
		}
	}
	return s, nil
}
