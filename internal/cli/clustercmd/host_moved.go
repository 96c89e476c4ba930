package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
	m, err := app.NewestMap(ctx, c)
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
	is, sizes, err := currentPlacement(ctx, c)
	if err != nil {
		return nil, err
	}
	was, err := withoutReboots(before, is.Map())
	if err == nil {
		is, err = withoutReboots(is.Map(), is.Map())
	}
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

// withoutReboots returns a map's mappings as if no OSD were rebooting, because such an OSD keeps its replicas. That is an
// OSD which is down, and either in, or only marked out automatically and back in the current map.
func withoutReboots(m, current *osdmap.Map) (*placement.Table, error) {
	var rebooting []osdmap.OSDID
	for id, o := range m.OSDs() {
		isBack := o.OldWeight != 0 && isSameDisk(m, current, id) && current.IsIn(id)
		if !o.Up && !o.Destroyed && (m.IsIn(id) || isBack) {
			rebooting = append(rebooting, id)
		}
	}
	m, err := placement.ImagineBoot(m, rebooting)
	if err != nil {
		return nil, err
	}
	return placement.NewTable(m)
}

// isSameDisk reports whether an OSD has the same store in two maps.
func isSameDisk(a, b *osdmap.Map, id osdmap.OSDID) bool {
	was, _ := a.OSD(id)
	is, _ := b.OSD(id)
	return was.Store == is.Store
}

// countMoving returns the number of PGs whose data has yet to reach an OSD.
func countMoving(ctx context.Context, c app.Commander) (n int, err error) {
	list, err := app.Ask[status.PGList](ctx, c, "pg ls", nil)
	if err != nil {
		return 0, err
	}
	for _, pg := range list.PGs {
		isNew := func(id osdmap.OSDID) bool { return id != osdmap.NoOSD && !slices.Contains(pg.Acting, id) }
		if slices.ContainsFunc(pg.Up, isNew) {
			n++
		}
	}
	return n, nil
}

// hostOutcome is what a command that has waited for data to move has to say.
type hostOutcome struct {
	Done    string         `json:"done"`
	OSDs    []osdmap.OSDID `json:"osds"`
	Moved   *movement      `json:"moved,omitempty"`
	Balance *evenness      `json:"balance,omitempty"`

	StillMoving int `json:"still_moving_pgs,omitempty"` // after a drain, between other OSDs
}

func (o hostOutcome) print(a *app.App) error {
	line := o.Done
	if o.Balance != nil {
		line = o.Balance.String() + "\n" + line
	}
	if o.StillMoving > 0 {
		line = fmt.Sprintf("data is still moving between the other OSDs, with %s to go; to follow it: zeph status --watch\n%s",
			render.Plural(o.StillMoving, "PG"), line)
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
