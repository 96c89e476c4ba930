package pgsizes

import (
	"context"

	"zeph/pkg/cli/app"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// OfCluster returns the size of one replica or shard of each PG, as reported by its primary.
func OfCluster(ctx context.Context, c app.Commander) (Sizes, error) {
	list, err := app.Ask[struct {
		PGs []struct {
			PG    string `json:"pg"`
			Bytes uint64 `json:"bytes"`
			K     uint64 `json:"k"`
		} `json:"pgs"`
		Known bool `json:"known"`
	}](ctx, c, "pg dump", nil)
	if err != nil {
		return Sizes{}, err
	}
	byPG := make(map[osdmap.PGID]uint64, len(list.PGs))
	for _, p := range list.PGs {
		pg, err := osdmap.ParsePGID(p.PG)
		if err != nil {
			return Sizes{}, err
		}
		byPG[pg] = p.Bytes / max(p.K, 1)
	}
	return Sizes{Of: func(pg osdmap.PGID) uint64 { return byPG[pg] }, Incomplete: !list.Known}, nil
}

// Averages assigns each PG the average size for its pool. On clusters with many PGs this is much faster than
// OfCluster, and the totals are nearly the same.
func Averages(ctx context.Context, c app.Commander) (Sizes, error) {
	df, err := app.Ask[status.DF](ctx, c, "df", nil)
	if err != nil {
		return Sizes{}, err
	}
	byPool := make(map[osdmap.PoolID]uint64)
	for _, p := range df.Pools {
		byPool[p.ID] = p.StoredBytes / uint64(max(p.PGs, 1)) / uint64(max(p.K, 1))
	}
	return Sizes{Of: func(pg osdmap.PGID) uint64 { return byPool[pg.Pool] }, Incomplete: !df.Known}, nil
}
