package softstate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Every command that stops an OSD or gives up its disk rests on one proof: CompleteOSDs. A state that the proof does
// not know, such as one from a later release, proves nothing.

var (
	// A primary reports only these states while no member is missing an object.
	wholeStates = []string{
		"active", "peered", "clean", "wait", "laggy", "undersized", "degraded", "remapped",
		"backfilling", "backfill_wait", "backfill_toofull", "scrubbing", "deep", "repair", "snaptrim",
	}
	// In these states some member is missing objects, and PGStat.Lacking says which.
	recoveryStates = []string{"recovering", "recovery_wait", "recovery_toofull"}
)

// CompleteOSDs returns the acting OSDs that are known to have every object of a PG, or their shard of every object.
func (v *View) CompleteOSDs(pg osdmap.PGID) []osdmap.OSDID {
	p, state := v.PGs[pg], v.PGState(pg)
	if !v.hasPeered(pg) || p.Unfound > 0 || p.PGStat.Damaged > 0 || p.InDoubt > 0 {
		return nil
	}
	named := len(p.Lacking) > 0 // otherwise any member of a degraded PG may be missing objects
	if !named && status.HasState(state, "degraded") && !status.HasState(state, "undersized") {
		return nil
	}
	for word := range strings.SplitSeq(state, "+") {
		if !slices.Contains(wholeStates, word) && !(named && slices.Contains(recoveryStates, word)) {
			return nil
		}
	}
	mapping, _ := v.Mappings.Table.PG(pg)
	return slices.DeleteFunc(slices.Clone(mapping.ActingMembers()), func(id osdmap.OSDID) bool {
		return slices.Contains(p.Lacking, id)
	})
}

// hasPeered reports whether the primary of a PG's current interval has reported that peering is complete.
func (v *View) hasPeered(pg osdmap.PGID) bool {
	state := v.PGState(pg)
	return hasAny(state, "active", "peered") && !status.HasState(state, "stale") &&
		v.PGs[pg].Epoch >= v.Mappings.IntervalStart(pg)
}

// Risk explains why a PG may need data that is not on its acting OSDs.
type Risk struct {
	Why string // a clause that names the PG; empty if the acting OSDs are known to have all its data
	// Brief is set if the PG is only peering, so the answer will soon be known.
	Brief bool
}

// RiskOf returns the zero Risk if every object of a PG can be read from its acting OSDs alone.
func (v *View) RiskOf(pool *osdmap.Pool, pg osdmap.PGID) Risk {
	if len(v.CompleteOSDs(pg)) >= int(pool.ReadsNeed()) {
		return Risk{}
	}
	p, state := v.PGs[pg], v.PGState(pg)
	is := fmt.Sprintf("pg %v of pool %s is %s", pg, pool.Name, state)
	why := "no OSD that is up is known to have all its objects"
	justLost := func(id osdmap.OSDID) bool { o, _ := v.Map.OSD(id); return o.LostAt > p.Epoch }
	switch {
	case p != nil && v.IsUp(p.Primary, p.GID) && slices.ContainsFunc(p.Blocked, justLost):
		return Risk{Why: is, Brief: true} // the primary has yet to learn that it can stop waiting
	case hasAny(state, "stale", "down", "incomplete"):
		why = "no OSD that is up is known to have its newest writes"
	case !v.hasPeered(pg):
		return Risk{Why: is, Brief: true}
	case p.Unfound > 0:
		why = "some of its objects are on no OSD that is up"
	case p.PGStat.Damaged > 0:
		why = "some of its remaining replicas are corrupt"
	case len(p.Acting) < int(pool.K):
		why = fmt.Sprintf("the OSDs that are up have fewer than the %d shards that reads need", pool.K)
	case pool.K > 0:
		why = "some of its objects may have too few shards on the OSDs that are up"
	case p.Uncounted:
		why = "its primary has not recovered every object yet"
	}
	return Risk{Why: is + ", and " + why}
}

// joinWithin is how long a backfill target may take to store its activation before its PG counts as blocked.
const joinWithin = 5 * time.Second

// Unjoined returns the members that an active PG has been waiting for too long. Its writes block until they join.
func (v *View) Unjoined(pg osdmap.PGID) []osdmap.OSDID {
	p := v.PGs[pg]
	if p == nil || len(p.Unjoined) == 0 || v.Now.Mono-p.Since < joinWithin || !status.Serves(v.PGState(pg)) {
		return nil
	}
	return p.Unjoined
}
