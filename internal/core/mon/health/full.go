package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// fullCheck fills in the health check c with the OSDs at the given fullness level. The how argument is the message's
// wording for that level, such as "nearly full". The also argument lists extra OSDs to include even if their usage is
// below that level.
func fullCheck(v *softstate.View, also []osdmap.OSDID, level softstate.Fullness, how string, c check) *check {
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		if is := v.Fullness(v.OSDs[id]); is == level || (is < level && slices.Contains(also, id)) {
			ids = append(ids, id)
			d.add("%s", usedText(v, id))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	c.Summary, c.Detail = aboutOSDs(ids, "is "+how, "are "+how), d.list()
	c.Next = spaceAdvice(v, ids)
	return &c
}

// usedText describes how full an OSD is.
func usedText(v *softstate.View, id osdmap.OSDID) string {
	b := &v.OSD(id).Beacon
	return fmt.Sprintf("%s has used %s %% of %s", withHost(v, id), status.Share(b.Used, b.Size).Percent(), units.SizeText(b.Size))
}

func checkFull(v *softstate.View) *check {
	why := "writes that need space are rejected across the whole cluster until space is freed"
	if !v.IsClusterFull() {
		why = "writes continue, except for those that a full OSD would have to store"
	}
	return fullCheck(v, nil, softstate.Full, "full", check{Code: "OSD_FULL", Severity: status.Err, Why: why})
}

// checkBackfillFull finds OSDs that are too full for backfill. The blocking argument lists OSDs that are holding up a
// PG because they are short of space; they are included even if their usage is below the backfillfull ratio.
func checkBackfillFull(v *softstate.View, blocking []osdmap.OSDID) *check {
	return fullCheck(v, blocking, softstate.BackfillFull, "too full for backfill", check{Code: "OSD_BACKFILLFULL", Severity: status.Warn,
		Why: "recovery and backfill to these OSDs are paused; once an OSD is full, all writes that need space are rejected"})
}

// checkNearFull finds OSDs that are nearly full. It depends only on the fullness ratios, so an alert on OSD_NEARFULL
// keeps firing even if checkBackfillFull also lists the OSD for blocking a PG. OSDs that share a file system also count
// together.
func checkNearFull(v *softstate.View) *check {
	var crowded []osdmap.OSDID
	var shared details
	for _, vol := range v.Volumes() {
		if vol.IsCrowded(v.Map.Ratios().NearFull) {
			crowded = append(crowded, vol.OSDs...)
			shared.add("%s share a file system that has only %s free",
				status.OSDNames(vol.OSDs), units.SizeText(vol.Free))
		}
	}
	c := fullCheck(v, crowded, softstate.NearFull, "nearly full", check{Code: "OSD_NEARFULL", Severity: status.Warn,
		Why: "once any OSD is full, all writes that need space are rejected"})
	if c != nil && len(crowded) > 0 {
		c.Why = strings.Join(shared.list(), "; ") + "; " + c.Why
		c.Next = slices.Insert(c.Next, 1, say("free space on the shared file system, or move OSDs to disks of their own"))
	}
	return c
}

// checkWriteFull finds OSDs that reject writes although they are below the full ratio (protocol 7.4).
func checkWriteFull(v *softstate.View) *check {
	limits := v.WriteLimits()
	if len(limits) == 0 {
		return nil
	}
	ids := slices.Sorted(maps.Keys(limits))
	var d details
	for _, id := range ids {
		d.add("%s and accepts writes of at most %s", usedText(v, id), units.SizeText(limits[id]))
	}
	return &check{
		Code: "OSD_WRITEFULL", Severity: status.Err, Detail: d.list(),
		Summary: aboutOSDs(ids, "is too full for large writes", "are too full for large writes"),
		Why:     "clients' writes have been rejected, because each may take only a small share of an OSD's free space",
		Next:    spaceAdvice(v, ids),
	}
}

// blockingOSDs returns, in ascending order, the OSDs that are holding up a PG because they are short of space.
func blockingOSDs(v *softstate.View, pgs []pgWithState) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, one := range pgs {
		if strings.Contains(one.state, "_toofull") {
			ids = append(ids, v.TooFullFor(one.pg)...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// tooFullCheck completes the health check c by listing the PGs that are waiting for disk space. work selects the
// blocked activity, either "recovery" or "backfill".
func tooFullCheck(v *softstate.View, pgs []pgWithState, work string, c check) *check {
	var waiting []pgWithState
	var d details
	word := work + "_toofull"
	for _, one := range pgs {
		if !status.HasState(one.state, word) {
			continue
		}
		waiting = append(waiting, one)
		if d.next() {
			text, _ := pgText(v, one.pool, one.pg, one.state)
			if ids := v.TooFullFor(one.pg); len(ids) > 0 {
				text += ", waiting for space on " + status.OSDNames(ids)
			}
			d.lines = append(d.lines, text)
		}
	}
	if d.all == 0 {
		return nil
	}
	blocking := blockingOSDs(v, waiting)
	stall := softstate.SpaceStall(blocking)
	c.Summary = fmt.Sprintf("%s of %s has stopped because %s", work, units.CountText(d.all, "PG"), stall.Why)
	c.Detail, c.Next = d.list(), spaceAdvice(v, blocking)
	return &c
}

func checkRecoveryFull(v *softstate.View, pgs []pgWithState) *check {
	return tooFullCheck(v, pgs, "recovery", check{Code: "PG_RECOVERY_FULL", Severity: status.Err,
		Why: "copies stay missing, and access to those objects may block; recovery resumes by itself once there is space"})
}

func checkPGBackfillFull(v *softstate.View, pgs []pgWithState) *check {
	return tooFullCheck(v, pgs, "backfill", check{Code: "PG_BACKFILL_FULL", Severity: status.Warn,
		Why: "the remaining space is kept for clients; backfill resumes by itself once there is more"})
}
