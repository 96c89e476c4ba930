package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// osdReplace gives up the stores of OSDs that are down, so that empty stores can take over their ids and CRUSH
// positions. Unlike osdDestroy, it does not wait until the replicas have been rebuilt elsewhere, which a small cluster
// cannot do. It only requires that the OSDs that are up have every object.
func osdReplace(v *view, d *draft, a args) (outcome, error) {
	risk := riskOfLoss(v.View)
	return eachOSD(d, a, "is already waiting for an empty store", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		switch err := mustBeDown(id, o); {
		case err != nil:
			return "", err
		case o.Destroyed, o.Store.IsZero() && d.st.auth.entity(id.String()) == nil:
			return "", nil
		case !a.isTrue("yes"):
			return "", fmt.Errorf("the store of %v would be given up permanently; to confirm, add --yes", id)
		case v.Map.IsUp(id):
			return "", wire.Busy.Errorf("%v has only just gone down", id) // the PG states still count on it
		case risk != nil && !o.Store.IsZero() && !a.isTrue("force"):
			return "", risk.Code.Errorf("replacing %v could lose data: %s; keep its disk until that is resolved, or accept the loss with --force", id, risk.Text)
		}
		text := fmt.Sprintf("%v is ready for its new disk: start it with an empty data directory", id)
		if w, ok := soft.CrushWeight(d.m.Crush(), id); ok && w == 0 {
			text += fmt.Sprintf(", and give it a weight, because it has been drained: zeph crush weight %v WEIGHT", id)
		}
		return text, d.destroy(a, id)
	})
}

// riskOfLoss explains why some object may exist only on OSDs that are down, or returns nil if none does. Every PG
// counts, because the map does not show which OSDs held a PG in earlier intervals. The error is Busy if the PGs are
// only peering, so that the client retries.
func riskOfLoss(v *soft.View) *wire.Error {
	if why := v.WhyUnknown(); why != "" {
		return wire.Busy.Errorf("%s", why)
	}
	var undecided *wire.Error
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			id := osdmap.PGID{Pool: pool.ID, Seed: seed}
			state, p := v.PGState(id), v.PGs[id]
			has := func(words ...string) bool {
				return slices.ContainsFunc(words, func(w string) bool { return status.HasState(state, w) })
			}
			why := ""
			switch {
			case has("stale", "down", "incomplete"):
				why = "no OSD that is up is known to have its newest writes"
			case !has("active", "peered"):
				undecided = wire.Busy.Errorf("pg %v of pool %s is %s", id, pool.Name, state)
			case p.Unfound > 0:
				why = "some of its objects are on no OSD that is up"
			case p.PGStat.Damaged > 0:
				why = "some of its remaining replicas are corrupt"
			case has("recovering", "recovery_wait") && (p.Uncounted || v.OSD(p.Primary).Lacks != 0):
				// An object counts as unfound only after recovery has tried it. Uncounted shows that the primary is
				// missing objects, but not every older release reports it.
				why = "its primary has not recovered every object yet"
			}
			if why != "" {
				return wire.Denied.Errorf("pg %v of pool %s is %s, and %s", id, pool.Name, state, why)
			}
		}
	}
	return undecided
}
