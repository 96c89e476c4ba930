package view

import "zeph/pkg/status"

// allowForChaos amends a verdict if a chaos run uses the cluster. What looks like a failure is then probably one of its
// faults, which need no repair. Corruption and a disaster recovery
// keep their advice, because no run causes them.
func (v *Verdict) allowForChaos(s *status.Status) {
	run := s.Health.Chaos
	if run == nil {
		return
	}
	next := Answer{Level: Busy, Text: run.State(), Detail: run.Advice()}
	if run.Abandoned {
		next.Level = Warn
	}
	isCorrupt := s.PGs.Damaged > 0 || s.PGs.Corrupt > 0
	if !isCorrupt && activeCheck(s, "MON_OLD_STATE") == nil && activeCheck(s, "MON_UNCONFIRMED") == nil {
		v.Next = next
	}
	switch {
	case v.Level == Good && run.Abandoned:
		v.Level, v.Headline, v.Detail = Warn, run.State(), ""
		v.Next.Text = needsAction
	case v.Level != Good && !run.Abandoned:
		v.Headline += " (during a chaos run)"
	}
}
