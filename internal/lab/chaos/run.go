package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/faults"
	"zeph/internal/lab/chaos/live"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/policy"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// Plan describes a run.
type Plan struct {
	Target      string // kind of target: "lab", "compose", "netns" or RunningTarget
	Name        string // the scenario file's name, for errors
	Text        []byte // the scenario file's content
	Seed        uint64
	Folder      string                           // the run's directory, which must not exist yet
	Version     string                           // version of this binary, for the report
	Source      string                           // the revision that this binary was built from, for the report
	Keep        bool                             // keep the cluster's data in the directory
	LargeValues bool                             // clients also write 1 MiB values
	Progress    func(format string, args ...any) // prints progress messages; may be nil

	// Client selects the cluster for RunningTarget. Only ClusterFile, Keyring and Name are used.
	Client client.OpenOptions
	// Confirm is called after Progress has said which running cluster will be disturbed. An error cancels the run.
	Confirm func(context.Context) error

	// Policy, if set, manages the cluster while Measure measures it. Only zeph itself can provide one.
	Policy policy.Policy
}

// ErrInterrupted means that the run was stopped before there was a verdict. All faults were undone, unless the error
// also matches ErrClusterLeft.
var ErrInterrupted = errors.New("interrupted")

// ErrClusterLeft means that the cluster could not be removed completely. Call Clean to remove the rest. On
// RunningTarget, it means that some changes could not be undone, and CleanRunning tries again.
var ErrClusterLeft = errors.New("part of the cluster could not be removed")

// openTarget opens the target of a run. Tests replace it.
var openTarget = targets.Open

// extraTime is how long a run may exceed the sum of the durations in its scenario.
const extraTime = 5 * time.Minute

// Run runs a scenario and checks the result. At the end, it removes the cluster or, on RunningTarget, undoes its
// changes. If this process is killed first, a later call to Clean or CleanRunning does so.
func Run(ctx context.Context, p Plan) (*Report, error) {
	s, err := ParseFor(p.Target, p.Name, p.Text)
	if err != nil {
		return nil, err
	}
	if s.Swarm {
		return nil, fmt.Errorf("scenario %s: swarm works only in the simulator", s.Name)
	}
	if len(s.Steps) > 0 && len(s.Faults) == 0 && !scenario.SetsSeconds(p.Text) {
		s.Seconds = 0 // the fault phase ends soon after the last step; see awaitLastStep
	}
	if p.Folder, err = filepath.Abs(p.Folder); err != nil {
		return nil, err
	}
	if p.Progress == nil {
		p.Progress = func(string, ...any) {}
	}
	r := &run{plan: p, scenario: s}
	r.facts = record.Facts{
		Scenario: s.Name, Target: p.Target, Seed: p.Seed, Version: p.Version, Source: p.Source,
		Failures: []string{}, Inconsistent: []string{},
	}
	if p.Target == RunningTarget {
		err = r.onRunningCluster(ctx)
	} else {
		err = r.onNewCluster(ctx)
	}
	if err != nil {
		return nil, err
	}
	return r.report()
}

// onNewCluster performs the run on a cluster that it creates and removes.
func (r *run) onNewCluster(ctx context.Context) (err error) {
	p, s := r.plan, r.scenario
	if r.target, err = openTarget(p.Target, targets.Options{Folder: p.Folder, Progress: p.Progress}); err != nil {
		return err
	}
	if r.facts.LeftOut, err = faults.CheckSupport(p.Target, r.target, s); err != nil {
		return err
	}
	entry, err := register(p)
	if err != nil {
		return err
	}
	defer entry.close()
	p.Progress("%s: %s, %s, target %s, seed %d", s.Name, units.CountText(s.Mons, "monitor"),
		units.CountText(s.OSDs, "OSD"), p.Target, p.Seed)
	err = r.record(ctx)
	if failure := r.takeDown(); failure != nil {
		entry.keep = true // keep the registry entry, so that zeph chaos clean can find this run
		p.Progress("%v; to remove it later: zeph chaos clean", failure)
		if err != nil {
			err = fmt.Errorf("%w, and %w", err, ErrClusterLeft)
		}
	}
	return err
}

