package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// A replay has two sources. The faults come from the history of the cluster's list, so it does not matter who has
// injected or healed them, or how. The web UI records its other steps itself.

const (
	firstStep = 3 * time.Second // offset of a scenario's first step; gives its clients time to start
	maxSteps  = 250             // number of recent steps kept, apart from faults
)

// taken records the web UI's steps that are not faults. It keeps them beside the list of faults if there is one, so
// that they outlast this process.
type taken struct {
	dir fault.Dir // empty if the cluster has no list of faults

	mu     sync.Mutex
	memory recording // used only without dir
}

// recording is the content of steps.json.
type recording struct {
	Steps  []takenStep `json:"steps,omitempty"`
	Latest *shape      `json:"latest,omitempty"` // as the monitors last described it; nil if they never have
}

type takenStep struct {
	At     time.Time     `json:"at"`
	Step   scenario.Step `json:"step"`
	Before *shape        `json:"before,omitempty"` // set if the step adds or changes OSDs or pools
}

func (t *taken) read() (r recording, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dir == "" {
		return t.memory, nil
	}
	err = t.dir.ReadSteps(&r)
	return r, err
}

func (t *taken) edit(change func(*recording)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dir == "" {
		change(&t.memory)
		return nil
	}
	var r recording
	return t.dir.EditSteps(&r, func() { change(&r) })
}

func (t *taken) add(step takenStep) error {
	return t.edit(func(r *recording) { r.Steps = append(r.Steps[max(0, len(r.Steps)+1-maxSteps):], step) })
}

func (t *taken) hasShape() bool {
	r, _ := t.read()
	return r.Latest != nil
}

// noteShape reads the layout if that is possible, and stores it for an export at a time when the monitors have no
// quorum.
func (a *actions) noteShape(ctx context.Context, cluster *client.Client) *shape {
	ctx, cancel := context.WithTimeout(ctx, monTimeout)
	defer cancel()
	now, err := shapeOf(ctx, cluster)
	if err == nil {
		_ = a.taken.edit(func(r *recording) { r.Latest = now }) // the previous layout stays
	}
	return now
}

// replay returns what has happened so far, and the layout that was stored last.
func (a *actions) replay(ctx context.Context) (*replay, *shape, error) {
	recorded, err := a.taken.read()
	if err != nil || a.taken.dir == "" {
		return newReplay(nil, nil, recorded.Steps), recorded.Latest, err
	}
	if l := a.with.cfg.Lab; l != nil {
		_ = l.SettleFaults(ctx) // otherwise a fault whose effect has just ended lasts longer in the replay
	}
	active, ended, err := a.taken.dir.History()
	return newReplay(active, ended, recorded.Steps), recorded.Latest, err
}

// done responds with a scenario file that replays the steps taken so far on a cluster with the same layout.
func (a *actions) done(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), askTimeout)
	defer cancel()
	past, latest, err := a.replay(ctx)
	switch {
	case err != nil:
		refuse(w, http.StatusInternalServerError, err)
		return
	case len(past.steps)+len(past.leftOut) == 0:
		refuse(w, http.StatusNotFound, errors.New("no steps have been taken yet: break something first"))
		return
	}
	if latest == nil || !a.with.hasFailed() {
		if cluster, err := a.with.connected(ctx); err == nil {
			latest = cmp.Or(a.noteShape(ctx, cluster), latest)
		}
	}
	if latest == nil {
		refuse(w, http.StatusServiceUnavailable, errors.New("a scenario needs the cluster's layout and settings, but the "+
			"monitors have not sent them: try again when they have a quorum"))
		return
	}
	file, err := past.export(latest)
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	text, _ := json.Marshal(map[string]string{"yaml": string(file)}) // cannot fail
	answer(w, text)
}
