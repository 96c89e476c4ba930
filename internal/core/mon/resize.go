package mon

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// setPGTarget sets a pool's target for pg_num or pgp_num. As in Ceph, pgp_num tracks pg_num unless it was set
// explicitly.
func setPGTarget(p *osdmap.Pool, key string, n uint32) error {
	pgs, placed := p.TargetPGNum(), p.TargetPGPNum()
	switch {
	case key == "pg_num" && n == pgs, key == "pgp_num" && n == placed:
		return nil
	case p.Flags&osdmap.PoolNoPGChange != 0:
		return fmt.Errorf("it has the flag nopgchange; to clear it: zeph pool set %s nopgchange false", shell.Quote(p.Name))
	case key == "pgp_num" && (n < 1 || n > pgs):
		return fmt.Errorf("pgp_num %d: must be 1 to pg_num, which is %d", n, pgs)
	case key == "pgp_num":
		placed = n
	case n < p.PGNum:
		return fmt.Errorf("pg_num %d: it is %d, and cannot be lowered because Zeph splits PGs but does not merge them; "+
			"to have fewer, create a new pool and copy the objects", n, p.PGNum)
	case placed == pgs:
		pgs, placed = n, n
	default:
		pgs, placed = n, min(placed, n)
	}
	p.PGNumTarget, p.PGPNumTarget = 0, 0
	if pgs != p.PGNum {
		p.PGNumTarget = pgs
	}
	if placed != p.PGPNum {
		p.PGPNumTarget = placed
	}
	return nil
}

// resizingPools returns the pools that have not reached their PG count targets, least recently advanced first.
func resizingPools(m *osdmap.Map) []osdmap.Pool {
	var pools []osdmap.Pool
	for p := range m.Pools() {
		if p.Resizing() {
			pools = append(pools, p)
		}
	}
	slices.SortStableFunc(pools, func(a, b osdmap.Pool) int { return cmp.Compare(a.LastChange, b.LastChange) })
	return pools
}

// resize is an intent that advances one pool by one step towards its pg_num and pgp_num targets (protocol 14.19). Pools
// take turns, because the per-step limits are shared among them.
type resize struct{}

func (*resize) absorb(_ *leader, other intent) bool { _, same := other.(*resize); return same }
func (*resize) cancel(*leader, *wire.Error)         {} // the next tick tries again

func (*resize) plan(l *leader, d *draft) verdict {
	if d.changed {
		return later // retry in a later draft, because the PG reports do not reflect this draft's map changes
	}
	v := l.view()
	for _, pool := range resizingPools(v.Map) {
		step := v.NextStep(&pool)
		if step.Waits != "" {
			continue
		}
		next := pool
		next.PGNum, next.PGPNum = step.PGNum, step.PGPNum
		next.PGNumTarget, next.PGPNumTarget = pool.TargetPGNum(), pool.TargetPGPNum()
		err := d.edit(func(c *osdmap.Change) {
			c.Pools = append(c.Pools, next)
			dropMovedUpmaps(c, d.m, &pool, &next)
		})
		if err != nil {
			l.c.log(core.Error, "a pool cannot be resized", "pool", pool.Name, "err", err)
			continue
		}
		key, from, to, target := "pg_num", pool.PGNum, next.PGNum, next.PGNumTarget
		if from == to {
			key, from, to, target = "pgp_num", pool.PGPNum, next.PGPNum, next.PGPNumTarget
		}
		text := fmt.Sprintf("pool %s: %s %d → %d, target %d", pool.Name, key, from, to, target)
		d.note("info", l.c.entity.String(), text)
		return planned
	}
	return done
}

// dropMovedUpmaps removes the upmaps of the PGs whose placement seed differs between the before and after versions of a
// pool, because those upmaps were corrections to the old CRUSH mapping.
func dropMovedUpmaps(c *osdmap.Change, m *osdmap.Map, before, after *osdmap.Pool) {
	moves := func(pg osdmap.PGID) bool {
		return pg.Pool == before.ID && placement.Seed(before, pg) != placement.Seed(after, pg)
	}
	for pg := range m.AllUpmaps() {
		if moves(pg) {
			c.Upmap[pg] = nil
		}
	}
	for pg := range m.AllUpmapItems() {
		if moves(pg) {
			c.UpmapItems[pg] = nil
		}
	}
	for pg := range m.AllUpmapPrimaries() {
		if moves(pg) {
			c.UpmapPrimary[pg] = osdmap.NoOSD
		}
	}
}
