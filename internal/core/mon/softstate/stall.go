package softstate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Stall explains why recovery or backfill is not progressing. The zero value means that it is not stalled.
type Stall struct {
	Why     string // a clause, such as "osd.3 is too full"
	Next    string // what the operator should do
	Command string // the shell command in Next; empty if there is none
}

// stallWith returns a Stall whose advice ends with a command.
func stallWith(why, next, command string) Stall { return Stall{why, next + ": " + command, command} }

const healthDetail = "zeph health detail"

// stallAfter is how long recovery may go without any progress before it is reported as stalled.
const stallAfter = 30 * time.Second

// Stall returns the reason why a PG's recovery or backfill is not progressing, or the zero Stall if it is not stalled.
func (v *View) Stall(pg osdmap.PGID) Stall {
	p := v.PGs[pg]
	if p == nil {
		return Stall{}
	}
	if s := v.obstacle(pg); s.Why != "" {
		return s
	}
	// Cap the idle time at the age of the map: the last map change may have cleared a flag that blocked recovery, which
	// then needs time to resume.
	idle := v.Now.Mono - max(v.traffic.progressAt, p.Since, v.mapAt)
	if idle < stallAfter || phaseOf(v.PGState(pg)) == nothingToCopy {
		return Stall{}
	}
	return stallWith("nothing has been copied for "+units.SecondsText(int64(idle/time.Second)),
		"find out which OSD is not responding", fmt.Sprintf("zeph pg query %v", pg))
}

// obstacle returns what is known to block a reported PG's recovery or backfill, or the zero Stall if nothing is.
func (v *View) obstacle(pg osdmap.PGID) Stall {
	p, state := v.PGs[pg], v.PGState(pg)
	recovers, backfills := hasAny(state, "recovering", "recovery_wait"), hasAny(state, "backfilling", "backfill_wait")
	flag := func(name string) Stall {
		return stallWith("the flag "+name+" is set", "unset the flag to let the data move", "zeph flag unset "+name)
	}
	switch {
	case hasAny(state, "recovery_toofull", "backfill_toofull"):
		return SpaceStall(v.TooFullFor(pg))
	case p.Rejected.Count > 0:
		return stallWith(fmt.Sprintf("pg %v has objects that cannot be copied", pg),
			"find out which objects cannot be copied, and why", healthDetail)
	case p.Unfound > 0 && len(p.Blocked) == 0 && p.Unreadable.Corrupt > 0:
		return stallWith(fmt.Sprintf("pg %v has corrupt objects", pg),
			"find out which objects are corrupt, and how to replace them", healthDetail)
	case p.Unfound > 0 && len(p.Blocked) == 0:
		return stallWith(fmt.Sprintf("pg %v has unfound objects", pg),
			"find out how to get the unfound objects back, or give them up", healthDetail)
	case p.Unfound > 0:
		return stallWith(fmt.Sprintf("pg %v has unfound objects", pg),
			"start the OSDs that may have the unfound objects", fmt.Sprintf("zeph pg unfound list %v", pg))
	case !recovers && !backfills:
		return Stall{}
	case v.Map.Has(osdmap.FlagNoRecover):
		return flag("norecover")
	case !recovers && v.Map.Has(osdmap.FlagNoBackfill):
		return flag("nobackfill")
	case !recovers && v.Map.Has(osdmap.FlagNoRebalance) && !status.HasState(state, "undersized"):
		return flag("norebalance")
	case !recovers && slices.ContainsFunc(p.Blocked, v.Map.IsDown):
		return v.comparisonStall(pg)
	}
	return Stall{}
}

// comparisonStall describes a backfill whose primary may have lost objects, and so waits for a former member that is
// down (protocol 8.5).
func (v *View) comparisonStall(pg osdmap.PGID) Stall {
	down := slices.DeleteFunc(slices.Clone(v.PGs[pg].Blocked), func(id osdmap.OSDID) bool { return !v.Map.IsDown(id) })
	names := status.OSDNames(down)
	return Stall{
		Why:     fmt.Sprintf("pg %v may have lost objects, and must first be compared with %s", pg, names),
		Next:    "start " + names + "; " + Awaited.IfFailed(down...),
		Command: Awaited.GiveUpCommand(down...),
	}
}

// SpaceStall returns a Stall that describes recovery or backfill being blocked because the given OSDs are too full.
func SpaceStall(ids []osdmap.OSDID) Stall {
	if len(ids) == 0 {
		return Stall{Why: "an OSD is too full", Next: "add OSDs or delete data"}
	}
	verb := " is"
	if len(ids) > 1 {
		verb = " are"
	}
	return Stall{status.OSDNames(ids) + verb + " too full", MakeSpaceOn(ids[0]), healthDetail}
}

// MakeSpaceOn returns advice for an OSD that is running out of space.
func MakeSpaceOn(id osdmap.OSDID) string {
	return fmt.Sprintf("find out how to make space on %v: %s", id, healthDetail)
}

// isStranded reports whether a PG's missing or misplaced replicas have no source or target OSD for recovery. Such
// replicas cannot be included in an ETA.
func isStranded(state string) bool {
	progresses := hasAny(state, "recovering", "recovery_wait", "backfilling", "backfill_wait", "peering", "activating")
	hasNoTarget := hasAny(state, "undersized", "remapped") && !progresses
	return hasAny(state, "down", "incomplete", "stale") || hasNoTarget
}

// noteStalls clears the ETA of a data movement that cannot finish, and records the reason. pgs lists the PGs that the
// movement affects. If none of them can make progress, the rate is set to 0, regardless of the recent average.
func (v *View) noteStalls(mv *status.Moving, pgs []osdmap.PGID) {
	slices.SortFunc(pgs, osdmap.PGID.Compare)
	moves := false
	for _, pg := range pgs {
		s := v.Stall(pg)
		if mv.Stalled == "" {
			mv.Stalled, mv.Next = s.Why, s.Next
		}
		if s.Why != "" || isStranded(v.PGState(pg)) {
			mv.ETASeconds = -1
		} else {
			moves = true
		}
	}
	if !moves {
		mv.Rate = 0
	}
}

// noteLimit records what limits the rate of a data movement. pgs lists the PGs that it affects.
func (v *View) noteLimit(mv *status.Moving, pgs []osdmap.PGID) {
	counts := map[string]int{}
	for _, pg := range pgs {
		switch state := v.PGState(pg); {
		case v.Stall(pg).Why != "":
		case hasAny(state, "recovering", "backfilling"):
			counts[v.PGs[pg].Limit]++
		case hasAny(state, "recovery_wait", "backfill_wait"):
			mv.Waiting++
		}
	}
	if len(counts) > 0 {
		mv.Limit = "hardware"
	}
	// Any reported limit outweighs the PGs without one, which may just not have met it yet.
	for _, limit := range slices.Sorted(maps.Keys(counts)) {
		if limit != "" && counts[limit] > counts[mv.Limit] {
			mv.Limit = limit
		}
	}
}

// hasAny reports whether a PG state contains any of the words.
func hasAny(state string, words ...string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return status.HasState(state, w) })
}
