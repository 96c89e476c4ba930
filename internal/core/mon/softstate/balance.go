package softstate

import (
	"fmt"
	"slices"

	"zeph/internal/core/balance"
	"zeph/internal/core/headroom"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The values of pg_autoscale_mode other than off.
const (
	AutoscaleWarn = "warn"
	AutoscaleOn   = "on"
)

// BalanceInput returns the balancer's view of the cluster. An OSD's load is computed from the map and the PG sizes, so
// it includes data that is still waiting to be backfilled to the OSD. Actual disk usage is used only to limit how much
// data an OSD may receive.
func (v *View) BalanceInput() balance.Input {
	in := balance.Input{Table: v.Mappings.Table, Disks: make(map[osdmap.OSDID]balance.Disk)}
	limits := headroom.Of(v.Map)
	for id, o := range v.OSDs {
		disk := balance.Disk{Size: o.Beacon.Size, Used: o.Beacon.Used}
		if disk.Size > 0 {
			disk.Limit = limits.RecoveryLimit(disk.Size)
			in.Disks[id] = disk
		}
	}
	in.Bytes = func(pg osdmap.PGID) uint64 {
		if p := v.PGs[pg]; p != nil {
			pool, _ := v.Map.Pool(pg.Pool)
			return p.shardBytes(&pool)
		}
		return 0
	}
	return in
}

// RunningBackfills returns the PGs whose backfill is copying data, or has copied some and waits to continue. Remapping
// them would throw that work away.
func (v *View) RunningBackfills() map[osdmap.PGID]bool {
	running := make(map[osdmap.PGID]bool)
	for pg, p := range v.PGs {
		if !hasAny(p.State, "backfilling", "backfill_wait") {
			continue
		}
		mapping, _ := v.Mappings.Table.PG(pg)
		isPartlyDone := p.Misplaced > 0 && p.Misplaced < p.Objects*v.newcomers(mapping.Up, mapping.Acting)
		if isPartlyDone || status.HasState(p.State, "backfilling") {
			running[pg] = true
		}
	}
	return running
}

// UnplannablePGs returns the PGs that even a plan for a change of the placement leaves alone: the ones that are not
// active, that are recovering missing replicas, or whose backfill has at most a quarter left.
func (v *View) UnplannablePGs() map[osdmap.PGID]bool {
	all := make(map[osdmap.PGID]bool)
	for pool := range v.Map.Pools() {
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			p := v.PGs[pg]
			if !v.isActive(pg) || hasAny(p.State, "degraded", "undersized") {
				all[pg] = true
			} else if whole := p.Objects * v.newcomers(mapping.Up, mapping.Acting); whole > 0 && p.Misplaced <= whole/4 {
				all[pg] = true
			}
		}
	}
	return all
}

// MayStay reports whether a PG has data, and all of its replicas, so that it loses nothing by waiting for a plan.
func (v *View) MayStay(pg osdmap.PGID) bool {
	p := v.PGs[pg]
	if p == nil || p.Objects == 0 || hasAny(p.State, "degraded", "undersized") {
		return false
	}
	pool, _ := v.Map.Pool(pg.Pool)
	mapping, _ := v.Mappings.Table.PG(pg)
	return len(mapping.UpMembers()) == int(pool.Size) && len(mapping.ActingMembers()) == int(pool.Size)
}

// WhyNotRebalance returns what the balancer is waiting for, as a phrase that completes the sentence "the balancer waits
// …". It returns "" if the balancer may move data.
func (v *View) WhyNotRebalance() string {
	if why := v.WhyNotRemap(); why != "" {
		return why
	}
	if n := v.countPGs(func(pg osdmap.PGID) bool { return hasAny(v.PGs[pg].State, "degraded", "undersized") }); n > 0 {
		return "for " + units.CountText(n, "degraded PG") + " to recover"
	}
	return ""
}

// WhyNotRemap is like WhyNotRebalance, but for redirecting replicas that do not fit, which degraded PGs do not hold up.
func (v *View) WhyNotRemap() string {
	for _, f := range []osdmap.Flags{osdmap.FlagNoRebalance, osdmap.FlagNoBackfill, osdmap.FlagNoRecover} {
		if v.Map.Has(f) {
			return fmt.Sprintf("while the flag %v is set", f)
		}
	}
	return v.WhyNotActive()
}

// WhyNotActive is like WhyNotRebalance, but waits only for PGs that are not active.
func (v *View) WhyNotActive() string {
	if n := v.countPGs(func(pg osdmap.PGID) bool { return !v.isActive(pg) }); n > 0 {
		return "for " + units.CountText(n, "PG") + " to become active"
	}
	return ""
}

// IsClean reports whether all PGs are known to be active and clean.
func (v *View) IsClean() bool {
	return v.countPGs(func(pg osdmap.PGID) bool { return !v.isActive(pg) || !status.HasState(v.PGs[pg].State, "clean") }) == 0
}

func (v *View) countPGs(counts func(osdmap.PGID) bool) int {
	n := 0
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			if counts(osdmap.PGID{Pool: pool.ID, Seed: seed}) {
				n++
			}
		}
	}
	return n
}

// TooFewPGs returns advice for each pool that has the given autoscale mode and at most a quarter of its ideal pg_num.
func (v *View) TooFewPGs(mode string) []balance.Advice {
	for _, m := range v.Autoscale {
		if m == mode {
			opt := balance.AdviceOptions{PGsPerOSD: v.Settings.TargetPGsPerOSD, MinPGNum: v.Settings.DefaultPGNum}
			return slices.DeleteFunc(balance.Advise(v.BalanceInput(), opt), func(a balance.Advice) bool {
				return !a.Urgent || v.Autoscale[a.Pool] != mode
			})
		}
	}
	return nil
}
