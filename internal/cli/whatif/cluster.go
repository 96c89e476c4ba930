package whatif

import (
	"context"
	"fmt"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/internal/sim/realmap"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// ofCluster computes the data movement that an edit would cause on the cluster. PG sizes come from the cluster unless
// flags specify them.
func ofCluster(ctx context.Context, a *app.App, c app.Commander, edit Edit, maps *mapinput.Flags, data *pgsizes.Flags) (*result, error) {
	m, err := c.Map(ctx)
	if err == nil {
		m, err = maps.Assume(m)
	}
	if err != nil {
		return nil, err
	}
	s, err := data.Read(a, m)
	if err == nil && s.Of == nil {
		s, err = pgsizes.OfCluster(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	return compareWithUse(ctx, c, m, edit, s)
}

// compareWithUse is like compare, but also fetches the recovery rate and OSD utilization from the cluster.
func compareWithUse(ctx context.Context, c app.Commander, m *osdmap.Map, edit Edit, s pgsizes.Sizes) (*result, error) {
	r, err := compare(m, edit.withReview(), s)
	if err != nil {
		return nil, err
	}
	if r.recovery, err = newRecovery(ctx, c, m, r.Bytes); err != nil {
		return nil, err
	}
	df, err := app.Ask[status.OSDDF](ctx, c, "osd df", nil)
	if err != nil {
		return nil, err
	}
	r.TooFull = tooFull(r.before, r.after, s.OnDisk(), df.OSDs)
	r.Unmeasured = s.Unmeasured && r.Copies > 0
	if b, err := app.Ask[status.Balancer](ctx, c, "balancer status", nil); err == nil {
		r.ExcludesBalancer = b.Active
	}
	return r, nil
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
