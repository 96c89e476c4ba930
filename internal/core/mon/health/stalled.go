package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

func checkStalled(v *softstate.View) *check {
	stalled := v.StalledPGs()
	if len(stalled) == 0 {
		return nil
	}
	var d details
	for _, s := range stalled {
		d.add("pg %v has copied no object for %s: %s", s.PG, durationText(s.For), s.Why)
	}
	return &check{
		Code: "PG_RECOVERY_STALLED", Severity: status.Warn, Detail: d.list(),
		Summary: aboutPGs(len(stalled), "is", "are") + " making no progress with recovery or backfill",
		Why:     "their objects stay degraded or misplaced, and other PGs may be queued behind them",
		Next:    []advice{run("zeph pg query %v", stalled[0].PG), stallAdvice(stalled[0].Stall)},
	}
}

func stallAdvice(s softstate.Stall) advice { return endingIn(s.Next, s.Command) }
