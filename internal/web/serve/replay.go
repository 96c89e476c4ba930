package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

const (
	firstStep = 3 * time.Second // offset of a scenario's first step; gives its clients time to start
	maxSteps  = 500             // number of recent steps kept
)

// taken records the steps taken in the web UI and their times, so that they can be replayed as a scenario.
type taken struct {
	mu    sync.Mutex
	steps []scenario.Step // At is relative to began
	began time.Time

	initial *shape // before the first step that added or changed OSDs or pools; nil if there has been no such step
	latest  *shape // as the monitors last described it; nil if they never have
}

// add records a step that was taken at the given time.
func (t *taken) add(step scenario.Step, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.steps) == 0 {
		t.began = at
	}
	step.At = at.Sub(t.began).Truncate(time.Millisecond)
	if step.Do == "heal" {
		t.dropExpiry(&step)
	}
	t.steps = append(t.steps, step)
	if len(t.steps) > maxSteps {
		t.steps = t.steps[1:]
	}
}

// dropExpiry removes the duration from the faults that a step heals early, so that a replay does not wait for it.
func (t *taken) dropExpiry(heal *scenario.Step) {
	on := heal.Selectors()
	for i := range t.steps {
		s := &t.steps[i]
		isActive := expires(s) && s.At+s.For > heal.At
		if isActive && (len(on) == 0 || slices.Equal(on, s.Selectors())) {
			s.For = 0
		}
	}
}

// shapes returns the layout on which a replay starts, and the latest one. Both are nil if none is known.
func (t *taken) shapes() (first, latest *shape) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return cmp.Or(t.initial, t.latest), t.latest
}

// readShape asks the monitors for the latest layout.
func (t *taken) readShape(ctx context.Context, cluster *client.Client) error {
	now, err := shapeOf(ctx, cluster)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.latest = now
	return nil
}

// keepShape fixes the layout on which a replay starts. Call it before each step that changes the layout.
func (t *taken) keepShape(ctx context.Context, cluster *client.Client) error {
	if err := t.readShape(ctx, cluster); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.initial = cmp.Or(t.initial, t.latest)
	return nil
}

// noteShape reads the layout if that is possible, for an export at a time when the monitors have no quorum.
func (a *actions) noteShape(ctx context.Context, cluster *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, monTimeout)
	defer cancel()
	_ = a.taken.readShape(ctx, cluster) // the previous layout stays
}

// list returns the recorded steps, shifted so that the first one occurs at firstStep.
func (t *taken) list() []scenario.Step {
	t.mu.Lock()
	defer t.mu.Unlock()
	steps := make([]scenario.Step, len(t.steps))
	for i, s := range t.steps {
		s.At += firstStep - t.steps[0].At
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
	if known, _ := a.taken.shapes(); known == nil || a.with.leader() != "" {
		if cluster, err := a.with.connected(ctx); err == nil {
			a.noteShape(ctx, cluster)
		}
	}
	first, latest := a.taken.shapes()
	if first == nil {
		refuse(w, http.StatusServiceUnavailable, errors.New("a scenario needs the cluster's layout and settings, but the "+
			"monitors have not sent them: try again when they have a quorum"))
		return
	}
	file, err := first.export(steps, latest.m)
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	text, _ := json.Marshal(map[string]string{"yaml": string(file)}) // cannot fail
	answer(w, text)
}
