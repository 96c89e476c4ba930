package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/internal/pgsizes"
	"zeph/pkg/cli/render"
	"zeph/pkg/crush"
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

// searchedEpochs is how far movedSince looks back.
const searchedEpochs = 2000

// movedSince returns what has moved since the most recent map for which isBefore is true.
func movedSince(ctx context.Context, c app.Commander, isBefore func(*osdmap.Map) bool) (*movement, error) {
	now, err := c.Map(ctx)
	if err != nil {
		return nil, err
	}
	var before *osdmap.Map
	for m, err := range c.Maps(ctx, now.Epoch()-min(searchedEpochs, now.Epoch()-1), now.Epoch()) {
		if err != nil {
			return nil, err
		}
		if isBefore(m) {
			before = m
		}
	}
	if before == nil {
		return nil, errors.New("no recent osdmap shows the cluster before the change")
	}
	sizes, err := pgsizes.OfCluster(ctx, c)
	if err != nil {
		return nil, err
	}
	if sizes.Incomplete {
		return nil, errors.New("some OSDs have not reported to the leader yet")
	}
	was, err := placement.NewTable(before)
	if err != nil {
		return nil, err
	}
	is, err := was.Next(now)
	if err != nil {
		return nil, err
	}
	moved := &movement{Since: before.Epoch(), Moves: placement.CompareTables(was, is, sizes.Of)}
	for pool := range now.Pools() {
		if _, existed := before.Pool(pool.ID); !existed {
			continue
		}
		for seed := range pool.PGNum {
			moved.TotalBytes += sizes.Of(osdmap.PGID{Pool: pool.ID, Seed: seed}) * uint64(pool.Size)
		}
	}
	return moved, nil
}

// takesData reports whether any of the OSDs is in, and has a CRUSH weight.
func takesData(m *osdmap.Map, osds []osdmap.OSDID) bool {
	isTarget := func(it crush.Item) bool {
		o, _ := m.OSD(osdmap.OSDID(it.ID))
		return it.Weight > 0 && o.Weight > 0 && slices.Contains(osds, osdmap.OSDID(it.ID))
	}
	hasTarget := func(b crush.Bucket) bool { return slices.ContainsFunc(b.Items, isTarget) }
	return m.Crush() != nil && slices.ContainsFunc(m.Crush().Buckets, hasTarget)
}

// hostOutcome is what a command that has waited for data to move has to say.
type hostOutcome struct {
	Done  string         `json:"done"`
	OSDs  []osdmap.OSDID `json:"osds"`
	Moved *movement      `json:"moved,omitempty"`
}

func (o hostOutcome) print(a *app.App) error {
	line := o.Done
	if o.Moved != nil {
		line = o.Moved.String() + "\n" + line
	}
	return a.PrintSummary(app.Summary{Line: line, JSON: o})
}

// tryMovedSince is movedSince for a command that has already succeeded, so it only warns of an error, and returns nil.
func tryMovedSince(ctx context.Context, a *app.App, c app.Commander, isBefore func(*osdmap.Map) bool) *movement {
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	moved, err := movedSince(ctx, c, isBefore)
	if err != nil {
		a.Warn("cannot tell how much data moved: %v", err)
	}
	return moved
}
