package chaos

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/internal/test/chaostest"
	"zeph/pkg/client"
)

// stuckTarget is a target that hangs forever in one of its methods.
type stuckTarget struct {
	targets.Target
	at        string
	interrupt context.CancelFunc // if not nil, called when the target gets stuck
	left      error              // error that Down returns
}

func (s stuckTarget) reach(ctx context.Context, where string) error {
	if where != s.at {
		return nil
	}
	if s.interrupt != nil {
		s.interrupt()
	}
	<-ctx.Done()
	return ctx.Err()
}

func (s stuckTarget) Can(string) error                                   { return nil }
func (s stuckTarget) Up(ctx context.Context, _ *scenario.Scenario) error { return s.reach(ctx, "up") }
func (s stuckTarget) Logs(context.Context, string) error                 { return nil }
func (s stuckTarget) Down(context.Context) error                         { return s.left }
func (s stuckTarget) Connect(ctx context.Context, _ targets.ClientOptions) (*client.Client, error) {
	return nil, s.reach(ctx, "connect")
}

// runOn runs a scenario on a fake target, in virtual time.
func runOn(t *testing.T, target stuckTarget, directory string) (report *Report, err error) {
	t.Helper()
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolate the test from the user's lab registries
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Cleanup(func() { openTarget = targets.Open })
	openTarget = func(string, targets.Options) (targets.Target, error) { return target, nil }
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if target.interrupt != nil {
			target.interrupt = cancel
		}
		report, err = Run(ctx, Plan{Target: scenario.Lab, Name: "still.yaml", Text: []byte("steps: [{at: 1s, do: kill, osd: 1}]"), Folder: directory})
	})
	return report, err
}

// expectUnfinished fails the test unless the run failed and the step checker's reason contains text.
func expectUnfinished(t *testing.T, v *verdict.Verdict, text string) {
	t.Helper()
	if v.Result != verdict.Fail || !slices.ContainsFunc(v.Problems, func(p verdict.Problem) bool { return p.Judge == "steps" && strings.Contains(p.Text, text) }) {
		t.Errorf("%s: %+v: expected steps: … %s …", v.Result, v.Problems, text)
	}
}

// A chaos run on a hung cluster fails, but it still writes a report, and its recording can be verified again later.
func TestHangingClusterFails(t *testing.T) {
	for at, want := range map[string]string{"up": "while the cluster was being created", "connect": "while clients were connecting"} {
		directory := filepath.Join(t.TempDir(), "run")
		report, err := runOn(t, stuckTarget{at: at}, directory)
		if err != nil {
			t.Fatal(err)
		}
		expectUnfinished(t, report.Verdict, want)
		if report.Verdict.Late() {
			t.Error("the run counts as only late")
		}
		again, err := Verify(directory)
		if err != nil {
			t.Fatal(err)
		}
		expectUnfinished(t, again.Verdict, "not within")
	}
}

// An interrupted run returns an error that says whether the cluster was removed.
func TestInterrupted(t *testing.T) {
	for _, left := range []error{nil, errors.New("a process does not end")} {
		_, err := runOn(t, stuckTarget{at: "up", interrupt: func() {}, left: left}, filepath.Join(t.TempDir(), "run"))
		if !errors.Is(err, ErrInterrupted) || errors.Is(err, ErrClusterLeft) != (left != nil) {
			t.Errorf("left %v: %v", left, err)
		}
	}
}

// runScenario runs a scenario once, and checks its records.
func runScenario(t *testing.T, target, text string) {
	t.Helper()
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolate the test from the user's lab registries
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	dir := filepath.Join(t.TempDir(), "run")
	report, err := Run(t.Context(), Plan{Target: target, Name: t.Name(), Text: []byte(text), Seed: 1, Folder: dir, Progress: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s", report.Text())
	chaostest.Check(t, dir)
}
