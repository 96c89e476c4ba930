package mon

import (
	"slices"
	"time"

	"zeph/pkg/status"
)

// A chaos run on this cluster has a pool of its own, and reports twice a second. The pool shows that there is a run,
// and the reports show that its process is alive. They change only soft state, because a new map would affect what the
// run measures.

var chaosCommands = map[string]command{
	"chaos alive": {
		query:    func(*view, args) (any, error) { return struct{}{}, nil },
		answered: func(l *leader, _ args, _ any) { l.chaosHeard = l.c.now.Mono },
		isPolled: true,
	},
}

// chaosSilence is how long a run may be silent before it seems abandoned.
const chaosSilence = 4 * time.Second

// chaosSymptoms lists the health checks that a run's faults cause. Corruption and full disks are not among them, so
// those keep their advice.
var chaosSymptoms = []string{
	"MON_DOWN", "MON_NETSPLIT", "OSDMAP_FLAGS", "OSD_DOWN", "OSD_HEARTBEAT", "OSD_SILENT", "OSD_SLOW_COMMIT",
	"OSD_SLOW_PING_TIME_BACK", "OSD_UNREACHABLE", "PG_AVAILABILITY", "PG_DEGRADED", "PG_NO_PLACE", "POOL_TOO_FEW_PLACES",
	"SLOW_OPS",
}

// chaosRun returns the run that uses the cluster, or nil.
func (l *leader) chaosRun(mayName func(pool string) bool) *status.ChaosRun {
	for p := range l.c.st.m.Pools() {
		if p.Application != status.ChaosApplication {
			continue
		}
		run := &status.ChaosRun{Abandoned: l.c.now.Mono-max(l.chaosHeard, l.soft.Since) >= chaosSilence}
		if mayName(p.Name) {
			run.Pool = p.Name
		}
		return run
	}
	return nil
}

// duringChaos adds a run to the health, and replaces the advice for its symptoms, which would have the user replace a
// disk that is fine. The overall status and the checks stay, because scenarios depend on them.
func duringChaos(h status.Health, run *status.ChaosRun) status.Health {
	if run == nil {
		return h
	}
	h.Chaos, h.Checks = run, slices.Clone(h.Checks)
	for i := range h.Checks {
		c := &h.Checks[i]
		if slices.Contains(chaosSymptoms, c.Code) {
			c.Next, c.Remedies = []string{run.Advice()}, []status.Remedy{{}} // to be shown as it is
			c.Commands = nil
			if command := run.Command(); command != "" {
				c.Commands = []status.Command{{Text: command}}
			}
		}
		if c.Code == "OSDMAP_FLAGS" {
			c.Why = "the chaos run may have set it"
		}
	}
	return h
}
