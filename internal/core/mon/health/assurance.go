package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// A reader takes "no data has been lost" to be about the whole cluster, whichever check says it. The functions in this
// file reassure only if the facts do; docs/internals/checkers.md has the rules.

// redundancy counts the degraded PGs by what they have left.
type redundancy struct {
	last       int // only one OSD is acting
	thin       int // the members that have every object are just enough for reads
	stopped    int // below min_size
	recovering int // recovery or backfill is running or queued
	incomplete int // an acting OSD is missing objects
	givenUp    int // a disk was given up since the PG was last clean, or a snapshot has lost objects

	lostAt       osdmap.Epoch // see lastLostAt
	isUninformed bool         // see isUninformed
}

func (r *redundancy) add(v *softstate.View, one pgWithState, mapping *placement.Mapping) {
	complete := len(v.CompleteOSDs(one.pg))
	if softstate.IsLastCopy(one.pool, mapping) {
		r.last++
	}
	if complete == int(one.pool.ReadsNeed()) {
		r.thin++
	}
	if complete < len(mapping.ActingMembers()) {
		r.incomplete++
	}
	if status.HasState(one.state, "peered") {
		r.stopped++
	}
	hasAllMembers := !status.HasState(one.state, "undersized")
	if hasAllMembers || strings.Contains(one.state, "recover") || strings.Contains(one.state, "backfill") {
		r.recovering++
	}
	exists := func(snap osdmap.Epoch) bool { return v.Map.HasSnap(one.pg.Pool, snap) }
	if p := v.PGs[one.pg]; p != nil && (r.lostAt > p.Clean || slices.ContainsFunc(p.Incomplete, exists)) {
		r.givenUp++
	}
}

// isUninformed reports whether the leader could be unaware of a loss: a PG has not reported to it, its own state may be
// old, or objects may be missing that no PG knows about.
func isUninformed(v *softstate.View, pgs []pgWithState) bool {
	isUnreported := func(one pgWithState) bool { return one.state == "unknown" }
	mayBeOld := v.HasLostEpochs() || v.Unconfirmed != 0
	mayBeIncomplete := checkOrphans(v) != nil || checkSplitBrains(v) != nil || checkRestores(v) != nil
	return mayBeOld || mayBeIncomplete || slices.ContainsFunc(pgs, isUnreported)
}

// lastLostAt returns the last epoch in which an OSD was marked lost, or 0.
func lastLostAt(m *osdmap.Map) (e osdmap.Epoch) {
	for _, o := range m.OSDs() {
		e = max(e, o.LostAt)
	}
	return e
}

// risk explains what the missing replicas and shards mean for the data. allCoded is set if only shards are missing.
func (r *redundancy) risk(all *status.PGCounts, fewest *fewestShards, allCoded bool) string {
	isShort := fewest.text != ""
	switch {
	case all.Unfound > 0:
		return "some objects cannot be read or recovered, and may be lost; see OBJECT_UNFOUND"
	case all.Corrupt > 0:
		return "some objects are too corrupt to be read or recovered; see PG_DAMAGED"
	case isShort && fewest.spare < 0:
		return fewest.text + ": its objects cannot be read or rebuilt until more of its OSDs return"
	case r.last > 0:
		return fmt.Sprintf(
			"only one copy is left in %s: if that disk fails before another OSD returns, data will be lost",
			units.CountText(r.last, "PG"))
	case isShort && fewest.spare == 0:
		return fewest.text + ": if one more disk fails before a shard is rebuilt, data will be lost"
	case all.Unconfirmed > 0:
		return "the running OSDs are not known to have every object of " + units.CountText(all.Unconfirmed, "PG")
	case all.Damaged > 0:
		return "some of the remaining data is corrupt, so one more failure may lose objects; see PG_DAMAGED"
	case r.thin > 0:
		return fmt.Sprintf("until recovery ends, one more disk failure may lose objects of %s",
			units.CountText(r.thin, "PG"))
	}
	known := "no data has been lost"
	if r.givenUp > 0 || r.isUninformed {
		known = "no object is reported as unfound"
	}
	switch {
	case isShort && allCoded && r.incomplete == 0:
		return fmt.Sprintf("%s: %s, and it can lose %s", fewest.text, known, units.CountText(fewest.spare, "more shard"))
	case r.stopped > 0:
		return fmt.Sprintf("%s, but clients are blocked on %s with fewer copies than min_size",
			known, units.CountText(r.stopped, "PG"))
	}
	return known + ", but one more failure may stop some PGs from serving"
}

// afterCorruptReads says what has become of the data that failed its checksum on the given OSDs.
func afterCorruptReads(v *softstate.View, pgs []pgWithState, ids []osdmap.OSDID) string {
	switch all := v.PGCounts(); {
	case all.Unfound > 0:
		return "and some objects cannot be read from any OSD (see OBJECT_UNFOUND)"
	case all.Corrupt > 0:
		return "and some objects cannot be read from any OSD (see PG_DAMAGED)"
	}
	hasRead := func(id osdmap.OSDID) bool { return slices.Contains(ids, id) }
	for _, one := range pgs {
		mapping, _ := v.Mappings.Table.PG(one.pg)
		acting := mapping.ActingMembers()
		if len(acting) <= int(one.pool.ReadsNeed()) && slices.ContainsFunc(acting, hasRead) {
			return "and pool " + one.pool.Name + " has no redundancy to repair it from, so objects may be lost"
		}
	}
	// The counters outlive the objects, which an operator may have deleted because they were corrupt everywhere.
	return "which Zeph repairs if the other OSDs have it intact"
}

// recoveryFlag returns the name of a flag that keeps an OSD's data from being rebuilt elsewhere, or "".
func recoveryFlag(v *softstate.View) string {
	for _, f := range []osdmap.Flags{osdmap.FlagNoRecover, osdmap.FlagNoBackfill} {
		if v.Map.Has(f) {
			return f.String()
		}
	}
	return ""
}

// longPeering is how long a PG may peer before waiting is no longer good advice.
const longPeering = 30 * time.Second

// isPeeringBriefly reports whether a PG is peering, and has not been for long.
func isPeeringBriefly(v *softstate.View, one pgWithState) bool {
	if p := v.PGs[one.pg]; p != nil && p.State == one.state && v.Now.Mono-p.Since >= longPeering {
		return false
	}
	peers := status.HasState(one.state, "peering") || status.HasState(one.state, "activating")
	return peers && !status.HasState(one.state, "stale")
}
