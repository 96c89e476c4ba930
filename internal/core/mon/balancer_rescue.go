package mon

import (
	"slices"
	"time"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// rescueEvery is how often the balancer looks for replicas that do not fit. It is short, so that they are redirected
// before they have filled their OSD.
const rescueEvery = time.Second

// startRescue starts a round that redirects the replicas that do not fit, if there are any (protocol 22.6). Unlike other
// rounds, it does not wait for degraded PGs or growing pools, because those may be waiting for it.
func (b *balancer) startRescue(st *State, v *softstate.View) {
	if v.WhyNotRemap() != "" {
		return
	}
	b.nextRescue = v.Now.Mono + rescueEvery
	transfers := v.Transfers()
	if len(transfers) == 0 {
		return
	}
	_, budget := v.MoveBudget()
	in := v.BalanceInput()
	opt := balance.Options{MaxMoves: int(st.number("balancer_max_moves")), MaxBytes: max(budget, 1)}
	if search := balance.NewRescue(in, transfers, opt); search != nil {
		b.round = &balanceRound{search: search, epoch: v.Epoch(), table: in.Table, opt: opt, transfers: transfers}
	}
}

func (r *balanceRound) isRescue() bool { return r.transfers != nil }

// hasArrived reports whether a replica of a PG in a rescue's plan has been completed during the search.
func (r *balanceRound) hasArrived(v *softstate.View) bool {
	incomplete := func(transfers []balance.Transfer, pg osdmap.PGID) []osdmap.OSDID {
		if i := slices.IndexFunc(transfers, func(t balance.Transfer) bool { return t.PG == pg }); i >= 0 {
			return transfers[i].To
		}
		return nil
	}
	now := v.Transfers()
	return slices.ContainsFunc(r.result.Moves, func(m balance.Move) bool {
		return !slices.Equal(incomplete(r.transfers, m.PG), incomplete(now, m.PG))
	})
}