// record executes the run within its time limit, and writes its files. If it returns nil, the run can be checked.
func (r *run) record(ctx context.Context) error {
	r.facts.Began = time.Now()
	bound := time.Duration(r.scenario.PlannedSeconds()+r.scenario.Heal)*time.Second + extraTime
	ctx, cancel := cause.WithLimit(ctx, bound)
	defer cancel()
	err := r.createFiles()
	if err == nil {
		err = r.execute(ctx)
	}
	if err != nil && !errors.Is(err, ErrInterrupted) && (r.created || ctx.Err() != nil) {
		r.endEarly(ctx, err)
		err = nil
	}
	return errors.Join(err, r.closeFiles())
}

// Parse parses a scenario. An unnamed scenario takes the name of its file.
func Parse(file string, text []byte) (*scenario.Scenario, error) {
	return ParseFor(scenario.Lab, file, text)
}

// ParseFor is like Parse. On RunningTarget, steps may also name daemons that the scenario's cluster does not have.
func ParseFor(target, file string, text []byte) (*scenario.Scenario, error) {
	parse := scenario.Parse
	if target == RunningTarget {
		parse = scenario.ParseForAnyCluster
	}
	s, err := parse(file, text)
	if err == nil && s.Name == "" {
		s.Name = strings.ReplaceAll(strings.TrimSuffix(filepath.Base(file), ".yaml"), " ", "-")
	}
	return s, err
}

// run is a run in progress.
type run struct {
	plan       Plan
	scenario   *scenario.Scenario
	target     targets.Target
	shared     *live.Cluster // the same as target if that is the user's cluster, and otherwise nil
	facts      record.Facts
	files      []*record.Lines
	watch      *watch.Watcher
	clients    *workload.Workload
	faultPhase *faults.Phase
	journal    *faults.Journal
	operator   *client.Client
	created    bool   // set once the cluster exists; later errors produce a failing verdict instead of an error from Run
	phase      string // current phase, reported if the run stops early
}

func (r *run) path(name string) string { return filepath.Join(r.plan.Folder, name) }

// createFiles creates the files for the history, samples and faults. They exist even if nothing is ever written to
// them.
func (r *run) createFiles() error {
	for _, name := range []string{record.HistoryFile, record.SamplesFile, record.FaultsFile} {
		l, err := record.CreateLines(r.path(name))
		if err != nil {
			return err
		}
		r.files = append(r.files, l)
	}
	return nil
}

// endEarly records why a run could not finish, and fills in the missing timestamps, so that the run can still be
// checked and a hung cluster is reported as a failure.
func (r *run) endEarly(ctx context.Context, err error) {
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	r.facts.Unfinished = fmt.Sprintf("while %s: %v", r.phase, err)
	r.facts.UnfinishedCause = cause.Of(err)
	r.plan.Progress("the run ends here: %s", r.facts.Unfinished)
	now := time.Duration(0)
	if r.clients != nil {
		now = r.clients.Now()
	}
	for _, at := range []*time.Duration{&r.facts.FaultsEnd, &r.facts.Undone, &r.facts.WorkloadEnd} {
		if *at == 0 {
			*at = now
		}
	}
}

