package mon

import (
	"fmt"
	"slices"

	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate"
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
			next := "keep its disk until that is resolved, or accept the loss with --force"
			if v.Needs()[id] == softstate.Awaited {
				next = fmt.Sprintf("start %v; %s, and then repeat this command", id, softstate.Awaited.IfFailed(id))
			}
			return "", risk.Code.Errorf("replacing %v could lose data: %s; %s", id, risk.Text, next)
		}
		if err := checkNoOrphans(v, id); err != nil && !a.isTrue("force") {
			return "", err
		}
		text := fmt.Sprintf("%v is ready for its new disk: start it with an empty data directory", id)
		if w, ok := softstate.CrushWeight(d.m.Crush(), id); ok && w == 0 {
			text += fmt.Sprintf(", and give it a weight, because it has been drained: zeph crush weight %v WEIGHT", id)
		}
		return text, d.destroy(a, id)
	})
}

// okToStop extends query.OkToStop to OSDs that no longer serve a PG, but may be the only source for its recovery.
func okToStop(v *view, a args) (any, error) {
	ids, err := a.existingOSDs(v.Map)
	if err != nil {
		return nil, err
	}
	r := query.OkToStop(v.View, ids)
	if !r.OK && !r.Unavoidable {
		return r, nil
	}
	risks := risksOfLoss(v.View)
	findHolders(v.st, risks)
	blocked := r.Bad
	for _, risk := range risks {
		i := slices.IndexFunc(ids, func(id osdmap.OSDID) bool { return v.Map.IsUp(id) && risk.mayNeed(id) })
		if i < 0 {
			continue
		}
		r.OK, r.Unavoidable = false, false
		pg := risk.pg.String()
		if !slices.ContainsFunc(blocked, func(b status.PGRisk) bool { return b.PG == pg }) {
			why := fmt.Sprintf("it is %s, and may need the data on %v", v.PGState(risk.pg), ids[i])
			r.PGs, r.Bad = r.PGs+1, append(r.Bad, status.PGRisk{PG: pg, Why: why})
		}
	}
	return r, nil
}

// pgRisk describes a PG in which some objects may exist only outside the acting set.
type pgRisk struct {
	pg  osdmap.PGID
	why *wire.Error // Busy if the PG is only peering, so that the client retries
	// last epoch in which the PG is known to have been clean; defaults to its pool's creation epoch
	clean   osdmap.Epoch
	holders map[osdmap.OSDID]bool // OSDs that the PG has been mapped to since it was last clean; nil if unknown
}

func (r *pgRisk) mayNeed(id osdmap.OSDID) bool { return r.holders == nil || r.holders[id] }

// riskFor returns an error explaining why the given OSD may hold the only replica of some object, or nil if there is no
// such risk. If several PGs are at risk, it prefers a non-retryable error to wire.Busy.
func riskFor(risks []pgRisk, id osdmap.OSDID) (why *wire.Error) {
	for _, r := range risks {
		if r.mayNeed(id) {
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

// risksOfLoss returns the PGs whose acting OSDs are not known to have every object.
func risksOfLoss(v *softstate.View) (risks []pgRisk) {
	if why := v.WhyUnknown(); why != "" {
		return []pgRisk{{why: wire.Busy.Errorf("%s", why)}}
	}
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			id := osdmap.PGID{Pool: pool.ID, Seed: seed}
			r := v.RiskOf(&pool, id)
			if r.Why == "" {
				continue
			}
			risk := pgRisk{pg: id, why: wire.Denied.Errorf("%s", r.Why), clean: pool.Created}
			if r.Brief {
				risk.why.Code = wire.Busy
			}
			if p := v.PGs[id]; p != nil {
				risk.clean = max(risk.clean, p.Clean)
			}
			risks = append(risks, risk)
		}
	}
	return risks
}
