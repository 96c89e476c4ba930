package sim

import (
	"testing"

	"zeph/internal/view"
)

// TestRecord checks that recording a run does not change its trace, and that the frames suffice to render every moment.
func TestRecord(t *testing.T) {
	t.Parallel()
	o := Options{Seed: 1, Scenario: shippedScenario(t, "kill-two-of-three")}
	r := NewRunning(o)
	var frames []*view.Frame
	r.Record(func(f *view.Frame) { frames = append(frames, f) })
	if recorded, plain := r.Finish(), Run(o); recorded.TraceHash != plain.TraceHash {
		t.Errorf("the recorded run has the trace %s, the plain one %s", recorded.TraceHash, plain.TraceHash)
	}
	if len(frames) != 151 {
		t.Fatalf("%d frames of 30 s", len(frames))
	}
	first := frames[0]
	if first.Partial || first.Tree == nil || first.Home == nil || len(first.PGs.PGs) != 8 {
		t.Errorf("the first frame is not whole: %+v", first)
	}
	states := make(map[string]string) // state of each PG, accumulated as the web UI does
	line := uint64(0)
	dead := false
	for _, f := range frames {
		for _, l := range f.Log {
			if line++; l.Seq != line {
				t.Errorf("%d ms: line %d instead of %d", f.TimeMS, l.Seq, line)
			}
		}
		dead = dead || f.Verdict.Headline == "osd.1 and osd.2 are dead"
		for _, p := range f.PGs.PGs {
			states[p.PG] = p.State
		}
		counts := make(map[string]int)
		for _, state := range states {
			counts[state]++
		}
		for _, s := range f.Status.PGs.States {
			if counts[s.State] != s.Count {
				t.Fatalf("%d ms: %d PGs are %s, by the frames so far %d", f.TimeMS, s.Count, s.State, counts[s.State])
			}
		}
	}
	if !dead {
		t.Error("no headline names the OSDs that are dead")
	}
}
