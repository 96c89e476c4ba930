package mon

import (
	"maps"
	"slices"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// maxPrimed bounds what priming adds to an epoch. The primaries of any further PGs request their pg_temps themselves.
const maxPrimed = 4096

// primeTemps keeps the clean PGs that the draft moves on the OSDs that have their data (protocol 10.6). Their primaries
// would ask for that anyway, but only after a round of peering, during which clients wait.
func (l *leader) primeTemps(d *draft) {
	if !l.c.cfg.PrimesTemps || !d.changed || d.st.m == nil || !remaps(d.c) {
		return
	}
	temps := l.tempsToPrime(d)
	if len(temps) == 0 {
		return
	}
	if err := d.edit(func(c *osdmap.Change) { maps.Copy(c.PGTemp, temps) }); err != nil {
		l.c.log(core.Warn, "cannot prime pg_temp entries", "epoch", d.m.Epoch(), "err", err)
	}
}

func (l *leader) tempsToPrime(d *draft) map[osdmap.PGID][]osdmap.OSDID {
	view, before := l.view(), l.mappings.Table
	after := d.tableFrom(before)
	temps := map[osdmap.PGID][]osdmap.OSDID{}
	for pool := range d.m.Pools() {
		old, existed := before.Map().Pool(pool.ID)
		keepsShape := existed && old.Size == pool.Size && old.PGNum == pool.PGNum
		if !keepsShape || pool.K > 0 {
			continue
		}
		for seed, at := range after.Pool(pool.ID) {
			pg, acting := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}, before.Pool(pool.ID)[seed].Acting
			_, hasTemp := d.m.PGTemp(pg)
			gainsOSD := slices.ContainsFunc(at.Up, func(id osdmap.OSDID) bool { return !slices.Contains(acting, id) })
			staysUp := !slices.ContainsFunc(acting, func(id osdmap.OSDID) bool { return !d.m.IsUp(id) })
			if hasTemp || !gainsOSD || !staysUp || len(acting) != int(pool.Size) {
				continue
			}
			if status.HasState(view.PGState(pg), "clean") && view.PGs[pg].Objects > 0 {
				temps[pg] = withBestPrimary(acting, at.Up)
			}
			if len(temps) == maxPrimed {
				return temps
			}
		}
	}
	return temps
}

// withBestPrimary returns an acting set, led by a primary that peering will keep: the first OSD of the up set if
// possible, and otherwise preferably the current primary, provided that it is in the up set.
func withBestPrimary(acting, up []osdmap.OSDID) []osdmap.OSDID {
	for _, id := range slices.Concat(up[:1], acting) {
		if i := slices.Index(acting, id); i >= 0 && slices.Contains(up, id) {
			return slices.Concat(acting[i:i+1], acting[:i], acting[i+1:])
		}
	}
	return acting
}
