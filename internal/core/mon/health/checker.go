package health

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

// Checker runs the health checks. Its only state is when each problem was first seen. The zero value is ready to use.
type Checker struct {
	foundAt map[string]core.Time // keyed by health code; immutable, so updates replace the map
	pgs     []pgWithState        // scratch space, reused across calls
}

// Clone returns an independent copy of c.
func (c *Checker) Clone() *Checker { return &Checker{foundAt: c.foundAt} }

// Health returns the cluster's problems and overall status. Until every OSD has reported, some PG states are unknown,
// so the status is Unknown unless a problem has error severity (protocol 15.5).
//
// Object names are included only if mayName returns true for their pool.
func (c *Checker) Health(v *softstate.View, mutes []Mute, mayName func(pool string) bool) status.Health {
	c.pgs = appendPGStates(c.pgs[:0], v)
	faults := findFaults(v, c.pgs, mayName)
	c.date(faults, v.Now)
	applyMutes(faults, mutes, v.Now.Wall)
	h := status.Health{Status: status.OK, Checks: faults, Waiting: v.Unreported(), Mutes: describeMutes(mutes, v.Now.Wall)}
	switch {
	case slices.ContainsFunc(faults, func(f status.Check) bool { return f.Severity == status.Err && !f.Muted }):
		h.Status = status.Err
	case len(h.Waiting) > 0:
		h.Status = status.Unknown // OSDs that have not reported yet may have worse problems
	case slices.ContainsFunc(faults, func(f status.Check) bool { return !f.Muted }):
		h.Status = status.Warn
	}
	return h
}

// findFaults runs all checks and returns the problems found, most severe first. A check that passes returns nil.
func findFaults(v *softstate.View, pgs []pgWithState, mayName func(pool string) bool) []status.Check {
	faults, blocking := []status.Check{}, blockingOSDs(v, pgs)
	for _, c := range []*check{
		checkStrayMons(v), checkMonDisks(v), checkElectionTimeouts(v),
		checkOutdated(v), checkUnconfirmed(v), checkMonsDown(v), checkLearners(v), checkMonNetsplit(v), checkMonClocks(v),
		checkDown(v), checkSilent(v), checkFlags(v), checkOSDFlags(v), checkTooFewOSDs(v), checkClockDrift(v),
		checkOSDClocks(v), checkScrubs(v, pgs), checkDeepScrubs(v, pgs),
		checkHeartbeat(v), checkSlowPings(v), checkUnreachable(v),
		checkFull(v), checkWriteFull(v), checkBackfillFull(v, blocking), checkNearFull(v), checkPoolFull(v),
		checkRecoveryFull(v, pgs), checkPGBackfillFull(v, pgs), checkStalled(v), checkPoolNearFull(v),
		checkRestores(v), checkCorruptReads(v, pgs), checkSlowDisks(v), checkSlowOps(v, mayName),
		checkAvailability(v, pgs), checkDegraded(v, pgs), checkUnfound(v, pgs, mayName), checkCorruptCopies(v, pgs),
		withRejected(checkCorrupt(v, pgs, mayName), v, pgs, mayName),
		checkRedundancy(v), checkTooFewDomains(v), checkUnmapped(v), checkResizes(v), checkTooFewPGs(v),
		checkSharedHosts(v), checkOrphans(v), checkSplitBrains(v), checkMismatch(v, pgs), checkPGMemory(v),
		checkPGPNum(v), checkWeights(v), checkHosts(v), checkFailedReplicas(v), checkKept(v), checkGatewayClocks(v),
	} {
		if c != nil {
			faults = append(faults, c.report())
		}
	}
	slices.SortStableFunc(faults, func(a, b status.Check) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Code, b.Code)) // HEALTH_ERR before HEALTH_WARN
	})
	return faults
}

// date stamps each problem with the time it was first seen, and forgets those that have cleared.
func (c *Checker) date(faults []status.Check, now core.Time) {
	foundAt := make(map[string]core.Time, len(faults))
	for i := range faults {
		f := &faults[i]
		then, known := c.foundAt[f.Code]
		if !known {
			then = now
		}
		foundAt[f.Code] = then
		f.SinceMS, f.Seconds = then.Wall, int64((now.Mono-then.Mono)/time.Second)
	}
	c.foundAt = foundAt
}
