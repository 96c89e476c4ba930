package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/disk/durable"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/faults"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/tracefile"
	"zeph/internal/sim/workload"
	"zeph/internal/text/units"
)

// Measurement is the result of Measure.
type Measurement struct {
	Measured *measure.Result
	Problems []string // failed steps, daemons that exited, and objects that disappeared
}

// withoutLoad returns the scenario for the parts of a run that know nothing of experiments.
func withoutLoad(s *scenario.Scenario) *scenario.Scenario {
	plain := *s
	plain.Hardware, plain.Data, plain.Workload = nil, nil, scenario.Workload{Writers: 1}
	plain.Workloads = nil
	return &plain
}

// CheckMeasurable returns an error if Measure would have to ignore any part of a scenario, other than its hardware.
func CheckMeasurable(s *scenario.Scenario) error {
	w := &s.Workload
	hasDefaultHeal := s.Heal == 0 || (!s.IsExperiment() && s.Heal == scenario.DefaultHeal)
	keys, skipped := withoutLoad(s).Unsupported(scenario.Lab)
	keys = append(keys, skipped...)
	for key, given := range map[string]bool{
		"faults": len(s.Faults) > 0, "end": s.End != "" && s.End != scenario.Healed,
		"heal": !hasDefaultHeal, "swarm": s.Swarm,
		"workload.append": w.Append > 0, "workload.cas": w.Swap > 0, "workload.remove": w.Remove > 0,
		"workload.tenants": w.Tenants > 0, "workload.watchers": w.Watchers > 0, "workload.listers": w.Listers > 0,
	} {
		if given {
			keys = append(keys, key)
		}
	}
	for _, claim := range s.Expect {
		if claim.Kind != scenario.Healthy {
			keys = append(keys, fmt.Sprintf("expect (%s)", claim.Kind))
		}
	}
	for i := range s.Steps {
		if step := &s.Steps[i]; step.Do == "rot" {
			keys = append(keys, "rot")
		} else if (step.Do == "kill" || step.Do == "start") && step.Selectors().Has(scenario.Clients) {
			keys = append(keys, step.Do+" on clients")
		}
	}
	slices.Sort(keys)
	if len(keys) > 0 {
		return fmt.Errorf("an experiment on a lab does not support: %s", strings.Join(slices.Compact(keys), ", "))
	}
	t, err := openTarget(scenario.Lab, targets.Options{})
	if err == nil {
		_, err = faults.CheckSupport(scenario.Lab, t, withoutLoad(s))
	}
	return err
}

// Measure runs an experiment on a lab, and measures it as the simulator would. s must be parsed from p.Text, with its
// files read. Unlike Run, Measure keeps no history, and waits for the cluster to heal only if s expects that.
// Like Run, it takes all steps, even if that takes longer than s.Seconds.
func Measure(ctx context.Context, p Plan, s *scenario.Scenario) (_ *Measurement, err error) {
	if err := CheckMeasurable(s); err != nil {
		return nil, err
	}
	l := &load{scenario: s, seed: p.Seed}
	if l.plan, err = workload.New(s, p.Seed, tracefile.Open); err != nil {
		return nil, err
	}
	if p.Folder, err = filepath.Abs(p.Folder); err != nil {
		return nil, err
	}
	p.Target = scenario.Lab
	if p.Progress == nil {
		p.Progress = func(string, ...any) {}
	}
	free, err := durable.FreeSpace(filepath.Dir(p.Folder))
	if err != nil {
		return nil, err
	}
	stored := l.storedBytes(free / 2)
	if stored > free/2 { // recovery needs the rest
		return nil, fmt.Errorf("the data with its replicas would fill more than half of the %s that is free in %s",
			units.SizeText(free), filepath.Dir(p.Folder))
	}
	r := &run{plan: p, scenario: withoutLoad(s)}
	if r.target, err = openTarget(p.Target, targets.Options{Folder: p.Folder, Progress: p.Progress, Stored: stored}); err != nil {
		return nil, err
	}
	entry, err := register(p)
	if err != nil {
		return nil, err
	}
	defer entry.close()
	var m *Measurement
	if err = r.createFiles(); err == nil {
		m, err = r.measure(ctx, l)
	}
	err = errors.Join(r.asInterrupted(ctx, err), r.closeFiles())
	if failure := r.takeDown(); failure != nil {
		entry.keep = true
		err = errors.Join(err, fmt.Errorf("%w: %w", ErrClusterLeft, failure))
	}
	return m, err
}

