package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
)

// recordingTarget is a target that records when faults are injected, and returns a Notice for each.
type recordingTarget struct {
	fakeDaemons
	now  func() time.Duration
	done *[]time.Duration
}

func (s recordingTarget) Can(string) error { return nil }

func (s recordingTarget) Inject(context.Context, fault.Fault) error {
	*s.done = append(*s.done, s.now())
	return targets.Notice("it was done otherwise")
}

func (s recordingTarget) Undo(context.Context, fault.Fault) error { return nil }

// flapping is a fake Observer that reports osd.0 going down and coming up periodically.
type flapping struct {
	Observer
	now   func() time.Duration
	every time.Duration
}

func (f flapping) LastSample() record.Sample {
	return record.Sample{Up: []int{1, 2, 0}[:3-f.now()/f.every%2]}
}

// inVirtualTime calls strike in virtual time, passing it a randomFaults (the random fault tracker) for three healthy
// OSDs. It returns the times at which faults were injected, and the randomFaults.
func inVirtualTime(t *testing.T, strike func(context.Context, *randomFaults)) (done []time.Duration, rf *randomFaults) {
	t.Helper()
	file, err := record.CreateLines(filepath.Join(t.TempDir(), record.FaultsFile))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	bubble.Test(t, func(t *testing.T) {
		clients := workload.New(nil, &scenario.Scenario{}, 1, nil)
		rf = &randomFaults{cluster: New(Config{
			Target:  recordingTarget{fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1", "osd.2"}}, clients.Now, &done},
			Clients: clients, Watch: flapping{now: clients.Now, every: time.Hour}, Journal: NewJournal(file, clients.Now, t.Logf),
		}).cluster}
		strike(t.Context(), rf)
		rf.background.Wait()
	})
	return done, rf
}

// injectDouble kills a second OSD shortly after the first. A Notice returned by the target is logged, and does not fail
// the run.
func TestStrikeDouble(t *testing.T) {
	done, rf := inVirtualTime(t, func(ctx context.Context, rf *randomFaults) { rf.injectDouble(ctx, rand.New(rand.NewPCG(1, 2))) })
	if len(done) != 2 || done[0] != 0 || done[1] == 0 || done[1] > time.Second {
		t.Errorf("struck at %v", done)
	}
	isNotice := func(m record.Mark) bool { return m.Text == "it was done otherwise" }
	if len(rf.journal.failures) > 0 || !slices.ContainsFunc(rf.journal.marks, isNotice) {
		t.Errorf("%q is wrong; %+v", rf.journal.failures, rf.journal.marks)
	}
}

// While an OSD's link flaps, its up/down transitions in the osdmap are counted. Too many transitions fail the run.
func TestFlappingLink(t *testing.T) {
	for every, wrong := range map[time.Duration]bool{time.Hour: false, 100 * time.Millisecond: true} {
		cuts, rf := inVirtualTime(t, func(ctx context.Context, rf *randomFaults) {
			rf.watch = flapping{now: rf.clients.Now, every: every}
			rf.injectFlappingLink(ctx, rand.New(rand.NewPCG(1, 2)), fault.Fault{Verb: "cut"}, "osd.0")
		})
		last := rf.journal.marks[len(rf.journal.marks)-1].Text
		if len(cuts) < 2 || (len(rf.journal.failures) > 0) != wrong || !wrong && !strings.Contains(last, fmt.Sprint("cut ", len(cuts), " times")) {
			t.Errorf("maps change every %v: %d cuts; %q is wrong; %s", every, len(cuts), rf.journal.failures, last)
		}
	}
}

// TestPlanAcceptsLabels checks that a fault kind's short name ("wall") and its label ("clock-jump") produce the same
// plan, and that the plan uses the short name, which run needs.
func TestPlanAcceptsLabels(t *testing.T) {
	t.Parallel()
	plan := func(kind string) []occurrence {
		return planFaults(&scenario.Scenario{Seconds: 10, Faults: []scenario.Fault{{Kind: kind, Every: time.Second}}}, 1)
	}
	short, long := plan("wall"), plan("clock-jump")
	same := func(a, b occurrence) bool { return a.kind == "wall" && b.kind == "wall" && a.at == b.at }
	if len(short) == 0 || !slices.EqualFunc(short, long, same) {
		t.Errorf("wall gives %v, clock-jump gives %v", short, long)
	}
}
