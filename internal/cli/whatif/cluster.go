package whatif

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/internal/sim/realmap"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// ofCluster computes the data movement that an edit would cause on the cluster. PG sizes come from the cluster unless
// flags specify them.
func ofCluster(ctx context.Context, a *app.App, c app.Commander, edit Edit, maps *mapinput.Flags, data *pgsizes.Flags) (*result, error) {
	m, err := app.NewestMap(ctx, c)
	if err == nil {
		m, err = maps.Assume(m)
	}
	if err != nil {
		return nil, err
	}
	given, err := data.Read(a, m)
	if err != nil {
		return nil, err
	}
	return predict(ctx, c, func(ctx context.Context) (*result, error) {
		if given.Of != nil {
			return compareWithUse(ctx, c, m, edit, given)
		}
		s, err := pgsizes.OfCluster(ctx, c)
		if err != nil {
			return nil, err
		}
		return compareWithUse(ctx, c, m, edit, s)
	})
}

// summarize predicts the data movement that an edit would cause on the cluster.
func summarize(ctx context.Context, c app.Commander, edit Edit) (*result, error) {
	return predict(ctx, c, func(ctx context.Context) (*result, error) {
		m, err := app.NewestMap(ctx, c)
		if err != nil {
			return nil, err
		}
		return crushMoves(ctx, c, m, edit)
	})
}

// manyPGs is the PG count above which a preview uses average PG sizes instead of fetching the size of each PG.
const manyPGs = 4096

// crushMoves computes what an edit of a map would move without the balancer.
func crushMoves(ctx context.Context, c app.Commander, m *osdmap.Map, edit Edit) (*result, error) {
	pgs := uint32(0)
	for pool := range m.Pools() {
		pgs += pool.PGNum
	}
	read := pgsizes.OfCluster
	if pgs > manyPGs {
		read = pgsizes.Averages
	}
	s, err := read(ctx, c)
	if err != nil {
		return nil, err
	}
	return compareWithUse(ctx, c, m, edit, s)
}

// compareWithUse is like compare, but also fetches the recovery rate and OSD utilization from the cluster.
func compareWithUse(ctx context.Context, c app.Commander, m *osdmap.Map, edit Edit, s pgsizes.Sizes) (*result, error) {
	var awaited []osdmap.OSDID
	apply := edit.Apply
	edit.Apply = func(m *osdmap.Map) (*osdmap.Map, error) {
		next, err := apply(m)
		if err != nil {
			return nil, err
		}
		awaited = downNewcomers(m, next)
		return placement.ImagineBoot(next, awaited)
	}
	r, err := compare(m, edit.withReview(), s)
	if err != nil {
		return nil, err
	}
	r.Awaited = awaited
	return r, r.addUse(ctx, c)
}

