package health

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Mute is a health check that an operator has muted. The check is still listed but does not affect the overall status.
// Monitors store mutes as JSON.
type Mute struct {
	Code     string           `json:"-"`
	Until    osdmap.UnixMilli `json:"until,omitempty"` // 0 for no time limit
	Sticky   bool             `json:"sticky,omitempty"`
	Count    int              `json:"count"` // Count and Severity are the check's values when it was muted.
	Severity string           `json:"severity"`
}

// isExceeded reports whether a problem is worse than when it was muted.
func (m *Mute) isExceeded(c *status.Check) bool {
	becameError := c.Severity == status.Err && m.Severity != status.Err
	return !m.Sticky && (c.Count > m.Count || becameError)
}

func (m *Mute) hasExpired(now osdmap.UnixMilli) bool { return m.Until > 0 && now >= m.Until }

// applyMutes marks the muted problems and sorts them last.
func applyMutes(faults []status.Check, mutes []Mute, now osdmap.UnixMilli) {
	for i := range faults {
		c := &faults[i]
		c.Muted = slices.ContainsFunc(mutes, func(m Mute) bool { return m.Code == c.Code && !m.hasExpired(now) && !m.isExceeded(c) })
	}
	slices.SortStableFunc(faults, func(a, b status.Check) int {
		switch {
		case a.Muted == b.Muted:
			return 0
		case b.Muted:
			return -1
		}
		return 1
	})
}

// describeMutes returns the unexpired mutes, including those whose problem has cleared.
func describeMutes(mutes []Mute, now osdmap.UnixMilli) []status.Mute {
	all := []status.Mute{}
	for _, m := range mutes {
		if !m.hasExpired(now) {
			all = append(all, status.Mute{Code: m.Code, Sticky: m.Sticky, UntilMS: m.Until})
		}
	}
	return all
}

// EndedMute is a mute that should be removed.
type EndedMute struct {
	Mute
	Why string
}

// forgiveness is how long a muted problem must remain cleared before its mute is removed. The delay keeps an
// intermittent problem muted, and gives a new leader time to rediscover the problem.
const forgiveness = 10 * time.Second

// endMutes returns the mutes that have expired, or whose problem has cleared or become worse. A problem counts as worse
// only if it is worse in two consecutive checks, which run once a second. Call endMutes only after all OSDs have
// reported.
func (w *Watch) endMutes(now core.Time, mutes []Mute, faults map[string]status.Check) (ended []EndedMute) {
	for _, m := range mutes {
		c, found := faults[m.Code]
		was, foundBefore := w.previous[m.Code]
		if found {
			delete(w.mutedGone, m.Code)
		} else if _, known := w.mutedGone[m.Code]; !known {
			w.mutedGone[m.Code] = now.Mono
		}
		why := ""
		switch {
		case m.hasExpired(now.Wall):
			why = "the mute has expired"
		case m.Sticky:
		case !found && now.After(w.mutedGone[m.Code]+forgiveness):
			why = "the problem has cleared"
		case found && foundBefore && m.isExceeded(&c) && m.isExceeded(&was):
			why = "it got worse: " + c.Summary
		}
		if why != "" {
			delete(w.mutedGone, m.Code)
			ended = append(ended, EndedMute{m, why})
		}
	}
	return ended
}
