package experiment

import (
	"context"
	"fmt"
	"time"

	"zeph/internal/cli/simmap"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/tracefile"
	"zeph/internal/text/units"
)

func simOptions(s *scenario.Scenario, seed uint64) sim.Options {
	return sim.Options{Scenario: s, Seed: seed, Measure: true, Quiet: true, Open: tracefile.Open}
}

// checkSim returns an error if the simulator cannot run a scenario within the given memory, and otherwise how much
// memory a run needs.
func checkSim(s *scenario.Scenario, seed, memory uint64) (uint64, error) {
	o := simOptions(s, seed)
	o.Memory = memory
	if err := o.Validate(); err != nil {
		return 0, err
	}
	return o.EstimateMemory()
}

// runSim is the runner for the simulator.
func runSim(ctx context.Context, j *job) (result *Result, err error) {
	o := simOptions(j.scenario, j.seed)
	if err := o.Validate(); err != nil { // in swarm mode, this depends on the seed
		return newResult(nil, err.Error()), nil
	}
	if j.policy != nil {
		o.Policy = j.policy
	}
	var shown time.Time
	o.Progress = func(p sim.Progress) bool {
		if time.Since(shown) > time.Second/2 {
			shown = time.Now()
			j.status(progressText(p))
		}
		return ctx.Err() == nil
	}
	defer func() {
		if e := recover(); e != nil {
			result = newResult(nil, fmt.Sprint("panic: ", e))
		}
		if ctx.Err() != nil { // the run has been cut short
			result, err = nil, ctx.Err()
		}
	}()
	r, problem := sim.Run(o), ""
	simmap.CheckScale(o, r)
	switch {
	case len(r.Violations) > 0:
		problem = r.Violations[0].What + ": " + r.Violations[0].Text
	case len(r.Lost) > 0:
		problem = "acknowledged writes were lost beyond the fault budget"
	case len(r.Unchecked) > 0:
		problem = "PGs stayed down beyond the fault budget"
	}
	return newResult(r.Measured, problem), nil
}

func progressText(p sim.Progress) string {
	switch {
	case p.Phase == sim.Preloading:
		return fmt.Sprintf("preloading object %d", p.Objects)
	case p.UncleanPGs > 0:
		return fmt.Sprintf("at %.0f s, %s not clean", p.Time.Seconds(), units.CountText(p.UncleanPGs, "PG"))
	}
	return fmt.Sprintf("at %.0f s", p.Time.Seconds())
}