// downNewcomers returns the OSDs that are down, and that may have PGs only after a change.
func downNewcomers(before, after *osdmap.Map) (ids []osdmap.OSDID) {
	takesData := func(m *osdmap.Map, id osdmap.OSDID) bool { return m.IsIn(id) && hasWeight(m.Crush(), id) }
	for id, o := range after.OSDs() {
		if !o.Up && !o.Destroyed && takesData(after, id) && !takesData(before, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// addUse works out what must be copied to reach r.after, how long that takes, and which OSDs it would overfill.
func (r *result) addUse(ctx context.Context, c app.Commander) (err error) {
	r.Moves = movesBetween(r.before, r.after, r.sizes.Of)
	if r.recovery, err = newRecovery(ctx, c, r.before.Map(), r.Bytes); err != nil {
		return err
	}
	if r.use, err = app.Ask[status.OSDDF](ctx, c, "osd df", nil); err != nil {
		return err
	}
	r.TooFull = tooFull(r.before, r.after, r.sizes.OnDisk(), r.use.OSDs)
	r.Unmeasured = r.sizes.Unmeasured && r.Copies > 0
	return nil
}

// movesBetween compares two tables of a running cluster. It counts no bytes for a PG that only returns to OSDs
// which still serve it, as after an undo.
func movesBetween(before, after *placement.Table, sizes placement.Bytes) *placement.Moves {
	return placement.CompareTables(before, after, func(pg osdmap.PGID) uint64 {
		old, _ := before.Map().Pool(pg.Pool)
		pool, _ := after.Map().Pool(pg.Pool)
		was, _ := before.PG(pg)
		is, _ := after.PG(pg)
		added := slices.DeleteFunc(slices.Clone(is.UpMembers()), func(id osdmap.OSDID) bool { return slices.Contains(was.Up, id) })
		needsCopy := slices.ContainsFunc(added, func(id osdmap.OSDID) bool { return !slices.Contains(was.Acting, id) })
		if len(added) > 0 && !needsCopy && old.PGNum == pool.PGNum && !pool.ShardsByPosition() {
			return 0
		}
		return sizes(pg)
	})
}

// withReview extends the edit with the cleanup that the monitors perform in the same epoch: removing the upmaps that
// the edit invalidates, such as those that point to a drained OSD.
func (e Edit) withReview() Edit {
	apply := e.Apply
	e.Apply = func(m *osdmap.Map) (*osdmap.Map, error) {
		m, err := apply(m)
		if err != nil {
			return nil, err
		}
		return realmap.Reviewed(m)
	}
	return e
}

// recovery estimates how long a cluster needs to move data.
type recovery struct {
	ETASeconds int64 `json:"eta_seconds"` // time until all data has moved; -1 if unknown
	// Recovery rate in bytes per second, as measured by the monitors. It is 0 if there are too few samples.
	Rate      uint64   `json:"recovery_bytes_per_second"`
	Now       bool     `json:"recovery_now"` // whether Rate comes from a recovery in progress
	LeftBytes uint64   `json:"left_bytes"`   // bytes that recovery must move before this change's data
	HeldBy    []string `json:"held_by"`      // cluster flags that block the movement
}

// newRecovery asks the cluster for its recovery rate and estimates the time needed to move the given number of bytes on
// top of the existing backlog.
func newRecovery(ctx context.Context, c app.Commander, m *osdmap.Map, bytes uint64) (*recovery, error) {
	st, err := app.Ask[status.Status](ctx, c, "status", nil)
	if err != nil {
		return nil, err
	}
	r := &recovery{ETASeconds: -1, HeldBy: []string{}}
	for _, mv := range st.Moving {
		r.LeftBytes += mv.LeftBytes
		if mv.ETASeconds >= 0 { // a negative ETA means that the measured rate is not reliable yet
			r.Rate += mv.Rate
			r.Now = true
		}
	}
	if !r.Now {
		r.Rate = st.Recovery
	}
	const holds = osdmap.FlagNoRecover | osdmap.FlagNoBackfill | osdmap.FlagNoRebalance
	if set := m.Flags() & holds; set != 0 {
		r.HeldBy = strings.Split(set.String(), ",")
	}
	if r.Rate > 0 && len(r.HeldBy) == 0 {
		r.ETASeconds = int64((r.LeftBytes + bytes + r.Rate - 1) / r.Rate)
	}
	return r, nil
}

// describe formats the time estimate and what it is based on.
func (r *recovery) describe() string {
	switch {
	case len(r.HeldBy) > 0:
		return fmt.Sprintf("backfill waits while this is set: %s", strings.Join(r.HeldBy, ", "))
	case r.Rate == 0:
		return "time unknown: the leading monitor has not measured a recovery yet"
	}
	text := fmt.Sprintf("about %s at %s/s, the average of earlier recoveries", roughTime(r.ETASeconds), render.Size(r.Rate))
	if r.Now {
		text = fmt.Sprintf("about %s at the current %s/s", roughTime(r.ETASeconds), render.Size(r.Rate))
	}
	if r.LeftBytes > 0 {
		text += fmt.Sprintf(", including %s already in flight", render.Size(r.LeftBytes))
	}
	return text
}

// roughTime formats an estimate in its largest unit only, since more precision would be misleading.
func roughTime(seconds int64) string {
	switch {
	case seconds < 120:
		return fmt.Sprintf("%d s", seconds)
	case seconds < 2*3600:
		return fmt.Sprintf("%d min", (seconds+30)/60)
	case seconds < 48*3600:
		return fmt.Sprintf("%d h", (seconds+1800)/3600)
	}
	return fmt.Sprintf("%d days", (seconds+12*3600)/(24*3600))
}
