package health

import (
	"fmt"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// pgWithState is a PG with its state. Several checks examine all PGs, so the states are computed once.
type pgWithState struct {
	pool  *osdmap.Pool
	pg    osdmap.PGID
	state string
}

// appendPGStates appends all PGs with their states to a list.
func appendPGStates(pgs []pgWithState, v *softstate.View) []pgWithState {
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
			pgs = append(pgs, pgWithState{&pool, pg, v.PGState(pg)})
		}
	}
	return pgs
}

func checkAvailability(v *softstate.View, pgs []pgWithState) *check {
	c := &check{Code: "PG_AVAILABILITY", Severity: status.Warn, Why: "client operations on these PGs block until they are active again"}
	tooFew, agreeing := 0, 0
	waiting := len(v.Unreported()) > 0
	var look advice
	var needed, corrupt []osdmap.OSDID
	var ruleCheck string
	var fewest fewestShards
	var pairs blockedPairs
	var d details
	for _, one := range pgs {
		pool, pg, state := one.pool, one.pg, one.state
		unjoined := v.Unjoined(pg)
		active := status.HasState(state, "active") && !status.HasState(state, "stale")
		serves := active && len(unjoined) == 0
		notYetReported := waiting && state == "unknown"
		if serves || notYetReported {
			continue
		}
		if v.IsSwitchingOver(pg) {
			continue
		}
		if code := ruleCheckOf(v, pg); code != "" {
			tooFew, ruleCheck = tooFew+1, code
		}
		if isPeeringBriefly(v, one) {
			agreeing++
		}
		if status.HasState(state, "down") || status.HasState(state, "incomplete") || len(unjoined) > 0 {
			c.Severity = status.Err
		}
		p := v.PGs[pg]
		if p != nil {
			needed, corrupt = append(append(needed, p.Blocked...), unjoined...), append(corrupt, p.Anew...)
		}
		if look.text == "" && answers(v, pg) {
			look = run("zeph pg query %v", pg)
		}
		mapping, _ := v.Mappings.Table.PG(pg)
		fewest.add(pool, pg, &mapping)
		pairs.add(v, one, &mapping)
		if !d.next() {
			continue
		}
		text, _ := pgText(v, pool, pg, state)
		if p != nil && len(p.Blocked) > 0 {
			text += ", waiting for " + status.OSDNames(p.Blocked)
		}
		if len(unjoined) > 0 {
			text += ", and its writes wait for " + status.OSDNames(unjoined) + " to join"
		}
		if p != nil && len(p.Unconfirmed) > 0 {
			text += fmt.Sprintf(": %s stopped uncleanly and may have lost its newest writes, so a second replica must confirm its log",
				status.OSDNames(p.Unconfirmed))
		}
		if p != nil && p.InDoubt > 0 {
			text += fmt.Sprintf("; the last write of %s is in doubt until min_size shards have it",
				units.CountText(int(p.InDoubt), "object"))
		}
		if status.HasState(state, "peered") && pool.K == 0 && len(mapping.Acting) < int(pool.MinSize) {
			text += fmt.Sprintf(": it has %s, and min_size is %d", status.CopiesText(uint64(len(mapping.Acting))), pool.MinSize)
		}
		d.lines = append(d.lines, text)
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = aboutPGs(d.all, "is not serving clients", "are not serving clients"), d.list()
	if fewest.text != "" {
		c.Why += "; " + fewest.text
	}
	c.Next = []advice{look.or(run("zeph osd tree"))}
	slices.Sort(needed)
	needed = slices.Compact(needed)
	locked, others := splitLockedOut(v, needed)
	c.Next = append(c.Next, lockedOutAdvice(v, locked)...)
	switch {
	case len(locked) > 0 && len(others) == 0: // they are running already
	case tooFew == d.all && len(needed) == 0:
		c.Next = append(c.Next, say("their pool's rule cannot place all replicas; see %s", ruleCheck))
	case agreeing == d.all && len(needed) == 0:
		c.Next = append(c.Next, waitAdvice("wait a few seconds", "the PGs are peering"))
	case len(needed) > 0 && !slices.ContainsFunc(needed, func(id osdmap.OSDID) bool { return !slices.Contains(corrupt, id) }):
		c.Next = append(c.Next, say("they are waiting for corrupt replicas; see PG_COPY_DAMAGED"))
	case len(needed) > 0 && !slices.ContainsFunc(needed, v.Map.IsDown):
		c.Next = append(c.Next, say("the OSDs that they are waiting for are up, so check that they reach each other").
			run("zeph heartbeat matrix"))
	case len(needed) > 0:
		c.Next = append(c.Next, startOrResume(v, "that they are waiting for", needed))
	default:
		c.Next = append(c.Next, startDown(v, ""))
	}
	c.Next = append(c.Next, pairs.advice(v)...)
	c.Next = append(c.Next, ifFailed(v, softstate.Awaited, softstate.MayHold)...)
	return c
}

// ifFailed returns what to do if the disks of the down OSDs have failed, for the first kind of need that any of them
// has.
func ifFailed(v *softstate.View, kinds ...softstate.Need) []advice {
	needs := v.Needs()
	for _, need := range kinds {
		if ids := softstate.WithNeed(needs, need); len(ids) > 0 {
			return []advice{ifFailedAdvice(need, ids[:min(len(ids), maxDetails)]...)}
		}
	}
	return nil
}

// ifFailedAdvice returns what to do if the disks of OSDs with this need have failed.
func ifFailedAdvice(need softstate.Need, ids ...osdmap.OSDID) advice {
	return endingIn(need.IfFailed(ids...), need.GiveUpCommand(ids...))
}

// startDown returns advice to start the OSDs that are down. The advice includes the given reason.
func startDown(v *softstate.View, why string) advice {
	var ids []osdmap.OSDID
	for id, o := range v.Map.OSDs() {
		if !o.Up {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return say("all OSDs are up, so check that they reach each other").run("zeph heartbeat matrix")
	}
	return startOrResume(v, "that are down"+why, ids)
}

// startOrResume returns advice to start down OSDs, or to resume them if any may be paused.
func startOrResume(v *softstate.View, which string, ids []osdmap.OSDID) advice {
	a := reviveAdvice("start the OSDs "+which+": "+status.OSDNames(ids), ids...)
	a.MayBePaused = slices.ContainsFunc(ids, v.MayBePaused)
	if a.MayBePaused {
		return a.within("resume or ", "")
	}
	return a
}

// answers reports whether a PG's primary can serve queries about the PG, meaning that it is up and has reported the PG.
func answers(v *softstate.View, pg osdmap.PGID) bool {
	p := v.PGs[pg]
	mapping, _ := v.Mappings.Table.PG(pg)
	return p != nil && p.Primary == mapping.ActingPrimary && v.IsUp(p.Primary, p.GID)
}

// pgText describes a PG, for the details of a check. It also returns the PG's mapping.
func pgText(v *softstate.View, pool *osdmap.Pool, pg osdmap.PGID, state string) (string, placement.Mapping) {
	mapping, _ := v.Mappings.Table.PG(pg)
	text := fmt.Sprintf("pg %v of %s is %s, acting %v", pg, pool.Name, state, status.IDs(mapping.ActingMembers()))
	if isShortOfShards(pool, &mapping) {
		text += ", " + shardsText(pool, &mapping)
	}
	return text, mapping
}

func checkDegraded(v *softstate.View, pgs []pgWithState) *check {
	c := &check{Code: "PG_DEGRADED", Severity: status.Warn}
	tooFew, noPlace, copies := 0, 0, uint64(0)
	left := redundancy{lostAt: lastLostAt(v.Map), isUninformed: isUninformed(v, pgs)}
	var unstall advice // for the first PG whose recovery is stalled
	// number of degraded PGs that are in erasure pools
	coded := 0
	var fewest fewestShards
	var ruleCheck string
	var d details
	for _, one := range pgs {
		pool, pg, state := one.pool, one.pg, one.state
		if !status.HasState(state, "degraded") && !status.HasState(state, "undersized") {
			continue
		}
		lacking := uint64(0)
		if p := v.PGs[pg]; p != nil {
			lacking = p.Degraded
		}
		copies += lacking
		if unstall.text == "" {
			unstall = stallAdvice(v.Stall(pg))
		}
		if code := ruleCheckOf(v, pg); code != "" {
			tooFew, ruleCheck = tooFew+1, code
		}
		mapping, _ := v.Mappings.Table.PG(pg)
		fewest.add(pool, pg, &mapping)
		lackingText := status.CopiesText(lacking)
		if pool.K > 0 {
			coded, lackingText = coded+1, units.CountText(int(lacking), "object shard")
		}
		if len(mapping.UpMembers()) < int(pool.Size) {
			noPlace++
		}
		left.add(v, one, &mapping)
		if d.next() {
			text, _ := pgText(v, pool, pg, state)
			if lacking > 0 {
				text += ", " + lackingText + " missing"
			}
			d.lines = append(d.lines, text)
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	counts := v.PGCounts()
	parts, counted := "replicas", "copies"
	switch {
	case coded == d.all:
		parts, counted = "shards", "shards"
	case coded > 0:
		parts, counted = "replicas and shards", "copies or shards"
	}
	c.Why = left.risk(&counts, &fewest, coded == d.all)
	if unstall.text == "" && recoveryFlag(v) == "" && counts.Unconfirmed == 0 && counts.Unfound+counts.Corrupt == 0 {
		c.Why += "; missing " + parts + " are recovered automatically if there are OSDs to hold them"
	}
	osds := v.OSDCounts()
	c.Next = []advice{run("zeph status")}
	switch {
	case tooFew == d.all && (len(osds.Down) == 0 || ruleCheck == "POOL_TOO_FEW_PLACES"):
		c.Next = append(c.Next, say("their pool's rule cannot place all replicas; see %s", ruleCheck))
	case osds.NoPlace && noPlace == d.all && len(osds.Down) > 0:
		c.Next = append(c.Next, startDown(v, ", because CRUSH finds no others for the missing "+parts))
	case slices.ContainsFunc(osds.Down, func(g status.Going) bool { return g.In }):
		c.Next = append(c.Next, startDown(v, ", which is faster than recovering their data"))
	case left.recovering > 0 && unstall.text == "":
		c.Next = append(c.Next, waitAdvice("wait", "recovery is in progress"))
	default:
		c.Next = append(c.Next,
			unstall.or(say("if recovery does not start, find out what the PGs wait for").run("zeph pg ls")))
	}
	all := counts.Copies
	if copies == 0 { // the PGs are empty, or recovery is just finishing
		c.Summary = aboutPGs(d.all, "has fewer "+counted+" than it should", "have fewer "+counted+" than they should")
		return c
	}
	c.Summary = fmt.Sprintf("%d of %d object %s missing (%s %%), in %s", copies, all, counted, status.Share(copies, all).Percent(), units.CountText(d.all, "PG"))
	return c
}

// checkCorruptCopies finds PG replicas that their OSD could not read at startup (protocol 5.11), or that have
// lost writes that no other replica has (5.19).
func checkCorruptCopies(v *softstate.View, pgs []pgWithState) *check {
	c := &check{
		Code: "PG_COPY_DAMAGED", Severity: status.Warn,
		Why: "an OSD could not read these replicas when it started, or has lost writes to them, so a disk, cable or memory is failing. Each counts as missing until it has been backfilled",
	}
	var look advice
	damaged, stuck := osdmap.NoOSD, osdmap.NoOSD
	remedy := waitAdvice("wait", "the replica is backfilled from the others automatically")
	var d details
	for _, one := range pgs {
		pool, pg, state := one.pool, one.pg, one.state
		p := v.PGs[pg]
		if p == nil || len(p.Anew) == 0 {
			continue
		}
		if d.all == 0 {
			damaged = p.Anew[0]
		}
		if look.text == "" && answers(v, pg) {
			look = run("zeph pg query %v", pg)
		}
		text := fmt.Sprintf("pg %v of %s is %s: the replica on %s is corrupt", pg, pool.Name, state, status.OSDNames(p.Anew))
		switch stall := v.Stall(pg); {
		case status.HasState(state, "down"), status.HasState(state, "incomplete"):
			stuck = p.Anew[0]
			text += " and may have held acknowledged writes that no reachable OSD has"
		case stall.Why != "":
			text += ", and is not backfilled because " + stall.Why
			remedy = stallAdvice(stall)
		case status.HasState(state, "active"):
			text += " and is being backfilled from the others"
		}
		d.add("%s", text)
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = aboutPGs(d.all, "has a corrupt replica", "have corrupt replicas"), d.list()
	c.Next = []advice{look.or(run("zeph osd tree"))}
	if stuck == osdmap.NoOSD {
		c.Next = append(c.Next, remedy)
	} else {
		c.Severity = status.Err
		c.Next = append(c.Next, say("start the OSDs that these PGs are waiting for"),
			say("if there are none, abandon that replica and any writes that only it had: stop %v, then run ", stuck).
				command("zeph osd lost %d --yes", int32(stuck)))
	}
	c.Next = append(c.Next, say("check the disk's error counters (smartctl -a DEVICE); if it is failing, drain and then replace it").
		run("zeph osd drain %d", int32(damaged)))
	return c
}
