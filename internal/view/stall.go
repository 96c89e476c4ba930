package view

import (
	"slices"

	"zeph/pkg/status"
)

// stalled returns the largest data movement that is blocked, or nil if there is none.
func stalled(s *status.Status) *status.Moving {
	i := slices.IndexFunc(s.Moving, func(m status.Moving) bool { return m.Stalled != "" })
	if i < 0 {
		return nil
	}
	return &s.Moving[i]
}

// activeCheck returns the first of the given checks that is raised and not muted, or nil.
func activeCheck(s *status.Status, codes ...string) *status.Check {
	for _, code := range codes {
		if c := check(s, code); c != nil && !c.Muted {
			return c
		}
	}
	return nil
}

// stallHeadline returns the headline for a cluster that rejects writes for lack of space, or whose data movement is
// blocked. It returns false if neither is the case.
func stallHeadline(s *status.Status) (Verdict, bool) {
	mv := stalled(s)
	c := activeCheck(s, "OSD_FULL", "OSD_WRITEFULL", "PG_RECOVERY_FULL", "PG_BACKFILL_FULL")
	if checks := checksOf(s); mv != nil && c == nil && hasError(checks) {
		c = &checks[0]
	}
	switch {
	case c != nil:
		return Verdict{Level: levelOf(c.Severity), Headline: sentence(c.Summary), Detail: c.Why}, true
	case mv != nil:
		return Verdict{Level: Warn, Headline: "Data movement is blocked", Detail: mv.Stalled}, true
	}
	return Verdict{}, false
}

// stallNext returns what the operator must do before writes or data movement can continue. It returns false if neither
// is blocked.
func stallNext(s *status.Status) (Answer, bool) {
	a := Answer{Level: Warn, Text: needsAction}
	if c := activeCheck(s, "OSD_WRITEFULL", "PG_RECOVERY_FULL", "PG_BACKFILL_FULL"); c != nil && len(c.Next) > 1 {
		a.Detail = c.Next[1] // skip Next[0], which is only a diagnostic command
	} else if mv := stalled(s); mv != nil {
		a.Detail = mv.Next
	}
	return a, a.Detail != ""
}