// measure creates the cluster, writes the data, and applies the load and the steps.
func (r *run) measure(ctx context.Context, l *load) (*Measurement, error) {
	r.plan.Progress("starting the lab")
	if err := r.target.Up(ctx, r.scenario); err != nil {
		return nil, err
	}
	defer l.close()
	if err := l.connect(ctx, r.target); err != nil {
		return nil, err
	}
	if err := l.preload(ctx, r.plan.Progress); err != nil {
		return nil, err
	}
	if err := r.connectOperator(ctx); err != nil { // this also starts the run's clock
		return nil, err
	}
	defer r.operator.Close()
	r.plan.Progress("measuring")
	m := &meter{now: r.clients.Now, recorder: measure.Recorder{Warmup: l.scenario.Workload.Warmup}}
	m.recorder.NameWorkloads(workload.Names(l.scenario))
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	running, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	var loadErr, policyErr error
	sent := make(chan struct{})
	minPause := time.Second // without steps nothing should happen, so leave the CPUs to the load
	if len(r.scenario.Steps) > 0 {
		minPause = 0
		wg.Go(func() { r.watch.Run(running) })
	}
	wg.Go(func() { m.follow(running, r.operator, minPause) })
	var seen incarnations
	wg.Go(func() { seen.follow(running, r.operator, m.now) })
	var elections *electionMeter
	if touchesMons(r.scenario) {
		elections = new(electionMeter)
		wg.Go(func() { elections.follow(running, r.operator, m.now) })
	}
	wg.Go(func() { loadErr = l.run(ctx, running, m, sent) })
	wg.Go(func() { policyErr = r.hostPolicy(running, abort) })
	stopFaults := r.faultPhase.Run(ctx)
	if l.scenario.Seconds == 0 {
		r.awaitEnd(ctx, l.scenario, sent, m)
	}
	m.stop()
	stop()
	stopFaults()
	wg.Wait()
	daemons, err := r.target.Daemons(ctx)
	r.checkHealing(ctx)
	if err = errors.Join(err, loadErr, policyErr, ctx.Err()); err != nil {
		return nil, err
	}
	problems, marks := r.journal.Failures(), r.journal.Marks()
	for _, d := range daemons {
		struck := func(mark record.Mark) bool { return mark.Fault != nil && mark.Fault.Daemon() == d.Name }
		if d.State == deployment.Gone && !slices.ContainsFunc(marks, struck) {
			problems = append(problems, d.Name+" has exited")
		}
	}
	if m.lost != nil {
		problems = append(problems, m.lost.Error())
	}
	for _, mark := range marks {
		if mark.Step > 0 {
			m.recorder.Mark(mark.At, mark.Text)
		}
	}
	result := m.recorder.Finish(m.end)
	result.Detection = seen.detection(marks, m.end)
	if elections != nil {
		result.Elections = elections.result(m.end)
	}
	result.Notes = l.plan.Notes
	if made := r.networkMechanisms().String(); made != "" {
		result.Notes = append(result.Notes, made)
	}
	for i, part := range l.plan.Parts() {
		measured := result.Load
		if result.Workloads != nil {
			measured = result.Workloads[i].Load
		}
		if part.IsTrace() && measured.Reads.Count+measured.Writes.Count == 0 {
			problems = append(problems,
				part.Label()+"the trace was not replayed: no request ended after the warm-up; lengthen the run")
		}
	}
	return &Measurement{result, problems}, nil
}

// checkHealing undoes all faults if the scenario has expectations, which CheckMeasurable has limited to "healthy
// within". If one does not hold, it records a failure.
func (r *run) checkHealing(ctx context.Context) {
	if len(r.scenario.Expect) == 0 || ctx.Err() != nil {
		return
	}
	claim := slices.MinFunc(r.scenario.Expect, func(a, b scenario.Claim) int { return cmp.Compare(a.Span, b.Span) })
	ctx, stop := context.WithTimeout(ctx, claim.Span+extraTime)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() { r.watch.Run(ctx) })
	r.faultPhase.UndoAll(ctx)
	r.awaitHealthy(ctx, claim.Span)
}

// awaitEnd waits for the end of a scenario without a fixed length, whose steps have all been taken; see
// scenario.Scenario.PlannedSeconds. sent is closed when all traces have ended.
func (r *run) awaitEnd(ctx context.Context, s *scenario.Scenario, sent <-chan struct{}, m *meter) {
	end := r.awaitLastStep(ctx, s, m.now)
	if len(s.Steps) == 0 && !s.HasTrace() {
		end = time.Duration(s.PlannedSeconds()) * time.Second
	}
	_ = lab.Sleep(ctx, end-m.now())
	if s.HasTrace() {
		<-sent
	}
	for m.isRecovering(scenario.DefaultHeal*time.Second) && lab.Sleep(ctx, 100*time.Millisecond) == nil {
	}
}
