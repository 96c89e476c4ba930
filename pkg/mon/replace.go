package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// osdReplace permanently abandons the stores of OSDs that are down, so that empty stores can take over their ids and
// CRUSH positions. Unlike osdDestroy, it does not wait for the replicas to be rebuilt elsewhere, which may be
// impossible in a small cluster. It only requires that no object exists solely on the old stores.
func osdReplace(v *view, d *draft, a args) (outcome, error) {
	risks := risksOfLoss(v.View)
	findHolders(v.st, risks)
	return eachOSD(d, a, "is already waiting for an empty store", func(id osdmap.OSDID, o *osdmap.OSD) (string, error) {
		risk := riskFor(risks, id)
		switch err := mustBeDown(id, o); {
		case err != nil:
			return "", err
		case o.Destroyed, o.Store.IsZero() && d.st.auth.entity(id.String()) == nil:
			return "", nil
		case !a.isTrue("yes"):
			return "", fmt.Errorf("the store of %v would be given up permanently; to confirm, add --yes", id)
		case v.Map.IsUp(id):
			// This draft marks the OSD down, so the reported PG states still assume that it is up.
			return "", wire.Busy.Errorf("%v has only just gone down", id)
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

// pgRisk describes a PG in which some objects may exist only on OSDs that are down.
type pgRisk struct {
	pg  osdmap.PGID
	why *wire.Error // Busy if the PG is only peering, so that the client retries
	// last epoch in which the PG is known to have been clean; defaults to its pool's creation epoch
	clean   osdmap.Epoch
	holders map[osdmap.OSDID]bool // OSDs that the PG has been mapped to since it was last clean; nil if unknown
}

// riskFor returns an error explaining why the given OSD may hold the only replica of some object, or nil if there is no
// such risk. If several PGs are at risk, it prefers a non-retryable error to wire.Busy.
func riskFor(risks []pgRisk, id osdmap.OSDID) (why *wire.Error) {
	for _, r := range risks {
		if r.holders == nil || r.holders[id] {
			if why = r.why; why.Code != wire.Busy {
				break
			}
		}
	}
	return why
}

// maxHolderWork bounds the work done by findHolders, because the leader is blocked while it runs. Replaying one map
// costs one unit for each OSD plus one for each PG at risk.
const maxHolderWork = 100_000

// findHolders replays the map history to set each risk's holders: the OSDs that the PG has been mapped to since it was
// last clean. A clean PG has every object on its acting set, so only those OSDs can hold data that the PG needs. The
// OSDs that peering reports as blocking are not sufficient, because they cover only one past interval. The holders
// field stays nil if the required maps have been trimmed or would take too long to replay.
func findHolders(st *State, risks []pgRisk) {
	if len(risks) == 0 {
		return
	}
	reach := osdmap.Epoch(maxHolderWork / (st.m.MaxOSD() + len(risks)))
	first := st.Epoch() + 1
	for i, r := range risks {
		if st.base.Epoch() <= r.clean && r.clean <= st.Epoch() && st.Epoch()-r.clean < reach {
			risks[i].holders, first = make(map[osdmap.OSDID]bool), min(first, r.clean)
		}
	}
	var scratch placement.Scratch
	for m, ok := st.MapAt(first); ok; m = st.next(m) {
		mapper, err := placement.New(m)
		for i, r := range risks {
			pool, exists := m.Pool(r.pg.Pool)
			switch {
			case r.holders == nil || m.Epoch() < r.clean:
			case err != nil || !exists:
				risks[i].holders = nil
			default:
				// PGOf yields the PG's ancestor in epochs before the PG was split off
				at := mapper.Map(&scratch, &pool, pool.PGOf(r.pg.Seed))
				for _, id := range slices.Concat(at.Up, at.Acting) {
					r.holders[id] = true
				}
			}
		}
		if m.Epoch() == st.Epoch() {
			return
		}
	}
}

// risksOfLoss returns the PGs in which some objects may exist only on OSDs that are down.
func risksOfLoss(v *soft.View) (risks []pgRisk) {
	if why := v.WhyUnknown(); why != "" {
		return []pgRisk{{why: wire.Busy.Errorf("%s", why)}}
	}
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			id := osdmap.PGID{Pool: pool.ID, Seed: seed}
			state, p := v.PGState(id), v.PGs[id]
			has := func(words ...string) bool {
				return slices.ContainsFunc(words, func(w string) bool { return status.HasState(state, w) })
			}
			risk, why := pgRisk{pg: id, clean: pool.Created}, ""
			if p != nil {
				risk.clean = max(risk.clean, p.Clean)
			}
			switch {
			case has("stale", "down", "incomplete"):
				why = "no OSD that is up is known to have its newest writes"
			case !has("active", "peered"):
				risk.why = wire.Busy.Errorf("pg %v of pool %s is %s", id, pool.Name, state)
			case p.Unfound > 0:
				why = "some of its objects are on no OSD that is up"
			case p.PGStat.Damaged > 0:
				why = "some of its remaining replicas are corrupt"
			case len(p.Acting) < int(pool.K):
				why = fmt.Sprintf("the OSDs that are up have fewer than the %d shards that reads need", pool.K)
			case pool.K > 0 && (p.InDoubt > 0 || has("recovering", "recovery_wait")):
				why = "some of its objects may have too few shards on the OSDs that are up"
			case has("recovering", "recovery_wait") && (p.Uncounted || v.OSD(p.Primary).Lacks != 0):
				// An object is reported as unfound only after recovery has tried to fetch it, so a primary that is
				// still missing objects is also a risk. Such a primary sets Uncounted. Some older releases never set
				// that flag, so a recovering primary that runs an older release is always treated as a risk.
				why = "its primary has not recovered every object yet"
			}
			if why != "" {
				risk.why = wire.Denied.Errorf("pg %v of pool %s is %s, and %s", id, pool.Name, state, why)
			}
			if risk.why != nil {
				risks = append(risks, risk)
			}
		}
	}
	return risks
}
