package sim

import (
	"time"

	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// frameEvery is the interval between the frames of a recording. It must divide one second evenly.
const frameEvery = 200 * time.Millisecond

// Record makes Finish call add with each frame of the fault phase, for playback in the web UI. Frames after the first
// contain only changes.
func (r *Running) Record(add func(*view.Frame)) { r.record = add }

// runFaults runs the simulation until the end of the fault phase.
func (r *Running) runFaults() {
	c := r.c
	var t thinner
	if r.record != nil {
		t.viewer = newViewer(r)
	}
	for at := c.began; ; at += frameEvery {
		c.w.Run(at)
		if r.record != nil {
			r.record(t.next())
		}
		if r.isFaultPhaseOver() {
			return
		}
	}
}

// thinner produces delta frames, which omit most of what the previous frame already contained.
type thinner struct {
	*viewer
	line   uint64            // number of the last log line
	epoch  osdmap.Epoch      // map epoch of the last frame
	states map[string]string // each PG's state in the last frame
}

// next returns a frame for the current moment. It includes every PG after a map change and at each whole second, and
// otherwise only the PGs whose state has changed.
func (t *thinner) next() *view.Frame {
	f := t.Frame(t.line+1, "")
	if n := len(f.Log); n > 0 {
		t.line = f.Log[n-1].Seq
	}
	if f.Status == nil {
		return f
	}
	sameMap := f.Status.Epoch == t.epoch
	t.epoch = f.Status.Epoch
	if sameMap {
		f.Tree, f.Home = nil, nil
	}
	if whole := !sameMap || f.TimeMS%1000 == 0; !whole {
		changed := []status.PG{}
		for i := range f.PGs.PGs {
			if p := &f.PGs.PGs[i]; p.State != t.states[p.PG] {
				changed = append(changed, *p)
				t.states[p.PG] = p.State
			}
		}
		f.Use, f.PGs, f.Partial = nil, &status.PGList{PGs: changed, Known: f.PGs.Known}, true
		return f
	}
	t.states = make(map[string]string, len(f.PGs.PGs))
	for i := range f.PGs.PGs {
		t.states[f.PGs.PGs[i].PG] = f.PGs.PGs[i].State
	}
	return f
}
