package faults

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
)

// CheckSupport returns an error if a target cannot run a scenario on this machine. Otherwise it returns the parts of
// the scenario that will be skipped.
func CheckSupport(name string, t targets.Target, s *scenario.Scenario) (left []string, err error) {
	like := name
	_, isShared := t.(sharedCluster)
	if isShared { // t.Can decides which of a lab's faults it allows
		like = scenario.Lab
	}
	steps, faults := s.Unsupported(like)
	if len(steps) > 0 {
		list := strings.Join(steps, ", ")
		if s.Map == nil && slices.Equal(steps, s.LoadKeys()) {
			list += "; leave that out, or use zeph experiment --target lab"
		}
		return nil, fmt.Errorf("scenario %s: target %s does not support: %s", s.Name, name, list)
	}
	if s.IsIdle() {
		return nil, fmt.Errorf("scenario %s: a run on %s is checked by its clients: expected a workload above zero", s.Name, name)
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		if err := t.Can(step.Do); err != nil {
			return nil, fmt.Errorf("scenario %s: %s: %w", s.Name, step.Do, err)
		}
		if step.Power && !isShared { // a shared cluster freezes the process instead
			// The gate can cut, but it cannot hide a dead process from clients. Like "refuse", that takes a packet filter.
			if err := cmp.Or(t.Can("cut"), t.Can("refuse")); err != nil {
				return nil, fmt.Errorf("scenario %s: %s with power: true requires a packet filter, or the kernel would refuse connections to the killed process: %w", s.Name, step.Do, err)
			}
		}
	}
	able, missing := 0, []error(nil)
	for _, f := range s.Faults {
		if slices.Contains(faults, f.Kind) {
			continue
		}
		if err := t.Can(randomKinds[scenario.KindName(f.Kind)].needs); err != nil {
			missing = append(missing, fmt.Errorf("%s: %w", f.Kind, err))
			continue
		}
		able++
	}
	switch {
	case able > 0 || len(s.Faults) == 0:
	case missing != nil:
		return nil, fmt.Errorf("scenario %s: this machine supports none of its random faults: %w", s.Name, errors.Join(missing...))
	case len(s.Steps) == 0:
		return nil, fmt.Errorf("scenario %s: %s supports none of its random faults: %s", s.Name, name, strings.Join(faults, ", "))
	}
	for _, err := range missing {
		faults = append(faults, err.Error())
	}
	if s.End == scenario.Few || s.End == scenario.Settled {
		faults = append(faults, "end: "+string(s.End))
	}
	if s.Workload.Watchers > 0 {
		faults = append(faults, "workload: watchers")
	}
	if s.Workload.Listers > 0 {
		faults = append(faults, "workload: listers")
	}
	if s.Workload.Tenants > 0 {
		faults = append(faults, "workload: tenants")
	}
	return faults, nil
}
