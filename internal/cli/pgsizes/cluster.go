package pgsizes

import (
	"cmp"
	"context"

	"zeph/internal/cli/app"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// OfCluster returns the size of one replica or shard of each PG, as reported by its primary.
func OfCluster(ctx context.Context, c app.Commander) (Sizes, error) {
	list, err := app.Ask[status.PGList](ctx, c, "pg dump", nil)
	if err != nil {
		return Sizes{}, err
	}
	byPG := make(map[osdmap.PGID]*status.PG, len(list.PGs))
	for i := range list.PGs {
		pg, err := osdmap.ParsePGID(list.PGs[i].PG)
		if err != nil {
			return Sizes{}, err
		}
		byPG[pg] = &list.PGs[i]
	}
	return sizesBy(byPG, func(pg osdmap.PGID) osdmap.PGID { return pg }, list.Known), nil
}

// Averages assigns each PG the average size for its pool. On clusters with many PGs this is much faster than
// OfCluster, and the totals are nearly the same.
func Averages(ctx context.Context, c app.Commander) (Sizes, error) {
	df, err := app.Ask[status.DF](ctx, c, "df", nil)
	if err != nil {
		return Sizes{}, err
	}
	byPool := make(map[osdmap.PoolID]*status.PG)
	for _, p := range df.Pools {
		n := uint64(max(p.PGs, 1))
		byPool[p.ID] = &status.PG{
			K: int(p.K), Objects: (p.Objects + n - 1) / n, Bytes: (p.StoredBytes - p.OmapBytes) / n,
			OmapBytes: p.OmapBytes / n, Footprint: (p.Footprint + n - 1) / n,
		}
	}
	return sizesBy(byPool, func(pg osdmap.PGID) osdmap.PoolID { return pg.Pool }, df.Known), nil
}

// sizesBy returns sizes that look up each PG in stats. A PG without an entry is empty.
func sizesBy[K comparable](stats map[K]*status.PG, keyOf func(osdmap.PGID) K, isComplete bool) Sizes {
	empty := new(status.PG)
	s := Sizes{
		Of:         func(pg osdmap.PGID) uint64 { return cmp.Or(stats[keyOf(pg)], empty).TransferBytes() },
		onDisk:     func(pg osdmap.PGID) uint64 { return cmp.Or(stats[keyOf(pg)], empty).DiskBytes() },
		Incomplete: !isComplete,
	}
	for _, p := range stats {
		s.Unmeasured = s.Unmeasured || !p.IsMeasured()
	}
	return s
}

// OnDisk returns the space that one replica or shard of each PG occupies, whereas Of is what is sent to copy it.
func (s *Sizes) OnDisk() placement.Bytes {
	if s.onDisk == nil {
		return s.Of
	}
	return s.onDisk
}