// execute performs the run, from creating the cluster to comparing all replicas.
func (r *run) execute(ctx context.Context) error {
	r.phase = "the cluster was being created"
	if err := r.target.Up(ctx, r.scenario); err != nil {
		return r.asInterrupted(ctx, err)
	}
	r.created, r.phase = true, "clients were connecting"
	if r.shared != nil {
		r.facts.Cluster = r.shared.Record()
		r.facts.Cluster.Bind(r.scenario)
	}
	if t, ok := r.target.(targets.Containers); ok {
		var err error
		if r.facts.Image, err = t.Image(ctx); err != nil {
			return r.asInterrupted(ctx, err)
		}
		if warning := r.facts.ImageWarning(); warning != "" {
			r.plan.Progress("%s", warning)
		}
	}
	if err := r.connectOperator(ctx); err != nil {
		return r.asInterrupted(ctx, err)
	}
	defer r.operator.Close()
	defer func() { r.facts.Network = r.networkMechanisms() }()
	watching, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	defer r.clients.Close()
	m, err := r.operator.Map(ctx, client.MapOptions{})
	if err == nil {
		err = r.clients.Start(ctx, m)
	}
	if err != nil {
		return r.asInterrupted(ctx, err)
	}
	if r.plan.Target == scenario.Netns || r.plan.Target == scenario.Compose { // elsewhere, clients share no namespaces
		r.facts.Beside = r.clients.ClientsBeside()
	}
	wg.Go(func() { r.watch.Run(watching) })
	wg.Go(func() {
		var err error
		if r.facts.Stalls, err = findStalls(watching, r.path("probe"), r.clients.Now); err != nil {
			r.journal.Fail("watch the machine for stalls: %v", err)
		}
	})
	for _, part := range []struct {
		phase string
		do    func(context.Context) error
	}{
		{"steps and faults were being applied", r.strike},
		{"faults were being undone and the cluster was healing", r.heal},
		{"objects were being read back", r.readBack},
		{"replicas were being compared", r.deepScrub},
		{"your objects were being compared", r.checkUserObjects},
		{"your cluster was being checked", r.checkUserCluster},
	} {
		r.phase = part.phase
		err := part.do(ctx)
		if err == nil {
			err = context.Cause(ctx)
		}
		if err != nil {
			return r.asInterrupted(ctx, err)
		}
	}
	r.facts.Moved, r.facts.LeastMoved = r.watch.Moved(r.clients.PoolOf, r.clients.Ops(), r.journal.Marks())
	return r.saveMap(ctx)
}

// asInterrupted returns ErrInterrupted if ctx was canceled, and err otherwise.
func (r *run) asInterrupted(ctx context.Context, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ErrInterrupted
	}
	return err
}

// connectOperator connects the client that watches the cluster and sends commands, and creates the run's components.
func (r *run) connectOperator(ctx context.Context) (err error) {
	if r.operator, err = r.target.Connect(ctx, targets.ClientOptions{Name: "operator"}); err != nil {
		return err
	}
	history, samples, marks := r.files[0], r.files[1], r.files[2]
	r.clients = workload.New(r.target, r.scenario, r.plan.Seed, history)
	r.clients.LargeValues = r.plan.LargeValues
	r.watch = watch.New(r.target, r.operator, r.scenario, r.clients.Now, samples)
	r.journal = faults.NewJournal(marks, r.clients.Now, r.plan.Progress)
	r.faultPhase = faults.New(faults.Config{
		Scenario: r.scenario, Seed: r.plan.Seed, Target: r.target, Operator: r.operator, Clients: r.clients, Watch: r.watch, Journal: r.journal,
	})
	return nil
}

// strike executes the scenario's steps and injects random faults, until the scenario's duration has elapsed and all
// steps have been executed.
func (r *run) strike(ctx context.Context) error {
	stop := r.faultPhase.Run(ctx)
	defer stop()
	hasEnded := r.shared != nil && len(r.journal.Failures()) > 0 // see Phase.Run
	if r.scenario.Seconds == 0 && !hasEnded && ctx.Err() == nil {
		end := r.awaitLastStep(ctx, r.scenario, r.clients.Now)
		r.announce("all steps are taken; the fault phase ends at %.0f s", max(end, r.clients.Now()).Seconds())
		_ = lab.Sleep(ctx, end-r.clients.Now())
	}
	r.facts.FaultsEnd, r.facts.SampleGap = r.clients.Now(), r.watch.LongestGap()
	return nil
}

// awaitLastStep waits for the until conditions of a scenario without a fixed length, whose steps have all been taken.
// It returns when the fault phase ends; see scenario.Scenario.PlannedSeconds.
func (r *run) awaitLastStep(ctx context.Context, s *scenario.Scenario, now func() time.Duration) (end time.Duration) {
	const afterSteps = 10 * time.Second
	planned := time.Duration(s.PlannedSeconds()) * time.Second
	for _, mark := range r.journal.Marks() {
		if mark.Step == 0 {
			continue
		}
		step := &s.Steps[mark.Step-1]
		if step.Until != nil {
			limited, cancel := context.WithTimeout(ctx, planned-now())
			_ = r.watch.AwaitCondition(limited, step.Until) // the step may outlast the run
			cancel()
			mark.At = now()
		}
		end = max(end, mark.At+step.For+afterSteps, s.Workload.Warmup+afterSteps)
	}
	return end
}

