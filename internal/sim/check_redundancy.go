package sim

import (
	"fmt"
	"math"
	"slices"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

const lowersRedundancy = "planned movement lowers redundancy (I11)"

// redundancyChecker checks that planned movement does not lower redundancy.
type redundancyChecker struct {
	checker
	calm calm
	// The first epoch after the norecover flag was last set. It is the maximum while the flag is set.
	recoversFrom osdmap.Epoch
}

// calm describes a failure-free period that started with every PG clean. Any data movement in such a period is
// rebalancing rather than recovery from a failure.
type calm struct {
	// incarnation of each OSD that has been up during the period; nil outside a calm period
	incarnations map[int]incarnation
	since        osdmap.Epoch             // the newest epoch when the period started
	sizes        map[osdmap.PoolID]uint32 // each pool's size when the period started
	short        map[osdmap.PGID]bool     // the PGs for which a real map had too few OSDs at that time
}

// incarnation identifies one lifetime of an OSD daemon, by its process start count and its gid in the OSD map.
type incarnation struct {
	starts int
	gid    uint64
}

// trackCalm ends the current failure-free period (see calm) if something has failed, and starts a new one once all PGs
// are intact.
func (ck *redundancyChecker) trackCalm() {
	m := ck.c.state().Map()
	ck.recoversFrom = min(ck.recoversFrom, m.Epoch())
	if m.Has(osdmap.FlagNoRecover) {
		ck.recoversFrom = math.MaxUint32
	}
	if ck.calm.incarnations == nil {
		isReady := func(id osdmap.PGID) bool { return ck.c.isIntact(id) || ck.c.isSettledShort(id) }
		if ck.budget.hasFaultyDisk() || !ck.c.everyPG(isReady) {
			return
		}
		ck.calm = calm{incarnations: make(map[int]incarnation), since: m.Epoch(), sizes: make(map[osdmap.PoolID]uint32)}
		for pool := range m.Pools() {
			ck.calm.sizes[pool.ID] = pool.Size
		}
		ck.calm.short = make(map[osdmap.PGID]bool)
		for _, id := range ck.c.allPGs() {
			if !ck.c.isIntact(id) {
				ck.calm.short[id] = true
			}
		}
	}
	failed := ck.budget.hasFaultyDisk()
	for id, o := range ck.c.osds {
		inMap, _ := m.OSD(osdmap.OSDID(id))
		now := incarnation{o.starts, inMap.GID}
		healthy := inMap.Up && o.Up() && !o.disk.corruptMetadata && o.twin == nil && !o.hasFailedReplica()
		before, wasUp := ck.calm.incarnations[id]
		restarted := wasUp && now != before
		unwell := !healthy && (wasUp || inMap.Up)
		if restarted || unwell {
			failed = true
		} else if healthy {
			ck.calm.incarnations[id] = now
		}
	}
	for pool := range m.Pools() {
		if size, known := ck.calm.sizes[pool.ID]; known && size != pool.Size {
			failed = true
		}
	}
	// Once the short PGs have recovered, a new period covers them too.
	if failed || (len(ck.calm.short) > 0 && ck.c.allIntact()) {
		ck.calm = calm{}
	}
}

// checkRedundancy checks that an active PG keeps its full redundancy during a failure-free period (I11). The PG must
// have a full acting set and must not report that it is degraded, and every acting OSD must store every acknowledged
// write.
func (ck *redundancyChecker) checkRedundancy(pgid osdmap.PGID, p *pg.PG, acked []write) {
	size, isCalm := ck.calm.sizes[pgid.Pool]
	if !isCalm || ck.calm.short[pgid] {
		return
	}
	if p.Epoch() < ck.calm.since { // a partitioned former primary may still consider itself active
		return
	}
	iv := &p.History().Interval
	if slices.ContainsFunc(iv.Acting, func(m wire.PGMember) bool { return !slices.Contains(iv.Up, m.OSD) }) {
		ck.c.countRareState("pg moves while nothing has failed")
	}
	report := func(text, object string) bool {
		return ck.violation(lowersRedundancy, fmt.Sprintf("pg %v, interval %v: %s", pgid, iv.First, text), subject{pgid, object})
	}
	if len(iv.Acting) < int(size) {
		report(fmt.Sprintf("%d of %d replicas are acting", len(iv.Acting), size), "")
		return
	}
	for _, w := range acked {
		if w.version.Epoch > p.Epoch() { // the PG has moved on, and this OSD has not heard of it yet
			continue
		}
		for _, m := range iv.Acting {
			// Tolerate a zero version, because an object has no version while recovery is overwriting it chunk by
			// chunk. That can happen here when recovery completes a newer write that was interrupted.
			info, err := ck.c.osds[m.OSD].Store().Stat(ck.c.keyOf(w.object))
			outdated := info.Version != (store.Version{}) && info.Version.Compare(store.Version(w.version)) < 0
			if err != nil || outdated {
				if ck.isSuperseded(pgid, iv.First) || report(fmt.Sprintf("%v is acting without %v of %s", m.OSD, w.version, w.object), w.object) {
					return
				}
			}
		}
	}
	// A full disk or the norecover flag can block the recovery of an interrupted write, in which case the PG must
	// report that it is degraded (10.7).
	wasLimited := func(m wire.PGMember) bool { return ck.c.osds[m.OSD].wasLimited }
	mayStall := slices.ContainsFunc(iv.Acting, wasLimited) || p.Epoch() < ck.recoversFrom
	if state := p.State(); status.HasState(state, "degraded") && !mayStall {
		report("it is "+state, "")
	}
}

// isSuperseded reports whether a PG has been active in a later interval. A partitioned primary does not hear of that,
// and its members are no longer acting, so they may have removed their replicas. The later interval is checked instead.
func (ck *redundancyChecker) isSuperseded(pgid osdmap.PGID, interval osdmap.Epoch) bool {
	for id := range ck.c.osds {
		if h := ck.c.pgHistory(id, pgid); h != nil && h.HistoryLES > interval {
			return true
		}
	}
	return false
}
