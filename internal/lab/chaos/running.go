package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/faults"
	"zeph/internal/lab/chaos/live"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// RunningTarget is the target for a lab or Compose project that is already running and holds the user's data. A run
// on it needs Plan.Confirm, leaves the cluster as it found it, and also verifies the user's objects.
const RunningTarget = live.Name

// CleanRunning undoes the changes that killed runs have left in running clusters, and returns the runs' directories.
func CleanRunning(ctx context.Context) ([]string, error) { return live.Clean(ctx) }

// HasChangesToUndo reports whether a run of this user, which may be in progress, has left changes in a running cluster.
func HasChangesToUndo() bool { return live.HasJournal() }

// CheckRunning returns, for each scenario, why the user's running cluster would reject it, or nil. It does not repeat
// what Unsupported finds, and it ignores the cluster's health and free space. It may edit the scenarios.
func CheckRunning(ctx context.Context, o client.OpenOptions, all []*scenario.Scenario) ([]error, error) {
	return live.Survey(ctx, o, all, func(t targets.Target, s *scenario.Scenario) error {
		_, err := faults.CheckSupport(RunningTarget, t, s)
		return err
	})
}

// onRunningCluster performs the run on the user's cluster. Nothing changes until all checks have passed and the user
// has confirmed.
func (r *run) onRunningCluster(ctx context.Context) (err error) {
	p, s := r.plan, r.scenario
	switch parts := live.Unsupported(s); {
	case len(parts) > 0:
		return fmt.Errorf("scenario %s: target %s does not support: %s", s.Name, RunningTarget, strings.Join(parts, ", "))
	case p.Keep:
		return errors.New("target running cannot keep the workload's data, because it always removes its pools")
	case p.Confirm == nil:
		return errors.New("target running disturbs a cluster that is in use: set Plan.Confirm")
	}
	r.shared, err = live.Open(ctx, s, live.Options{Client: p.Client, Folder: p.Folder, Progress: p.Progress})
	if err != nil {
		return err
	}
	defer r.shared.Close()
	r.target, r.facts.Cluster = r.shared, r.shared.Record()
	skipped, err := faults.CheckSupport(RunningTarget, r.target, s)
	if err != nil {
		return err
	}
	r.facts.LeftOut = append(live.LeftOut(s), skipped...)
	if err := r.confirm(ctx); err != nil {
		return err
	}
	if err := createDir(p); err != nil {
		return err
	}
	stopReports, err := r.shared.ReportAlive(ctx)
	if err != nil {
		return r.asInterrupted(ctx, err)
	}
	defer stopReports()
	err = r.record(ctx)
	failure := r.leaveShared()
	if failure == nil {
		return err
	}
	r.facts.Failures = append(r.facts.Failures, fmt.Sprintf("%v; to try again: zeph chaos clean", failure))
	r.facts.FailureKinds = append(r.facts.FailureKinds, record.FailureKind{Cause: cause.Of(failure)})
	if err != nil {
		return fmt.Errorf("%w, and %w", err, failure)
	}
	return nil
}

// changesLeft is ErrClusterLeft for a cluster that is not meant to be removed.
type changesLeft struct{ cause error }

func (e changesLeft) Error() string      { return "some changes could not be undone: " + e.cause.Error() }
func (changesLeft) Is(target error) bool { return target == ErrClusterLeft }

// confirm says which cluster the run will disturb, and asks for permission.
func (r *run) confirm(ctx context.Context) error {
	r.plan.Progress("%s will disturb %v", r.scenario.Name, r.facts.Cluster)
	if r.scenario.About != "" {
		r.plan.Progress("  %s", r.scenario.About)
	}
	length := "about"
	if r.scenario.Seconds == 0 {
		length = "at most"
	}
	r.plan.Progress("  other clients may have to wait until the faults are undone, after %s %d s",
		length, r.scenario.PlannedSeconds())
	for _, warning := range r.shared.Warnings() {
		r.plan.Progress("  %s", warning)
	}
	return r.plan.Confirm(ctx)
}

// checkUserObjects compares the user's objects with their state before the faults.
func (r *run) checkUserObjects(ctx context.Context) error {
	if r.shared == nil {
		return nil
	}
	r.announce("read your objects again")
	objects, err := r.shared.CheckObjects(ctx)
	if err == nil {
		r.facts.Cluster.Objects = objects
	}
	return err
}

// checkUserCluster fails the run unless the user's cluster is whole again.
func (r *run) checkUserCluster(ctx context.Context) error {
	if r.shared == nil {
		return nil
	}
	r.facts.Cluster.Untouched = r.shared.Untouched()
	if err := r.shared.CheckRestored(ctx); err != nil && ctx.Err() == nil {
		oneLine := cause.Errorf(cause.Of(err), "%s", strings.ReplaceAll(err.Error(), "\n", ", "))
		r.journal.FailIn(record.AfterRun, "after the run: %v; see zeph health detail", oneLine)
	}
	return nil
}

// leaveShared undoes the run's changes to the user's cluster, even if the run's context is done, and saves the logs.
func (r *run) leaveShared() error {
	ctx, cancel := context.WithTimeout(context.Background(), live.DownTimeout)
	defer cancel()
	err := r.shared.Down(ctx)
	if logs := r.path(record.LogsFolder); os.MkdirAll(logs, 0o755) == nil {
		_ = r.shared.Logs(ctx, logs) // best effort: the engine may keep no logs
	}
	if err != nil {
		return changesLeft{err}
	}
	return nil
}
