package softstate

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// copyPhase is what a PG's state says about its recovery or backfill.
type copyPhase uint8

const (
	nothingToCopy copyPhase = iota
	mayBeQueued             // even a recovering PG may be waiting for a replica's reservation
	reserved                // it holds every reservation that it needs
)

func phaseOf(state string) copyPhase {
	switch {
	case hasAny(state, "recovering", "recovery_wait", "backfill_wait"):
		return mayBeQueued
	case hasAny(state, "backfilling"):
		return reserved
	}
	return nothingToCopy
}

// hasProgressed reports whether a PG's recovery or backfill has advanced between two reports.
func hasProgressed(old, next *wire.PGStat) bool {
	hasLessLeft := next.Degraded+next.Misplaced < old.Degraded+old.Misplaced
	entersPhase := next.State != old.State && phaseOf(next.State) != phaseOf(old.State)
	return next.Recovered > old.Recovered || hasLessLeft || entersPhase
}

// StalledPG is a PG whose recovery or backfill has made no progress for Settings.StallPatience.
type StalledPG struct {
	Stall
	PG  osdmap.PGID
	For time.Duration
}

// StalledPGs returns the stalled PGs in order. A PG that may be queued behind others counts only if no PG is making
// progress, because in a large recovery its turn can take hours to come.
func (v *View) StalledPGs() []StalledPG {
	patience := v.Settings.StallPatience
	if patience == 0 {
		return nil
	}
	var latest time.Duration
	for _, p := range v.PGs {
		latest = max(latest, p.progressAt)
	}
	queuesAdvance := v.Now.Mono-latest < patience
	var stalled []StalledPG
	for pg, p := range v.PGs {
		idle := v.Now.Mono - p.progressAt
		if idle < patience || p.State == "active+clean" {
			continue
		}
		if phase := phaseOf(v.PGState(pg)); phase == reserved || (phase == mayBeQueued && !queuesAdvance) {
			stalled = append(stalled, StalledPG{Stall: v.stallOf(pg), PG: pg, For: idle})
		}
	}
	slices.SortFunc(stalled, func(a, b StalledPG) int { return a.PG.Compare(b.PG) })
	return stalled
}

// stallOf returns what a stalled PG is waiting for.
func (v *View) stallOf(pg osdmap.PGID) Stall {
	if s := v.obstacle(pg); s.Why != "" {
		return s
	}
	p := v.PGs[pg]
	targets := slices.DeleteFunc(slices.Clone(p.Up), func(id osdmap.OSDID) bool { return slices.Contains(p.Acting, id) })
	receivers := slices.Compact(slices.Sorted(slices.Values(append(targets, p.Lacking...))))
	if len(receivers) == 0 { // the report does not name them
		receivers = p.Up
	}
	names := status.OSDNames(receivers)
	switch {
	case len(p.Blocked) > 0 && !hasAny(p.State, "recovering", "backfilling"):
		awaited := status.OSDNames(p.Blocked)
		query := fmt.Sprintf("zeph pg query %v", pg)
		return Stall{"it is waiting for " + awaited, "start " + awaited + "; " + query + " says why", query}
	case !hasAny(p.State, "recovering", "backfilling"):
		return Stall{Why: "it is waiting for a reservation, to copy objects to " + names,
			Next: "if other PGs hold the reservations, allow more at a time with the setting osd_max_backfills"}
	case p.Limit != "" && p.Limit != "clients":
		return Stall{Why: "it is held back by " + p.Limit, Next: "raise the setting " + p.Limit}
	}
	return Stall{Why: "it is waiting for objects to reach " + names,
		Next: fmt.Sprintf("check the disks and the network links of pg %v's OSDs, starting with %s", pg, names)}
}
