package scenario

import "slices"

// The targets, that is, the kinds of clusters that can run scenarios.
const (
	Sim     = "sim"     // the simulator, in virtual time
	Lab     = "lab"     // processes on this machine
	Compose = "compose" // containers
	Netns   = "netns"   // processes in network namespaces
)

// These sets of targets are the values used for Verb.Where and Kind.Where.
var (
	everywhere      = []string{Sim, Lab, Compose, Netns}
	notInContainers = []string{Sim, Lab, Netns} // for actions that require the runner to start the processes itself
	onlySim         = []string{Sim}
)

// defaultMinLog is how many entries a PG's log keeps by default. Real OSDs have no setting for it.
const defaultMinLog = 1000

// Unsupported returns the steps and random faults of a valid scenario that a target does not support. Runners reject a
// scenario with unsupported steps, but merely skip unsupported random faults. Real clusters also ignore the
// simulator-only setting osd_min_pg_log_entries, so that setting is listed with the skipped faults. They cannot
// run a scenario with zones, per_host or required authentication at all, so those keys are listed with the steps.
func (s *Scenario) Unsupported(target string) (steps, faults []string) {
	if target != Sim && s.Zones != 0 {
		steps = append(steps, "cluster.zones")
	}
	if target != Sim && slices.ContainsFunc(s.Pools, func(p Pool) bool { return p.PerHost > 1 }) {
		steps = append(steps, "cluster.pools.per_host")
	}
	if target != Sim && s.Settings[authCluster] == "cephx" {
		steps = append(steps, settingsKey+"."+authCluster)
	}
	for i := range s.Steps {
		verb := VerbNamed(s.Steps[i].Do)
		if !slices.Contains(verb.Where, target) && !slices.Contains(steps, verb.Name) {
			steps = append(steps, verb.Name)
		}
	}
	if target != Sim && s.Hardware != nil {
		steps = append(steps, "hardware")
	}
	if target != Sim {
		steps = append(steps, s.LoadKeys()...)
	}
	for _, f := range s.Faults {
		if !slices.Contains(KindNamed(f.Kind).Where, target) && !slices.Contains(faults, f.Kind) {
			faults = append(faults, f.Kind)
		}
	}
	if target != Sim && s.MinLog != 0 && s.MinLog != defaultMinLog {
		faults = append(faults, "osd_min_pg_log_entries")
	}
	return steps, faults
}