// announce prints what the run does next, with the time. Unlike a message of the journal, it is not recorded.
func (r *run) announce(format string, args ...any) {
	r.plan.Progress("%6.1f s  %s", r.clients.Now().Seconds(), fmt.Sprintf(format, args...))
}

// heal undoes everything and waits until the cluster is healthy.
func (r *run) heal(ctx context.Context) error {
	mending, cancel := context.WithTimeout(ctx, r.healLimit())
	defer cancel()
	r.faultPhase.UndoAll(mending)
	r.facts.Undone = r.clients.Now()
	if ok := r.awaitHealthy(ctx, r.healLimit()); !ok || r.scenario.End != scenario.Lost {
		return nil
	}
	return r.loseOSD(ctx)
}

func (r *run) healLimit() time.Duration { return time.Duration(r.scenario.Heal) * time.Second }

// awaitHealthy waits until every PG is active+clean and all OSDs are up.
func (r *run) awaitHealthy(ctx context.Context, limit time.Duration) bool {
	ctx, cancel := cause.WithLimit(ctx, limit)
	defer cancel()
	for {
		s, err := r.watch.NextSample(ctx)
		if err != nil {
			r.journal.Fail("wait for a healthy cluster after all faults were undone: %v: %s", err, s.Summary())
			r.facts.Clean = 0
			return false
		}
		if r.faultPhase.IsHealthy(&s) {
			r.facts.Clean = s.At
			if r.facts.Clean < r.facts.Undone {
				r.facts.Clean = r.clients.Now()
			}
			r.journal.Log("every PG is active+clean")
			return true
		}
	}
}

// loseOSD kills an OSD permanently, and checks that the cluster becomes healthy without it.
func (r *run) loseOSD(ctx context.Context) error {
	if !r.faultPhase.LoseOSD(ctx) {
		return nil
	}
	healed := r.facts.Clean
	if err := lab.Sleep(ctx, time.Second); err != nil {
		return err
	}
	if r.awaitHealthy(ctx, r.healLimit()) {
		r.facts.Clean = healed
		r.faultPhase.PurgeLost(ctx)
	}
	return nil
}

// readBack stops the clients and reads every object once more.
func (r *run) readBack(ctx context.Context) error {
	r.announce("read back every object that the run has written")
	r.clients.Stop()
	if ctx.Err() == nil {
		r.clients.ReadBack(ctx)
	}
	r.facts.WorkloadEnd = r.clients.Now()
	return nil
}

// saveMap writes the newest osdmap to the run's directory, as JSON.
func (r *run) saveMap(ctx context.Context) error {
	answer, err := r.operator.MonCommand(ctx, "osd dump", nil)
	if err != nil {
		return err
	}
	return os.WriteFile(r.path(record.MapFile), append(answer.JSON, '\n'), 0o644)
}

// downTimeout bounds cluster teardown, whatever state the cluster is in.
const downTimeout = time.Minute

// EndTime is how long an interrupted run may take to stop. It allows for an action in progress, such as starting a
// daemon, to complete before the cluster is torn down.
const EndTime = downTimeout + deployment.ReadyTimeout

// takeDown saves the logs and removes the cluster, even if the run's context is done.
func (r *run) takeDown() error {
	ctx, cancel := context.WithTimeout(context.Background(), downTimeout)
	defer cancel()
	if e := os.MkdirAll(r.path(record.LogsFolder), 0o755); e == nil {
		// ignore the error: there are no logs if Target.Up failed early
		_ = r.target.Logs(ctx, r.path(record.LogsFolder))
	}
	if err := r.target.Down(ctx); err != nil {
		return fmt.Errorf("%s: remove the cluster: %w", r.plan.Folder, err)
	}
	if r.plan.Keep {
		return nil
	}
	return os.RemoveAll(r.path("cluster"))
}

// closeFiles closes the run's files and returns any write errors, because the checkers need a complete record.
func (r *run) closeFiles() error {
	var err error
	for _, l := range r.files {
		err = errors.Join(err, l.Close())
	}
	return err
}

// report runs the checkers on the files in the run's directory, just as Verify would.
func (r *run) report() (*Report, error) {
	if r.journal != nil {
		r.journal.AddFailuresTo(&r.facts)
	}
	return verdict.Conclude(r.plan.Folder, r.facts)
}
