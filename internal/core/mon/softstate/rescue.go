package softstate

import (
	"slices"

	"zeph/internal/core/balance"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Transfers returns the incomplete replicas of the active PGs.
func (v *View) Transfers() []balance.Transfer {
	var all []balance.Transfer
	for pool := range v.Map.Pools() {
		for seed, at := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			if !v.isActive(pg) || hasAny(v.PGs[pg].State, "clean") {
				continue
			}
			if t := v.transferOf(&pool, pg, &at); len(t.To) > 0 {
				all = append(all, t)
			}
		}
	}
	return all
}

func (v *View) transferOf(pool *osdmap.Pool, pg osdmap.PGID, at *placement.Mapping) balance.Transfer {
	p := v.PGs[pg]
	t := balance.Transfer{
		PG: pg, Lacking: p.Lacking, Rejected: v.TooFullFor(pg), Degraded: hasAny(p.State, "degraded", "undersized"),
	}
	// The count of degraded objects includes the replicas that have no OSD to go to.
	homeless := p.Objects * uint64(max(0, int(pool.Size)-len(holders(at))))
	missing := max(p.Degraded+p.Misplaced, homeless) - homeless
	for _, id := range at.UpMembers() {
		isBehind := !slices.Contains(at.Acting, id) || slices.Contains(p.Lacking, id)
		if (isBehind && missing > 0) || slices.Contains(t.Rejected, id) {
			t.To = append(t.To, id)
		}
	}
	t.Left = p.shardBytes(pool)
	if all := p.Objects * uint64(len(t.To)); missing < all {
		t.Left = t.Left / all * missing
	}
	return t
}

// adviceEffort limits the (PG, target OSD) pairs that BalancerWouldRelieve tries, because health checks run often.
const adviceEffort = 50_000

// BalancerWouldRelieve reports whether the balancer is off, and is known to have a move that relieves one of the OSDs.
func (v *View) BalancerWouldRelieve(ids []osdmap.OSDID) bool {
	if v.BalancerOn {
		return false
	}
	in := v.BalanceInput()
	if r := balance.NewRescue(in, v.Transfers(), balance.Options{MaxMoves: 1}); r != nil {
		if plan := r.Run(adviceEffort); plan != nil && len(plan.Moves) > 0 {
			return true
		}
	}
	return v.WhyNotRebalance() == "" && balance.CanRelieve(in, ids, adviceEffort)
}
