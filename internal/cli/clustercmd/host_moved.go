package clustercmd

import (
	"context"
	"errors"
	"fmt"

	"zeph/internal/cli/app"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// movement is the data that has changed its place since an epoch. It is computed as in zeph whatif, from two maps and
// the PGs' current sizes, so it can be reported after the data has moved.
type movement struct {
	Since      osdmap.Epoch `json:"since_epoch"`
	TotalBytes uint64       `json:"total_bytes"` // of all replicas in the pools that were compared
	*placement.Moves
}

func (m *movement) String() string {
	if m.Bytes == 0 {
		return "no data moved"
	}
	return fmt.Sprintf("moved %s of %s (%s %%) in %d of %s; the least possible was %s",
		render.Size(m.Bytes), render.Size(m.TotalBytes), status.Share(m.Bytes, m.TotalBytes).Percent(),
		m.Remapped, render.Plural(m.PGs, "PG"), render.Size(m.LeastBytes))
}

// currentPlacement returns the mappings and the sizes of all PGs.
func currentPlacement(ctx context.Context, c app.Commander) (*placement.Table, pgsizes.Sizes, error) {
	sizes, err := pgsizes.OfCluster(ctx, c)
	if err != nil {
		return nil, sizes, err
	}
	if sizes.Incomplete {
		return nil, sizes, errors.New("some OSDs have not reported to the leader yet")
	}
	m, err := c.Map(ctx)
	if err != nil {
		return nil, sizes, err
	}
	table, err := placement.NewTable(m)
	return table, sizes, err
}

// findMap looks up the map from before a change.
type findMap func(context.Context) (*osdmap.Map, error)

// movedSince returns what has moved since the map that find returns.
func movedSince(ctx context.Context, c app.Commander, find findMap) (*movement, error) {
	before, err := find(ctx)
	if err != nil {
		return nil, err
	}
	was, err := placement.NewTable(before)
	if err != nil {
		return nil, err
	}
	is, sizes, err := currentPlacement(ctx, c)
	if err != nil {
		return nil, err
	}
	moved := &movement{Since: before.Epoch(), Moves: placement.CompareTables(was, is, sizes.Of)}
	for pool := range is.Map().Pools() {
		if _, existed := before.Pool(pool.ID); !existed {
			continue
		}
		for seed := range pool.PGNum {
			moved.TotalBytes += sizes.Of(osdmap.PGID{Pool: pool.ID, Seed: seed}) * uint64(pool.Size)
		}
	}
	return moved, nil
}

// hostOutcome is what a command that has waited for data to move has to say.
type hostOutcome struct {
	Done    string         `json:"done"`
	OSDs    []osdmap.OSDID `json:"osds"`
	Moved   *movement      `json:"moved,omitempty"`
	Balance *evenness      `json:"balance,omitempty"`
}

func (o hostOutcome) print(a *app.App) error {
	line := o.Done
	if o.Balance != nil {
		line = o.Balance.String() + "\n" + line
	}
	if o.Moved != nil {
		line = o.Moved.String() + "\n" + line
	}
	return a.PrintSummary(app.Summary{Line: line, JSON: o})
}

// tryMovedSince is movedSince for a command that has already succeeded, so it only warns of an error, and returns nil.
func tryMovedSince(ctx context.Context, a *app.App, c app.Commander, find findMap) *movement {
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	moved, err := movedSince(ctx, c, find)
	if err != nil {
		a.Warn("cannot tell how much data moved: %v", err)
	}
	return moved
}
