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

// Activity returns what the PGs are doing, as far as it matters to the balancer.
func (v *View) Activity() balance.Activity {
	return balance.Activity{Table: v.Mappings.Table, Of: func(pg osdmap.PGID) balance.PGState {
		p := v.PGs[pg]
		if p == nil {
			return balance.PGState{}
		}
		return balance.PGState{State: p.State, IsActive: v.isActive(pg), Objects: p.Objects, Misplaced: p.Misplaced}
	}}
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
